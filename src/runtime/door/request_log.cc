#include "runtime/door/request_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/encoding.h"
#include "base/text.h"
#include "core/door/door_table.h"
#include "runtime/door/access_log.h"
#include "runtime/door/stats.h"

namespace hs {
namespace {

constexpr int kSlowRequestMs = 1000;  // until the headers of the answer
constexpr int kUnsampledLinesPerSecond = 100;

// The words of a line. The first five are those of LogFormat().
struct DoorLogWord {
  enum : std::uint8_t {
    kStatus = 1,
    kWallUs,
    kState,
    kRefused,
    kSampled,
    kCounted,  // "-", or a count and, after commas, the client's address, its port and the microseconds until the headers
    kPace,  // or "maintenance"; with access logs, also the request's id, its bytes and its client, after commas
    kMs,
    kWay,
    kServer,
    kReplica,
    kHost,
    kMethod,
    kTarget
  };
};

// Status 425 is a refusal between two doors.
std::string RenderFailedAndSlow() {
  return fmt::format("  acl failed status 500:999 425\n  acl slow date(0,us),sub(txn.begin) ge {}\n",
                     kSlowRequestMs * 1000);
}

// HAProxy writes '#' and unprintable bytes as #XX. The target of HTTP/2 is a whole URL.
std::string PathOfLoggedTarget(std::string_view target) {
  target = target.substr(0, std::min(target.find('?'), target.find("#23")));
  if (!target.starts_with('/')) {
    const std::size_t scheme = target.find("://");
    const std::size_t slash = scheme == std::string_view::npos ? scheme : target.find('/', scheme + 3);
    target = slash == std::string_view::npos ? "/" : target.substr(slash);
  }
  std::string path(target);
  std::ranges::replace(path, '#', '%');
  return path;
}

// Returns the outcome's word in `logs --requests`, or nothing for a request that is not kept.
std::string_view OutcomeWord(const FailedRequest& failed) {
  const int status = failed.request.status;
  switch (failed.outcome) {
    case RequestOutcome::kAbandoned:
      if (status == 408) return "timeout";
      return failed.counted || failed.request.duration_ms >= kSlowRequestMs ? "abandoned" : "";
    case RequestOutcome::kWithdrawn:
      return failed.counted ? "abandoned" : "";
    case RequestOutcome::kBroken:
      return "broken";
    case RequestOutcome::kRefused:
    case RequestOutcome::kUnreached:
      return "refused";
    case RequestOutcome::kTimedOut:
      return "timeout";
    case RequestOutcome::kFailed:
      return status == 504 ? "timeout" : "failed";
    case RequestOutcome::kDoorAnswered:
      if (status >= 400) return "refused";
      break;
    case RequestOutcome::kClientError:
      if (status == 425) return "failed";
      break;
    case RequestOutcome::kServed:
      break;
  }
  return failed.counted && status != 101 ? "slow" : "";
}

std::string_view WordOfLine(std::string_view line, int index) {
  for (; index > 0; --index) TakeUpTo(line, ' ');
  return TakeUpTo(line, ' ');
}

std::string_view ServiceOfWay(std::string_view way) {
  TakeUpTo(way, '_');
  return TakeUpTo(way, '@');
}

// Whether the word kPace has an id.
bool IsAccessWord(std::string_view word) {
  TakeUpTo(word, ',');
  return !word.empty() && !word.starts_with('-');
}

std::optional<Endpoint> ClientEndpoint(std::string_view ip, std::string_view port) {
  const Result<IpAddress> address = IpAddress::Parse(std::string(ip));
  const auto number = ParseInteger<std::uint16_t>(port);
  return address && number ? std::optional(Endpoint{*address, *number}) : std::nullopt;
}

// Refuses a time that a jump of the clock has made negative or huge.
std::optional<Duration> LoggedMicroseconds(std::string_view word) {
  const auto us = ParseInteger<std::int64_t>(word);
  if (!us || *us < 0 || *us > std::chrono::microseconds(24h).count()) return std::nullopt;
  return *us * 1us;
}

}  // namespace

std::string RenderRequestSampling(const DoorTable& table) {
  return fmt::format("  http-request set-var(txn.sampled) int(1) if {{ rand(1000),mul(txn.rate) lt {} }}\n",
                     kLinesPerSecond * 1000) +
         RenderUnmeasured(table, "http-request",
                          fmt::format("{{ sc0_gpc1_rate gt {} }} !{{ var(txn.sampled) -m found }}",
                                      kUnsampledLinesPerSecond));
}

std::string WithSampledRefusals(const std::string& rules) {
  if (rules.empty()) return "";
  return fmt::format(R"(  http-request set-var(txn.pace) fe_req_rate
  http-request set-log-level silent if {{ rand(1000),mul(txn.pace) ge {} }}
{}  http-request set-log-level info
)",
                     kLinesPerSecond * 1000, rules);
}

// The client's own words come last, so a line that is cut loses only the end of those.
std::string RenderRequestLog(const DoorTable& table, const DoorConfig& config) {
  const bool has_access_logs = HasAccessLogs(table);
  return fmt::format(
      R"(  log {} len 1024 format raw local0 info
{}  log-format "{} %[var(txn.sampled)] %[var(txn.counted),concat(,txn.waiting)] %[var(txn.pace)]{} %Ta %[var(txn.way)] %s %[var(txn.replica),bytes(0,16),base64] %[var(txn.host),bytes(0,102),base64] %HM %HP"
{}  acl endless status 100:199
  acl endless res.hdr(content-type) -i -m beg text/event-stream
{}  http-after-response allow if !failed !slow{}
  http-after-response set-var(txn.replica) res.hdr(X-Homeostat-Replica)
  http-after-response del-header X-Homeostat-Replica
  http-after-response allow if !failed !slow
  http-after-response set-var-fmt(txn.waiting) ,%[fc_src],%[fc_src_port],%[date(0,us),sub(txn.begin)] if slow
  http-after-response set-var(txn.counted) sc0_inc_gpc1 if failed or !endless
)",
      EscapeWord(SeenByWorker(config, RequestLogPath(config))),
      has_access_logs ? "  log ring@access len 1024 format raw local0\n" : "", LogFormat(),
      has_access_logs ? ",%[var(txn.id)],%B,%[var(txn.client)]" : "", RenderFailedAndSlow(),
      RenderUnmeasured(table, "http-response",
                       "{ status 200:424 426:499 101 } !slow !{ var(txn.sampled) -m found }"),
      has_access_logs ? " !{ res.hdr(X-Homeostat-Replica) -m found }" : "");
}

std::string RenderReplicaHeader(const DoorTable& table) {
  return RenderFailedAndSlow() +
         fmt::format(
             "  acl from_replica be_name -m beg in_\n"
             "  http-after-response set-header X-Homeostat-Replica %s if {}\n",
             HasAccessLogs(table) ? "from_replica" : "failed from_replica or slow from_replica");
}

// A worker that an earlier version started writes only the first five words, and only of sampled requests.
std::optional<std::string_view> SampledPartOf(std::string_view line) {
  std::string_view rest = line;
  for (int word = 0; word < DoorLogWord::kSampled; ++word) TakeUpTo(rest, ' ');
  if (rest.empty()) return line;
  if (!rest.starts_with('1')) return std::nullopt;
  return line.substr(0, line.size() - rest.size() - 1);
}

std::optional<WaitingClient> ParseWaitingClient(std::string_view line) {
  const std::string_view word = WordOfLine(line, DoorLogWord::kCounted);
  if (!word.contains(',')) return std::nullopt;
  const std::vector<std::string_view> parts = Split(word, ',');
  if (parts.size() != 4) return std::nullopt;
  const auto client = ClientEndpoint(parts[1], parts[2]);
  const auto lasted = LoggedMicroseconds(WordOfLine(line, DoorLogWord::kWallUs));
  const auto until_headers = LoggedMicroseconds(parts[3]);
  if (!client || !lasted || !until_headers) return std::nullopt;
  return WaitingClient{WordOfLine(line, 0), *client, *lasted, *until_headers};
}

std::string WithClientLeft(std::string_view line) {
  std::string marked(line);
  const std::string_view word = WordOfLine(line, DoorLogWord::kRefused);
  if (word == "-") marked.replace(static_cast<std::size_t>(word.data() - line.data()), 1, kClientLeftMark);
  return marked;
}

std::vector<WaitingClient> ParseWaitingClients(std::string_view sessions) {
  std::vector<WaitingClient> clients;
  while (!sessions.empty()) {
    const std::string_view session = TakeUpTo(sessions, '\n');
    const auto field = [session](std::string_view name) {
      const std::size_t at = session.find(name);
      return at == std::string_view::npos ? "" : WordOfLine(session.substr(at + name.size()), 0);
    };
    const std::string_view frontend = field(" fe="), source = field(" src="), backend = field(" be=");
    const std::size_t colon = source.rfind(':');
    const bool is_public = frontend == "door" || frontend == "secure_door" || frontend.starts_with("p_");
    if (!is_public || colon == std::string_view::npos || !ServiceOfHttpBackend(backend)) continue;
    if (const auto client = ClientEndpoint(source.substr(0, colon), source.substr(colon + 1)))
      clients.push_back({backend, *client});
  }
  return clients;
}

// A request that went well has an empty outcome.
static std::optional<FailedRequest> ParseLoggedLine(std::string_view line, bool also_good) {
  using At = DoorLogWord;
  const std::vector<std::string_view> words = Split(TakeUpTo(line, '\n'), ' ');
  if (words.size() <= At::kMethod || words[At::kState].size() != 2) return std::nullopt;
  FailedRequest failed{.counted = words[At::kCounted] != "-"};
  LoggedRequest& request = failed.request;
  if (!ReadInteger(words[At::kStatus], request.status) || !ReadInteger(words[At::kMs], request.duration_ms))
    return std::nullopt;
  // HAProxy 2.6 takes a wait for the processor for a jump of the clock, and leaves it out of its timers.
  request.duration_ms =
      std::max(request.duration_ms, ParseInteger<std::int64_t>(words[At::kWallUs]).value_or(0) / 1000);
  const EndedRequest ended =
      ReadRequestEnd(request.status, words[At::kState], words[At::kRefused],
                     std::clamp<std::int64_t>(request.duration_ms, 0, ToMs(24h)) * 1ms);
  failed.outcome = ClassifyRequest(ended);
  request.outcome = OutcomeWord(failed);
  if (request.outcome.empty() && !also_good) return std::nullopt;
  failed.service = ServiceOfWay(words[At::kWay]);
  if (!IsSafeName(failed.service)) return std::nullopt;
  if (ended.refused) request.status = 503;
  if (request.status < 0 || request.outcome == "abandoned") request.status = 0;
  request.duration_ms = std::max<std::int64_t>(request.duration_ms, 0);
  request.method = words[At::kMethod];
  request.host = ParseBase64(words[At::kHost]).value_or("");
  request.path = PathOfLoggedTarget(words.size() > At::kTarget ? words[At::kTarget] : "");
  failed.server = words[At::kServer];
  failed.replica = ReplicaOf(failed.server);
  if (!failed.replica) failed.replica = ReplicaOf(ParseBase64(words[At::kReplica]).value_or(""));
  std::string_view more = words[At::kPace];
  const int pace = ParseInteger<int>(TakeUpTo(more, ',')).value_or(0);
  if (IsAccessWord(words[At::kPace])) {
    request.id = TakeUpTo(more, ',');
    request.bytes = ParseInteger<std::uint64_t>(TakeUpTo(more, ',')).value_or(0);
    request.client = more;
    if (words[At::kPace].starts_with(kMaintenanceOutcome)) request.outcome = kMaintenanceOutcome;
  } else if (request.outcome == "refused" && !failed.counted) {
    failed.weight = std::max(1.0, pace / double{kLinesPerSecond});
  }
  return failed;
}

std::optional<FailedRequest> ParseFailedRequest(std::string_view line) {
  return ParseLoggedLine(line, false);
}

std::optional<std::string_view> ServiceOfAccessLine(std::string_view line) {
  for (int word = 0; word < DoorLogWord::kPace; ++word) TakeUpTo(line, ' ');
  if (!IsAccessWord(TakeUpTo(line, ' '))) return std::nullopt;
  return ServiceOfWay(WordOfLine(line, DoorLogWord::kWay - DoorLogWord::kPace - 1));
}

std::optional<FailedRequest> ParseAccessLine(std::string_view line) {
  std::optional<FailedRequest> logged = ParseLoggedLine(line, true);
  if (!logged || logged->request.id.empty()) return std::nullopt;
  LoggedRequest& request = logged->request;
  const bool has_left =
      logged->outcome == RequestOutcome::kWithdrawn || logged->outcome == RequestOutcome::kAbandoned;
  if (request.outcome.empty()) request.outcome = has_left ? kCancelledOutcome : kServedOutcome;
  if (has_left) request.status = 0;
  return logged;
}

std::optional<std::uint64_t> ParseDroppedLines(std::string_view line) {
  return line.ends_with(" dropped") ? ParseInteger<std::uint64_t>(TakeUpTo(line, ' ')) : std::nullopt;
}

std::optional<DoorRequest> ParseDoorRequest(std::string_view line) {
  std::optional<FailedRequest> logged = SampledPartOf(line) ? ParseLoggedLine(line, true) : std::nullopt;
  if (!logged) return std::nullopt;
  using enum RequestOutcome;
  LoggedRequest& request = logged->request;
  const RequestOutcome outcome = logged->outcome;
  // Statuses 501 and 505 reject the client's method or protocol, as scanners provoke.
  const bool failed = (outcome == kFailed || outcome == kTimedOut || outcome == kBroken) &&
                      request.status >= 500 && request.status != 501 && request.status != 505;
  const bool served = outcome == kServed;
  if (!failed && !served) return std::nullopt;
  return DoorRequest{std::move(logged->service), std::move(request.method), std::move(request.path), failed};
}

}  // namespace hs

#include "runtime/door/stats.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/text.h"
#include "core/record/query.h"
#include "runtime/door/config.h"

namespace hs {
namespace {

constexpr std::string_view kHeader = "# pxname,";

// Which column of the header holds what.
struct Columns {
  std::size_t kind = 0;  // svname
  std::size_t last = 0;  // of those that are read; three quarters of a row follow it
  std::vector<std::pair<std::size_t, std::uint64_t BackendStats::*>> numbers;
};

std::optional<Columns> ColumnsOf(std::string_view header) {
  static constexpr std::pair<std::string_view, std::uint64_t BackendStats::*> kNumbers[] = {
      {"qcur", &BackendStats::queued},
      {"scur", &BackendStats::in_flight},
      {"stot", &BackendStats::arrived},
      {"req_tot", &BackendStats::ended},
      {"hrsp_5xx", &BackendStats::server_errors},
      {"econ", &BackendStats::connect_failures},
      {"eresp", &BackendStats::response_failures},
  };
  const std::vector<std::string_view> names = Split(header, ',');
  const auto place = [&](std::string_view name) {
    return static_cast<std::size_t>(std::ranges::find(names, name) - names.begin());
  };
  Columns columns;
  columns.kind = place("svname");
  if (columns.kind == names.size()) return std::nullopt;
  columns.last = columns.kind;
  for (const auto& [name, member] : kNumbers) {
    columns.numbers.emplace_back(place(name), member);
    if (columns.numbers.back().first == names.size()) return std::nullopt;
    columns.last = std::max(columns.last, columns.numbers.back().first);
  }
  return columns;
}

std::vector<std::string_view> FieldsUpTo(std::string_view row, std::size_t last) {
  std::vector<std::string_view> fields;
  fields.reserve(last + 1);
  while (fields.size() < last && row.contains(',')) fields.push_back(TakeUpTo(row, ','));
  fields.push_back(TakeUpTo(row, ','));
  return fields;
}

std::uint64_t Rise(std::uint64_t before, std::uint64_t now) { return now >= before ? now - before : now; }

double Scaled(std::uint32_t count, double weight) { return static_cast<double>(count) * weight; }

Result<std::vector<BackendStats>> ParseRowsOfKind(std::string_view text, std::string_view kind) {
  // An empty line ends the answer; HAProxy may have ended before.
  if (!text.ends_with("\n\n")) return BadInput("HAProxy's statistics are truncated");
  std::vector<BackendStats> backends;
  std::optional<Columns> columns;
  for (std::string_view line : Split(text, '\n')) {
    if (line.starts_with(kHeader)) columns = ColumnsOf(line.substr(2));
    if (line.empty() || line.starts_with('#')) continue;
    if (!columns) return BadInput("HAProxy's statistics have a missing or unrecognized header line");
    const std::vector<std::string_view> fields = FieldsUpTo(line, columns->last);
    const auto is_there = [&](std::size_t column) { return column < fields.size(); };
    BackendStats backend{.name = std::string(fields[0])};
    bool whole = is_there(columns->kind);
    if (whole && fields[columns->kind] != kind) continue;
    for (const auto& [column, member] : columns->numbers) {
      whole = whole && is_there(column) &&
              (fields[column].empty() || ReadInteger(fields[column], backend.*member));
    }
    if (!whole) return BadInput(fmt::format("a row of HAProxy's statistics cannot be read: '{:.60}'", line));
    backends.push_back(std::move(backend));
  }
  if (!columns) return BadInput("HAProxy's statistics have a missing or unrecognized header line");
  return backends;
}

}  // namespace

Result<std::vector<BackendStats>> ParseStats(std::string_view text) {
  return ParseRowsOfKind(text, "BACKEND");
}

Result<std::vector<BackendStats>> ParseFrontends(std::string_view text) {
  auto frontends = ParseRowsOfKind(text, "FRONTEND");
  if (frontends) std::erase_if(*frontends, [](const BackendStats& row) { return row.name == "agent_state"; });
  return frontends;
}

Result<std::vector<BackendStats>> ParsePublished(std::string_view text) {
  auto frontends = ParseRowsOfKind(text, "FRONTEND");
  if (!frontends) return frontends;
  std::vector<BackendStats> services;
  for (const BackendStats& port : *frontends) {
    const std::size_t colon = port.name.find(':');
    if (!port.name.starts_with("p_") || colon == std::string::npos || port.name.ends_with(':')) continue;
    const std::string name = "t_" + port.name.substr(colon + 1);
    if (services.empty() || services.back().name != name) services.push_back({.name = name});
    services.back().in_flight += port.in_flight;
    services.back().arrived += port.arrived;
  }
  return services;
}

std::string LogFormat() { return "%b %ST %[date(0,us),sub(txn.begin)] %ts %[var(txn.refused)]"; }

Result<std::vector<BackendStats>> ParseDoorTable(std::string_view text) {
  if (!text.ends_with("\n\n")) return BadInput("HAProxy's table of requests is truncated");
  std::vector<BackendStats> backends;
  for (const std::string_view line : Split(text, '\n')) {
    if (line.empty() || line.starts_with('#')) continue;
    BackendStats backend;
    int known = 0;
    for (const std::string_view word : Split(line, ' ')) {
      const std::size_t equals = word.find('=');
      if (equals == std::string_view::npos) continue;
      const std::string_view name = word.substr(0, equals), value = word.substr(equals + 1);
      if (name == "key")
        ++known, backend.name = value.starts_with("in_") ? fmt::format("near_{}", value.substr(3)) : value;
      if (name == "http_req_cnt") known += ReadInteger(value, backend.arrived);
      if (name == "http_fail_cnt") known += ReadInteger(value, backend.server_errors);
      if (name == "gpc1") ReadInteger(value, backend.failed_or_slow);
      if (name == "conn_cur") known += ReadInteger(value, backend.in_flight);
    }
    if (known != 4) return BadInput(fmt::format("a row of HAProxy's table cannot be read: '{:.60}'", line));
    backend.ended = backend.arrived - std::min(backend.arrived, backend.in_flight);
    backends.push_back(std::move(backend));
  }
  return backends;
}

EndedRequest ReadRequestEnd(int status, std::string_view state, std::string_view mark, Duration lasted) {
  using By = EndedRequest::By;
  using Phase = EndedRequest::Phase;
  EndedRequest request{By::kFault, Phase::kHeaders, std::max(status, 0),
                       lasted,     mark == "1",     mark == kClientLeftMark};
  const char who = state[0], when = state[1];
  if (who == '-' && status >= 100) request.by = By::kReplica;
  if (who == 'C' || who == 'c') request.by = By::kClient;
  if (who == 'L' || (who == 'P' && when != 'H')) request.by = By::kDoor;
  if (who == 's') request.by = By::kTimeout;
  // HAProxy logs status 400 or 408 for a client that stops during its upload.
  const bool has_headers = status >= 100 && !(request.by == By::kClient && (status == 400 || status == 408));
  if (when == 'Q') {
    request.phase = Phase::kQueue;
  } else if (when == 'D' || when == 'L' || when == '-') {
    if (has_headers) request.phase = Phase::kBody;
  } else if (when == 'C' || (status == 503 && state != "SH" && state != "PH")) {
    request.phase = Phase::kConnect;
  }
  return request;
}

std::optional<std::string_view> ServiceOfHttpBackend(std::string_view backend) {
  if (!backend.starts_with("in_") && !backend.starts_with("b_")) return std::nullopt;
  return backend.substr(backend.find('_') + 1);
}

std::optional<RequestLine> ParseRequestLine(std::string_view line) {
  while (line.ends_with('\n') || line.ends_with('\0')) line.remove_suffix(1);
  const std::vector<std::string_view> words = Split(line, ' ');
  if (words.size() != 5 || words[3].size() != 2 || !IsSafeName(std::string(words[0]))) return std::nullopt;
  int status = 0;
  std::int64_t us = 0;
  if (!ReadInteger(words[1], status) || status < -1 || status > 999) return std::nullopt;
  if (!ReadInteger(words[2], us)) return std::nullopt;
  // The time of day may be set back meanwhile.
  const Duration lasted = std::clamp<std::int64_t>(us, 0, std::chrono::microseconds(24h * 365).count()) * 1us;
  const EndedRequest request = ReadRequestEnd(status, words[3], words[4], lasted);
  const RequestOutcome outcome = ClassifyRequest(request);
  const bool abandoned = outcome == RequestOutcome::kAbandoned;
  return RequestLine{.backend = words[0],
                     .end = RequestEndOf(outcome),
                     .seconds = ToSeconds(lasted),
                     .upgraded = status == 101,
                     .late = abandoned && request.phase == EndedRequest::Phase::kBody,
                     .gave_up = abandoned && !request.client_left && lasted < kPollWaited};
}

std::uint32_t DoorTraffic::Lines::count() const {
  return std::accumulate(ends.begin(), ends.end(), std::uint32_t{0});
}

// Of a request that reached no backend HAProxy writes the frontend's name.
DoorTraffic::Lines* DoorTraffic::LinesOf(std::string_view backend) {
  const std::optional<std::string_view> service = ServiceOfHttpBackend(backend);
  if (!service || !taken_) return nullptr;
  if (const auto lines = lines_.find(*service); lines != lines_.end()) return &lines->second;
  return lines_.size() < kBackendsMax ? &lines_[std::string(*service)] : nullptr;
}

void DoorTraffic::AddAbandoned(std::string_view backend) {
  if (Lines* lines = LinesOf(backend)) ++lines->abandoned;
}

void DoorTraffic::Add(Time now, std::string_view line) {
  const std::optional<RequestLine> request = ParseRequestLine(line);
  if (!request) {
    ++lines_refused_;
    return;
  }
  Lines* const lines = LinesOf(request->backend);
  if (lines == nullptr) return;
  Lines& sum = *lines;
  const double since = ToSeconds(now - *taken_);
  ++sum.ends[static_cast<std::size_t>(request->end)];
  sum.seconds += request->seconds;
  sum.squares += request->seconds * request->seconds;
  sum.inside += std::min(request->seconds, since);
  sum.older += request->seconds > since ? 1 : 0;
  if (request->seconds >= record::kSlowSeconds && !request->upgraded &&
      (request->end == RequestEnd::kAnswered || request->end == RequestEnd::kLeft))
    ++sum.slow;
  if (request->late) ++sum.late;
  if (request->gave_up) ++sum.gave_up;
  if (request->end != RequestEnd::kAnswered && request->end != RequestEnd::kFailed && !request->late) return;
  sum.answered_seconds += request->seconds;
  ++sum.latency[LatencyBucket(request->seconds)];
}

// Adds what one backend moved to the sums of its service.
void DoorTraffic::Tally(Moved& moved, Kind kind, const BackendStats& before, const BackendStats& now) {
  const std::uint64_t failed = Rise(before.connect_failures, now.connect_failures) +
                               Rise(before.response_failures, now.response_failures);
  switch (kind) {
    case Kind::kDoor:
      moved.arrived += Rise(before.arrived, now.arrived);
      moved.ended += Rise(before.ended, now.ended);
      moved.server_errors += Rise(before.server_errors, now.server_errors);
      moved.in_flight += now.in_flight;
      break;
    case Kind::kDoorTcp:
      moved.connections_in += Rise(before.arrived, now.arrived);
      moved.connections_failed += failed;
      moved.connections += now.in_flight;
      break;
    case Kind::kInbound:  // came through some door, which counts it
      break;
  }
  moved.queued += now.queued;
}

std::map<std::string, DoorTraffic::Moved> DoorTraffic::Differences(const std::vector<WorkerStats>& workers) {
  static const std::map<std::string, Kind, std::less<>> kKinds = {{"b", Kind::kDoor},
                                                                  {"near", Kind::kDoor},
                                                                  {"t", Kind::kDoorTcp},
                                                                  {"in", Kind::kInbound},
                                                                  {"int", Kind::kInbound}};
  std::map<std::string, Moved> services;
  std::map<pid_t, std::map<std::string, BackendStats>> seen;
  inbound_moved_ = false;
  for (const WorkerStats& worker : workers) {
    auto& former = before_[worker.pid];
    auto& present = seen[worker.pid];
    for (const BackendStats& now : worker.backends) {
      const std::size_t mark = now.name.find('_');
      if (mark == std::string::npos || present.size() >= kBackendsMax) continue;
      const auto kind = kKinds.find(std::string_view(now.name).substr(0, mark));
      if (kind == kKinds.end()) continue;
      BackendStats& before = former[now.name];
      Tally(services[now.name.substr(mark + 1)], kind->second, before, now);
      inbound_moved_ = inbound_moved_ || (kind->second == Kind::kInbound &&
                                          (now.arrived != before.arrived || now.in_flight + now.queued > 0));
      present.emplace(now.name, now);
    }
  }
  before_ = std::move(seen);
  return services;
}

ServiceLoad DoorTraffic::LoadOf(const std::string& service, const Moved& moved, const Lines& lines,
                                double elapsed_s) {
  const std::uint32_t timed = lines.count();
  const double ended = static_cast<double>(std::max<std::uint64_t>(moved.ended, timed));
  const double before = static_cast<double>(in_flight_before_[service]);
  const double now = static_cast<double>(moved.in_flight);
  const double weight = timed > 0 ? ended / timed : 0;
  // Who is in now came or was there before, so what a process that ended took with it is found again.
  const double arrived = std::max(static_cast<double>(moved.arrived), ended + now - before);

  if (lines.slow > 0) slow_[service] = static_cast<std::uint32_t>(std::lround(Scaled(lines.slow, weight)));
  DoorTotals& totals = totals_[service];
  std::array<double, kRequestEnds> ends{};
  for (std::size_t i = 0; i < ends.size(); ++i) ends[i] = Scaled(lines.ends[i], weight);
  if (timed == 0) {  // no line came through: the status is all that is known
    ends[static_cast<std::size_t>(RequestEnd::kFailed)] = static_cast<double>(moved.server_errors);
    ends[static_cast<std::size_t>(RequestEnd::kAnswered)] =
        ended - std::min(ended, static_cast<double>(moved.server_errors));
  }
  const auto end = [&](RequestEnd which) { return ends[static_cast<std::size_t>(which)]; };

  ServiceLoad load{.service = service};
  // Time spent inside, by those that ended, those that were there all the time, and those that came and are
  // still there: nobody knows when these came, but at a moment of no kind one finds requests of the mean age
  // E[t^2] / 2 E[t] (the renewal paradox).
  const double stayed = std::max(0.0, std::min(now, before - Scaled(lines.older, weight)));
  const double age_s = lines.seconds > 0 ? lines.squares / (2 * lines.seconds) : elapsed_s;
  const double inside =
      lines.inside * weight + stayed * elapsed_s + (now - stayed) * std::min(age_s, elapsed_s / 2);
  const double connections_before = static_cast<double>(connections_before_[service]);
  const double connections = static_cast<double>(moved.connections);
  load.in_flight = static_cast<float>(inside / elapsed_s + (connections_before + connections) / 2);
  load.queued = static_cast<float>(moved.queued);

  const double connections_in = static_cast<double>(moved.connections_in);
  const double connections_ended = std::max(0.0, connections_before + connections_in - connections);
  const double connections_failed =
      std::min(connections_ended, static_cast<double>(moved.connections_failed));
  const auto rate = [&](double count) { return static_cast<float>(count / elapsed_s); };
  load.arrivals_s = rate(arrived + connections_in);
  load.completions_s = rate(end(RequestEnd::kAnswered) + end(RequestEnd::kFailed) +
                            Scaled(lines.late, weight) + connections_ended - connections_failed);
  load.abandoned_s = rate(lines.abandoned + Scaled(lines.gave_up, weight));
  load.refused_s = rate(end(RequestEnd::kRefused));
  load.errors_s = rate(end(RequestEnd::kFailed) + end(RequestEnd::kBroken) + connections_failed);
  for (std::size_t bucket = 0; bucket < lines.latency.size(); ++bucket) {
    if (lines.latency[bucket] == 0) continue;
    const double count = Scaled(lines.latency[bucket], weight);
    load.latency.emplace_back(static_cast<std::uint16_t>(bucket),
                              static_cast<std::uint32_t>(std::clamp(std::round(count), 1.0, 1e9)));
    totals.latency[bucket] += count;
  }
  totals.arrived += static_cast<std::uint64_t>(arrived + connections_in);
  totals.latency_seconds += lines.answered_seconds * weight;
  for (std::size_t i = 0; i < ends.size(); ++i) totals.ended[i] += ends[i];
  in_flight_before_[service] = moved.in_flight;
  connections_before_[service] = moved.connections;
  return load;
}

std::optional<std::vector<ServiceLoad>> DoorTraffic::Take(Time now, const std::vector<WorkerStats>& workers) {
  std::map<std::string, Moved> moved = Differences(workers);
  std::optional<std::vector<ServiceLoad>> loads;
  slow_.clear();
  // Of a service that lost its last backend there are still lines, or a number that must fall to 0.
  for (const auto& [service, lines] : lines_) moved[service];
  std::erase_if(in_flight_before_, [&](const auto& entry) { return !moved.contains(entry.first); });
  std::erase_if(connections_before_, [&](const auto& entry) { return !moved.contains(entry.first); });
  std::erase_if(totals_, [&](const auto& entry) { return !moved.contains(entry.first); });
  if (taken_ && now > *taken_) {
    loads.emplace();
    interval_s_ = ToSeconds(now - *taken_);
    for (const auto& [service, difference] : moved) {
      const auto lines = lines_.find(service);
      ServiceLoad load = LoadOf(service, difference, lines == lines_.end() ? Lines{} : lines->second,
                                ToSeconds(now - *taken_));
      if (load != ServiceLoad{.service = service}) loads->push_back(std::move(load));
    }
  } else {
    for (const auto& [service, difference] : moved) {
      in_flight_before_[service] = difference.in_flight;
      connections_before_[service] = difference.connections;
    }
  }
  lines_.clear();
  taken_ = now;
  return loads;
}

}  // namespace hs

#include "app/cli/why/why_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <vector>

#include "api/logs/request_line.h"
#include "app/cli/context.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "base/text.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

constexpr std::size_t kCommonestPaths = 5;
constexpr std::size_t kRequestsInWhyMax = 10'000;

struct PathTally {
  struct Row {
    std::uint64_t count = 0;
    WallMs last_ms = 0;
  };
  std::map<std::array<std::string, 5>, Row> rows;  // by method, host, path, status and outcome
  std::vector<std::string> notes;
  std::uint64_t requests = 0;
  std::uint64_t left_out = 0;
  bool has_access_log = false;  // The tally is void: it must be made of the failed requests alone.

  // False: the line is later than `until_ms`.
  bool Add(const json::value& line, std::optional<WallMs> until_ms) {
    const WallMs at_ms = ParseInteger<WallMs>(Word(line, "at_ms")).value_or(0);
    has_access_log = has_access_log || IsUneventfulRequest(Word(line, "line"));
    if (has_access_log || (until_ms && at_ms > *until_ms)) return false;
    if (const auto count = ParseInteger<std::uint64_t>(Word(line, "left_out"))) {
      left_out += *count;
    } else if (const auto request = ParseLoggedRequest(Word(line, "line"))) {
      Row& row = rows[{request->method, request->host, request->path,
                       request->status == 0 ? "-" : std::to_string(request->status), request->outcome}];
      row = {row.count + 1, at_ms};
      ++requests;
    } else {
      notes.push_back(Word(line, "note"));
    }
    return true;
  }
};

void TallyPaths(CliContext& context, const std::string& service, std::optional<WallMs> at_ms,
                PathTally& tally, bool only_failed = false) {
  const WallMs since_ms = std::max<WallMs>(0, at_ms ? *at_ms - ToMs(1h) : WallNow() - ToMs(24h));
  const auto until_ms = at_ms ? std::optional(*at_ms + ToMs(1min)) : std::nullopt;
  HttpCall call;
  call.target = fmt::format("/v1/logs/{}?requests=1&notes=1&since_ms={}&n={}", PercentEncoded(service),
                            since_ms, at_ms ? "all" : std::to_string(kRequestsInWhyMax));
  if (only_failed) call.target += "&failed=1";  // Released versions have neither this nor access logs.
  std::string rest;
  const HttpReply reply = context.Converse(call, [&](std::string_view bytes) {
    rest += bytes;
    std::size_t start = 0;
    for (std::size_t end = 0; (end = rest.find('\n', start)) != std::string::npos; start = end + 1) {
      if (end > start && !tally.Add(ParseBody(rest.substr(start, end - start)), until_ms)) return false;
    }
    rest.erase(0, start);
    return true;
  });
  if (reply.status != 200 && reply.status != 403) throw CliError(ErrorText(reply));
  if (tally.has_access_log && !only_failed) return TallyPaths(context, service, at_ms, tally = {}, true);
  if (!at_ms && tally.requests == kRequestsInWhyMax)
    tally.notes.push_back(fmt::format("only the last {} requests are counted", kRequestsInWhyMax));
  if (tally.left_out > 0) tally.notes.push_back(RequestsLeftOutNote(tally.left_out));
}

}  // namespace

std::string AddCommonestPaths(CliContext& context, const std::string& subject, std::optional<WallMs> at_ms,
                              json::value& why) {
  PathTally tally;
  try {
    const json::value box = ParseBody(context.Get("/v1/version"));
    if (Word(box, "role") == "read" || !KeepsRequests(Word(box, "version")) || !context.FindService(subject))
      return "";
    TallyPaths(context, subject, at_ms, tally);
    if (tally.requests == 0 && tally.notes.empty()) return "";
  } catch (const CliError& error) {
    tally.notes.push_back(fmt::format("the logged requests could not be read: {}", error.what()));
  }
  std::vector<std::pair<std::array<std::string, 5>, PathTally::Row>> rows(tally.rows.begin(),
                                                                          tally.rows.end());
  // A day of long polls and log-in prompts must not hide the path that fails now.
  const WallMs recent_ms = at_ms.value_or(WallNow()) - ToMs(10min);
  std::ranges::stable_sort(rows, std::greater(), [&](const auto& entry) {
    const auto& [method, host, path, status, outcome] = entry.first;
    const PathTally::Row& row = entry.second;
    return std::tuple(outcome != "slow" && !status.starts_with('4'), row.last_ms >= recent_ms, row.count,
                      row.last_ms);
  });
  rows.resize(std::min(rows.size(), kCommonestPaths));
  std::string text = fmt::format(
      "commonest failed or slow requests in {} ('homeostat logs --requests {}' lists "
      "them):\n",
      at_ms ? "the hour before" : "the last 24 hours", subject);
  if (rows.empty()) text = "the log of requests is incomplete:\n";
  json::array paths, notes;
  for (const auto& [key, row] : rows) {
    const auto& [method, host, path, status, outcome] = key;
    text += fmt::format("  {} x {} {}{} {} {}, last at {}\n", row.count, method, host, path, status, outcome,
                        MomentText(row.last_ms));
    json::object entry{{"count", row.count}, {"method", method},   {"host", host},          {"path", path},
                       {"status", nullptr},  {"outcome", outcome}, {"last_ms", row.last_ms}};
    if (const auto number = ParseInteger<int>(status)) entry["status"] = *number;
    paths.push_back(std::move(entry));
  }
  for (const std::string& note : tally.notes) {
    text += "  " + note + "\n";
    notes.push_back(SafeText(note));
  }
  why.as_object()["requests"] = json::object{{"count", tally.requests},
                                             {"left_out", tally.left_out},
                                             {"paths", std::move(paths)},
                                             {"notes", std::move(notes)}};
  return text;
}

}  // namespace hs

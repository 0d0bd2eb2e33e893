#include "runtime/door/answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/hash.h"
#include "base/text.h"
#include "core/control/request_kinds.h"

namespace hs {
namespace {

constexpr int kUncountedClass = 3;  // below 10 ms
constexpr int kUncountedMicroseconds = 10'000;
constexpr int kUncountedBytes = 16 << 10;  // sent at once, so it does not last
constexpr int kUnauthorizedClasses = 100;  // is added to the class of an answer with status 401
constexpr int kRepeatedClasses =
    200;  // and to that of a 404 that another replica has given before (versions.h)
constexpr int kFailedClasses = 300;  // and to that of any other status 5xx

constexpr double kAnswerClassRatio = 2.1544;
// Bodies that begin and end within a longer time between two looks are not seen.
constexpr double kLongLook = 0.25;

double SecondsOfClass(int digits) { return std::pow(kAnswerClassRatio, digits) / 1000; }

// What follows `name` in a row, up to the next blank.
std::string_view ValueInRow(std::string_view row, std::string_view name) {
  const std::size_t at = row.find(name);
  if (at == std::string_view::npos) return {};
  row.remove_prefix(at + name.size());
  return row.substr(0, row.find(' '));
}

// Calls `take` with each row, and with its key before and after the last slash. `take` returns false for a malformed row.
template <typename Take>
Result<void> ReadTableRows(std::string_view text, Take take) {
  if (!text.ends_with("\n\n")) return BadInput("a table of HAProxy's counts is truncated");
  while (!text.empty()) {
    const std::string_view row = TakeUpTo(text, '\n');
    if (row.empty() || row.starts_with('#')) continue;
    const std::string_view key = ValueInRow(row, " key=");
    const std::size_t slash = key.rfind('/');
    if (slash == std::string_view::npos || !take(row, key.substr(0, slash), key.substr(slash + 1)))
      return BadInput(fmt::format("a row in a table of HAProxy's counts cannot be parsed: '{:.100}'", row));
  }
  return {};
}

}  // namespace

std::string RenderAnswersTable() {
  return fmt::format(
      "backend {}\n  stick-table type string len 256 size 100k expire 30s store conn_cnt,conn_cur,gpt0\n\n",
      kAnswersTable);
}

// An interim answer (100, 103) is left out too: its request is not answered yet. A length of 0 may belong to a 101.
std::string RenderUncountedAnswers() {
  return fmt::format(
      R"(  http-response allow if !{{ var(txn.kind) -m found }} !crowded {{ date(0,us),sub(txn.begin) lt {} }} {{ res.hdr_val(content-length) 1:{} }} !{{ status 401 502:504 }} !{{ var(txn.version) -m found }}
  http-response allow if {{ status 100 102:199 }}
)",
      kUncountedMicroseconds, kUncountedBytes);
}

// The class of a time is the number of digits of its cube, in milliseconds: HAProxy has no logarithm.
std::string RenderAnswerCounting() {
  return fmt::format(R"(  acl stream res.hdr(content-length) -m found
  acl stream status 101
  acl stream res.hdr(content-type) -i -m beg text/event-stream
  http-response set-var-fmt(txn.took) %Tr
  http-response set-var-fmt(txn.answer) %b/%s/%[var(txn.took),mul(txn.took),mul(txn.took),concat(),length]
  http-response set-var-fmt(txn.answer) %b/%s/-%[var(txn.answer),field(3,/)] if {{ status 502:504 }}
  http-response set-var-fmt(txn.answer) %b/%s/%[var(txn.answer),field(3,/),add({1})] if {{ status 401 }}
  http-response set-var-fmt(txn.answer) %b/%s/%[var(txn.answer),field(3,/),add({2})] if {{ status 404 }} {{ var(txn.version) -m found }}
  http-response set-var-fmt(txn.answer) %b/%s/%[var(txn.answer),field(3,/),add({3})] if {{ status 500:501 505:599 }}
  http-response track-sc2 var(txn.answer),concat(s,txn.kind) table {0} if stream
  http-response track-sc2 var(txn.answer),concat(o,txn.kind) table {0} unless stream
  http-response sc-set-gpt0(2) sc2_get_gpt0,add(txn.took)
)",
                     kAnswersTable, kUnauthorizedClasses, kRepeatedClasses, kFailedClasses);
}

Result<std::map<std::string, ReplicaAnswers>> ParseAnswers(std::string_view text) {
  std::map<std::string, ReplicaAnswers> replicas;
  const Result<void> read =
      ReadTableRows(text, [&](std::string_view row, std::string_view owner, std::string_view last) {
        const std::size_t form = last.find_first_of("so");
        int digits = 0;
        AnswerCount count;
        if (form == std::string_view::npos || !ReadInteger(last.substr(0, form), digits) ||
            !ReadInteger(ValueInRow(row, " conn_cnt="), count.all) ||
            !ReadInteger(ValueInRow(row, " conn_cur="), count.open))
          return false;
        (void)ReadInteger(ValueInRow(row, " gpt0="), count.took_ms);  // A released version's table has none.
        replicas[std::string(owner)][{digits, last[form] == 'o', std::string(last.substr(form + 1))}] = count;
        return true;
      });
  if (!read) return std::unexpected(read.error());
  return replicas;
}

Result<std::map<std::string, std::map<std::string, OpenKind>>> ParseOpenKinds(std::string_view text) {
  std::map<std::string, std::map<std::string, OpenKind>> backends;
  const Result<void> read =
      ReadTableRows(text, [&](std::string_view row, std::string_view owner, std::string_view last) {
        const auto open = ParseInteger<std::uint32_t>(ValueInRow(row, " conn_cur="));
        const auto report = ParseInteger<std::uint32_t>(ValueInRow(row, " gpt0="));
        if (open)
          backends[std::string(owner)][std::string(last)] = {static_cast<double>(*open), report.value_or(0)};
        return open.has_value();
      });
  if (!read) return std::unexpected(read.error());
  return backends;
}

ReplicaLook AnswersSince(const ReplicaAnswers& before, const ReplicaAnswers& now, double seconds,
                         const RequestKinds& known, KindsTick& kinds) {
  ReplicaLook look;
  for (const auto& [row, count] : now) {
    // A row that expired counts from nothing.
    const auto found = before.find(row);
    const AnswerCount was =
        found == before.end() || found->second.all > count.all ? AnswerCount{} : found->second;
    const auto answers = static_cast<double>(count.all - was.all), open = static_cast<double>(count.open);
    if (answers == 0 && count.open + was.open == 0) continue;
    const double seconds_max = SecondsOfClass(std::abs(row.time_class) % kUnauthorizedClasses);
    const bool is_late = seconds_max > kPromptSeconds * 1.01;
    KindTick& kind = kinds.kinds[row.kind];
    (row.open_ended ? look.open_ended : look.streams) += open;
    if (!row.open_ended) kind.streams += open;
    const double took = (count.took_ms - was.took_ms) / 1000.0;
    const bool has_failed = row.time_class < 0 || row.time_class >= kFailedClasses;
    if (has_failed) {
      kind.failed.Add({.count = answers, .took = took});
    } else if (is_late) {
      kind.late += answers;
      kind.late_seconds += took;
    } else if (row.open_ended) {
      const AnswerTimes ended{.count = std::max(0.0, answers + static_cast<double>(was.open) - open),
                              .took = took + open * std::min(seconds, kLongLook)};
      kind.prompt += ended.count;
      kind.seconds += ended.took;
      kind.open_ended.Add(ended);
      kind.unfinished += open;
    } else {
      kind.prompt += answers;
      kind.seconds += took;
    }
    if (answers == 0) continue;
    if (row.time_class >= kUnauthorizedClasses && !has_failed)
      (row.time_class >= kRepeatedClasses ? look.repeated : look.unauthorized) += answers;
    if (row.time_class < 0) look.unavailable += answers;
    if (is_late && row.time_class > 0 && known.Lasts(row.kind)) {
      look.lasted += answers;
    } else {
      const auto hash = static_cast<std::uint32_t>(has_failed || row.kind.empty() ? 0 : Hash64(row.kind));
      look.answers.push_back({seconds_max, answers, hash});
    }
  }
  std::ranges::stable_sort(look.answers, {}, &TimedAnswers::seconds_max);
  return look;
}

// Only the table counts a 101, so what it had early is made up for at the next look and no later.
double UncountedAnswers::AddTo(ReplicaLook& tick, double answered) {
  double counted = tick.lasted;
  for (const TimedAnswers& answers : tick.answers) counted += answers.count;
  const double uncounted = answered - counted - early_;
  early_ = std::clamp(-uncounted, 0.0, counted);
  if (uncounted <= 0) return 0;
  const double seconds = SecondsOfClass(kUncountedClass);
  tick.answers.insert(std::ranges::lower_bound(tick.answers, seconds, {}, &TimedAnswers::seconds_max),
                      {seconds, uncounted});
  return uncounted;
}

}  // namespace hs

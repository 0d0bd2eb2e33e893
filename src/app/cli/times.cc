#include "app/cli/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <optional>
#include <string>

#include "base/text.h"

namespace hs {
namespace {

constexpr WallMs kDayMs = 24 * 3600 * 1000;
constexpr std::int64_t kSpanMax = 100'000'000;  // what is more is a time, as JSON has it

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// Reads from the left; every Take leaves the text as it was when it does not fit.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}
  bool AtEnd() const { return rest_.empty(); }
  void Blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size())); }
  bool Take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  // Of so many digits.
  std::optional<int> Digits(std::size_t count) {
    if (rest_.size() < count ||
        !std::all_of(rest_.begin(), rest_.begin() + static_cast<std::ptrdiff_t>(count), IsDigit))
      return std::nullopt;
    int number = 0;
    std::from_chars(rest_.data(), rest_.data() + count, number);
    rest_.remove_prefix(count);
    return number;
  }
  std::optional<std::int64_t> Number() {
    std::int64_t number = 0;
    const auto [end, code] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
    if (rest_.empty() || !IsDigit(rest_.front()) || code != std::errc{}) return std::nullopt;
    rest_.remove_prefix(static_cast<std::size_t>(end - rest_.data()));
    return number;
  }
  std::string_view Letters() {
    const auto* end = std::find_if(rest_.begin(), rest_.end(), [](char c) { return c < 'a' || c > 'z'; });
    const std::string_view word = rest_.substr(0, static_cast<std::size_t>(end - rest_.begin()));
    rest_.remove_prefix(word.size());
    return word;
  }

 private:
  std::string_view rest_;
};

std::optional<std::int64_t> SecondsOf(std::string_view unit) {
  if (unit.size() > 2 && unit.ends_with('s')) unit.remove_suffix(1);
  if (unit == "s" || unit == "sec" || unit == "second") return 1;
  if (unit == "m" || unit == "min" || unit == "minute") return 60;
  if (unit == "h" || unit == "hr" || unit == "hour") return 3600;
  if (unit == "d" || unit == "day") return 24 * 3600;
  if (unit == "w" || unit == "week") return 7 * 24 * 3600;
  return std::nullopt;
}

std::optional<std::int64_t> SpanSeconds(std::string_view text) {
  Scanner at(text);
  std::int64_t sum = 0;
  for (bool first = true; first || !at.AtEnd(); first = false) {
    const auto number = at.Number();
    if (!number || *number > kSpanMax) return std::nullopt;
    if (first && at.AtEnd()) return number;
    at.Blanks();
    const auto unit = SecondsOf(at.Letters());
    at.Blanks();
    if (!unit) return std::nullopt;
    sum += *number * *unit;
    if (sum > kSpanMax * 24 * 3600) return std::nullopt;
  }
  return sum;
}

// Since midnight: 14:02, 14:02:30, 14:02:30.123.
std::optional<WallMs> TimeOfDay(Scanner& at) {
  const auto hour = at.Digits(2);
  if (!hour || !at.Take(":")) return std::nullopt;
  const auto minute = at.Digits(2);
  std::optional<int> second = 0;
  WallMs ms = 0;
  if (at.Take(":")) {
    second = at.Digits(2);
    if (at.Take(".") || at.Take(",")) {
      WallMs worth = 100;
      auto digit = at.Digits(1);
      if (!digit) return std::nullopt;
      for (; digit; digit = at.Digits(1), worth /= 10) ms += *digit * worth;
    }
  }
  if (!minute || !second || *hour > 23 || *minute > 59 || *second > 60)
    return std::nullopt;  // 60: leap second
  return ((*hour * 60 + *minute) * 60 + *second) * 1000 + ms;
}

// How far local time is ahead of UTC. Nothing named: UTC.
std::optional<WallMs> Zone(Scanner& at) {
  at.Blanks();
  if (at.AtEnd() || at.Take("utc") || at.Take("gmt") || at.Take("z")) return 0;
  const bool behind = at.Take("-");
  if (!behind && !at.Take("+")) return std::nullopt;
  const auto hours = at.Digits(2);
  at.Take(":");
  const int minutes = at.AtEnd() ? 0 : at.Digits(2).value_or(99);
  if (!hours || *hours > 14 || minutes > 59) return std::nullopt;
  return (behind ? -1 : 1) * (*hours * 60 + minutes) * 60'000;
}

std::optional<WallMs> Date(Scanner& at) {
  const auto year = at.Digits(4);
  if (!year || !at.Take("-")) return std::nullopt;
  const auto month = at.Digits(2);
  if (!month || !at.Take("-")) return std::nullopt;
  const auto day = at.Digits(2);
  const std::chrono::year_month_day date(std::chrono::year(*year),
                                         std::chrono::month(static_cast<unsigned>(*month)),
                                         std::chrono::day(static_cast<unsigned>(day.value_or(0))));
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count() * kDayMs;
}

std::optional<WallMs> Moment(std::string_view text, WallMs now_ms) {
  Scanner at(text);
  enum { kNone, kToday, kYesterday, kDate } said = kNone;
  WallMs day = 0;
  if (at.Take("today")) {
    said = kToday;
  } else if (at.Take("yesterday")) {
    said = kYesterday;
  } else if (text.size() > 4 && text[4] == '-') {
    const auto date = Date(at);
    if (!date) return std::nullopt;
    said = kDate;
    day = *date;
  }
  WallMs time = 0;
  if (said == kNone || !at.AtEnd()) {
    if (said != kNone && !at.Take("t")) at.Blanks();
    const auto given = TimeOfDay(at);
    if (!given) return std::nullopt;
    time = *given;
  }
  const auto ahead = Zone(at);
  if (!ahead || !at.AtEnd()) return std::nullopt;
  if (said == kDate) return day + time - *ahead;
  const WallMs midnight = (now_ms + *ahead) / kDayMs * kDayMs - *ahead;
  const bool to_come = said == kNone && midnight + time > now_ms;
  return midnight + time - (said == kYesterday || to_come ? kDayMs : 0);
}

}  // namespace

Result<std::int64_t> ParseSpan(std::string_view text) {
  if (const auto span = SpanSeconds(Lower(Trim(text, " ")))) return *span;
  return BadInput(fmt::format("'{}' is not a duration; write 90s, 15m, 2h or 3d", text));
}

Result<WallMs> ParseSince(std::string_view text, WallMs now_ms) {
  std::string words = Lower(Trim(text, " "));
  if (words == "now") return now_ms;
  if (words.size() >= 10 && std::ranges::all_of(words, IsDigit)) {
    std::int64_t number = 0;
    const auto [end, code] = std::from_chars(words.data(), words.data() + words.size(), number);
    if (code == std::errc{} && words.size() <= 13) return words.size() > 10 ? number : number * 1000;
  }
  constexpr std::string_view kAgo = " ago";
  const bool ago = words.ends_with(kAgo);
  if (ago) words.resize(words.size() - kAgo.size());
  if (const auto span = SpanSeconds(Lower(Trim(words, " "))))
    return std::max<WallMs>(0, now_ms - *span * 1000);
  if (const auto moment = ago ? std::nullopt : Moment(words, now_ms)) return *moment;
  return BadInput(fmt::format(
      "'{}' is not a time; write 15m, 14:02, \"yesterday 14:02\" or 2026-11-22T08:00:00, which are in UTC",
      text));
}

}  // namespace hs

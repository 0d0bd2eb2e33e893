#include "wire/units/calendar.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/text.h"

namespace hs {
namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 9> kNamedTimes{{
    {"minutely", "* * * * *"},
    {"hourly", "0 * * * *"},
    {"daily", "0 0 * * *"},
    {"weekly", "0 0 * * 1"},
    {"monthly", "0 0 1 * *"},
    {"quarterly", "0 0 1 1,4,7,10 *"},
    {"semiannually", "0 0 1 1,7 *"},
    {"yearly", "0 0 1 1 *"},
    {"annually", "0 0 1 1 *"},
}};
constexpr std::array<std::string_view, 7> kDays{"mon", "tue", "wed", "thu", "fri", "sat", "sun"};

// 0/15, 8..17, 01,15 or *. `first` and `last`: of this field.
std::optional<std::string> FieldOf(std::string_view text, unsigned first, unsigned last) {
  std::string field;
  for (std::string_view part : Split(text, ',')) {
    const std::size_t slash = part.find('/');
    const std::string_view range = part.substr(0, slash);
    const std::size_t dots = range.find("..");
    const auto begin = ParseInteger<unsigned>(range.substr(0, dots));
    if (!field.empty()) field += ',';
    if (range == "*") {
      field += '*';
    } else if (!begin) {
      return std::nullopt;
    } else if (dots != std::string_view::npos) {
      const auto end = ParseInteger<unsigned>(range.substr(dots + 2));
      if (!end) return std::nullopt;
      field += fmt::format("{}-{}", *begin, *end);
    } else if (slash == std::string_view::npos) {
      field += std::to_string(*begin);
    } else {
      field += *begin == first ? "*" : fmt::format("{}-{}", *begin, last);
    }
    if (slash == std::string_view::npos) continue;
    const auto step = ParseInteger<unsigned>(part.substr(slash + 1));
    if (!step) return std::nullopt;
    field += fmt::format("/{}", *step);
  }
  return field;
}

std::optional<unsigned> DayOf(std::string_view name) {
  std::string small = Lower(name.substr(0, 3));
  const auto found = std::ranges::find(kDays, small);
  if (found == kDays.end()) return std::nullopt;
  return static_cast<unsigned>(found - kDays.begin()) + 1;
}

// Mon,Wed or Mon..Fri
std::optional<std::string> DaysOf(std::string_view text) {
  std::string field;
  for (const std::string_view part : Split(text, ',')) {
    const std::size_t dots = part.find("..");
    const auto begin = DayOf(part.substr(0, dots));
    const auto end = dots == std::string_view::npos ? begin : DayOf(part.substr(dots + 2));
    if (!begin || !end || *end < *begin) return std::nullopt;
    if (!field.empty()) field += ',';
    field += *begin == *end ? std::to_string(*begin) : fmt::format("{}-{}", *begin, *end);
  }
  return field;
}

struct Fields {
  std::optional<std::string> minute{"0"};
  std::optional<std::string> hour{"0"};
  std::optional<std::string> day{"*"};
  std::optional<std::string> month{"*"};
  std::optional<std::string> weekday{"*"};
};

// HOUR:MINUTE, and seconds that are none.
void TakeTime(std::string_view word, Fields& fields) {
  const auto parts = Split(word, ':');
  if (parts.size() > 3 || (parts.size() == 3 && ParseInteger<unsigned>(parts[2]) != 0u)) fields.hour.reset();
  if (!fields.hour) return;
  fields.hour = FieldOf(parts[0], 0, 23);
  fields.minute = FieldOf(parts[1], 0, 59);
}

// [YEAR-]MONTH-DAY; a certain year comes once, which no crontab says.
void TakeDate(std::string_view word, Fields& fields) {
  auto parts = Split(word, '-');
  if (parts.size() == 3 && parts[0] == "*") parts.erase(parts.begin());
  if (parts.size() != 2) return fields.day.reset();
  fields.month = FieldOf(parts[0], 1, 12);
  fields.day = FieldOf(parts[1], 1, 31);
}

}  // namespace

std::optional<CronTime> CronOfCalendar(std::string_view calendar) {
  CronTime time;
  Fields fields;
  for (const std::string_view word : Split(calendar, ' ')) {
    const auto* named = std::ranges::find(kNamedTimes, word, &decltype(kNamedTimes)::value_type::first);
    if (word.empty()) continue;
    if (named != kNamedTimes.end()) {
      time.schedule = named->second;
    } else if (word.find(':') != std::string_view::npos) {
      TakeTime(word, fields);
    } else if (word.find('-') != std::string_view::npos && word.find('/') == std::string_view::npos) {
      TakeDate(word, fields);
    } else if (word == "UTC" || word.find('/') != std::string_view::npos) {
      time.zone = word;
    } else {
      fields.weekday = DaysOf(word);
    }
  }
  if (!time.schedule.empty()) return time;
  const auto all = {&fields.minute, &fields.hour, &fields.day, &fields.month, &fields.weekday};
  if (!std::ranges::all_of(all, [](const auto* field) { return field->has_value(); })) return std::nullopt;
  if (*fields.day != "*" && *fields.weekday != "*") return std::nullopt;  // a crontab means either of them
  for (const auto* field : all) time.schedule += (time.schedule.empty() ? "" : " ") + **field;
  return time;
}

std::optional<std::uint64_t> SecondsOfSpan(std::string_view span) {
  constexpr std::array<std::pair<std::string_view, std::uint64_t>, 19> kUnits{{{"", 1000},
                                                                               {"s", 1000},
                                                                               {"sec", 1000},
                                                                               {"second", 1000},
                                                                               {"seconds", 1000},
                                                                               {"m", 60'000},
                                                                               {"min", 60'000},
                                                                               {"minute", 60'000},
                                                                               {"minutes", 60'000},
                                                                               {"h", 3'600'000},
                                                                               {"hr", 3'600'000},
                                                                               {"hour", 3'600'000},
                                                                               {"hours", 3'600'000},
                                                                               {"d", 86'400'000},
                                                                               {"day", 86'400'000},
                                                                               {"days", 86'400'000},
                                                                               {"ms", 1},
                                                                               {"msec", 1},
                                                                               {"w", 604'800'000}}};
  std::uint64_t ms = 0;
  bool any = false;
  for (std::size_t at = 0; (at = span.find_first_not_of(' ', at)) != std::string_view::npos;) {
    const std::size_t digits = std::min(span.find_first_not_of("0123456789", at), span.size());
    const std::size_t word = std::min(span.find_first_not_of(' ', digits), span.size());
    const std::size_t end = std::min(span.find_first_of(" 0123456789", word), span.size());
    const auto number = ParseInteger<unsigned>(span.substr(at, digits - at));
    const auto* unit =
        std::ranges::find(kUnits, span.substr(word, end - word), &decltype(kUnits)::value_type::first);
    if (!number || unit == kUnits.end()) return std::nullopt;
    ms += *number * unit->second;
    any = true;
    at = end;
  }
  return any ? std::optional((ms + 999) / 1000) : std::nullopt;
}

std::string SpanText(std::uint64_t seconds) {
  if (seconds > 0 && seconds % 3600 == 0) return fmt::format("{}h", seconds / 3600);
  if (seconds > 0 && seconds % 60 == 0) return fmt::format("{}m", seconds / 60);
  return fmt::format("{}s", seconds);
}

}  // namespace hs

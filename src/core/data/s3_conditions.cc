#include "core/data/s3_conditions.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include "base/text.h"

namespace hs::s3 {
namespace {

// `weak`: W/"x" counts as "x".
bool NamesEtag(std::string_view list, std::string_view etag, bool weak) {
  while (!list.empty()) {
    std::string_view one = TakeUpTo(list, ',');
    one = Trim(one, " ");
    if (one == "*") return true;
    if (weak && one.starts_with("W/")) one.remove_prefix(2);
    if (one.size() >= 2 && one.starts_with('"') && one.ends_with('"')) one = one.substr(1, one.size() - 2);
    if (one == etag) return true;
  }
  return false;
}

}  // namespace

std::optional<std::int64_t> ReadHttpDate(std::string_view text) {
  constexpr std::string_view kMonths = "JanFebMarAprMayJunJulAugSepOctNovDec";
  if (text.size() != 29 || !text.ends_with(" GMT")) return std::nullopt;
  bool good = true;
  const auto number = [&](std::size_t at, std::size_t size) {
    unsigned value = 0;
    good = std::from_chars(text.data() + at, text.data() + at + size, value).ptr == text.data() + at + size &&
           good;
    return value;
  };
  const std::size_t month = kMonths.find(text.substr(8, 3));
  if (month == std::string_view::npos || month % 3 != 0) return std::nullopt;
  const std::chrono::year_month_day day{std::chrono::year(static_cast<int>(number(12, 4))),
                                        std::chrono::month(static_cast<unsigned>(month / 3 + 1)),
                                        std::chrono::day(number(5, 2))};
  const std::int64_t seconds = number(17, 2) * 3600 + number(20, 2) * 60 + number(23, 2);
  if (!good || !day.ok()) return std::nullopt;
  return std::int64_t{std::chrono::sys_days(day).time_since_epoch().count()} * 86'400 + seconds;
}

ConditionVerdict JudgeConditions(const Conditions& conditions, std::string_view etag, std::int64_t put_s) {
  const bool holds = conditions.match.empty()
                         ? put_s <= ReadHttpDate(conditions.unmodified_since).value_or(put_s)
                         : NamesEtag(conditions.match, etag, false);
  if (!holds) return ConditionVerdict::kFailed;
  const bool known = conditions.none_match.empty()
                         ? put_s <= ReadHttpDate(conditions.modified_since).value_or(put_s - 1)
                         : NamesEtag(conditions.none_match, etag, true);
  return known ? ConditionVerdict::kNotModified : ConditionVerdict::kGoOn;
}

bool IsSameVersion(std::string_view if_range, std::string_view etag, std::int64_t put_s) {
  const auto date = ReadHttpDate(if_range);
  return date ? *date == put_s : NamesEtag(if_range, etag, false);
}

}  // namespace hs::s3

#include "sim/load/table_numbers.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/text.h"
#include "sim/load/table_dates.h"

namespace hs::sim {
namespace {

bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// What a dashboard writes behind a rate, or nothing; the factor is that of K and the like.
std::optional<double> FactorOf(std::string_view unit) {
  while (unit.starts_with(' ')) unit.remove_prefix(1);
  double factor = 1;
  for (const auto& [word, worth] :
       {std::pair<std::string_view, double>{"k", 1e3}, {"mil", 1e6}, {"m", 1e6}}) {
    if (!unit.starts_with(word)) continue;
    unit.remove_prefix(word.size());
    factor = worth;
    break;
  }
  while (unit.starts_with(' ')) unit.remove_prefix(1);
  constexpr std::string_view kRates[] = {"",   "req/s", "reqs/s", "requests/s", "reqps", "rps",
                                         "/s", "ops/s", "ops",    "c/s",        "cps"};
  return std::ranges::find(kRates, unit) == std::end(kRates) ? std::nullopt : std::optional(factor);
}

// A number in its parts, before it is known what a point and a comma mean in it.
struct Parts {
  bool negative = false;
  std::string digits;  // with points and commas
  int exponent = 0;
  double factor = 1;
};

std::optional<Parts> PartsOf(std::string_view cell) {
  const std::string lower = Lower(cell);
  std::string_view rest = lower;
  Parts parts;
  if (rest.starts_with('-') || rest.starts_with('+')) {
    parts.negative = rest.front() == '-';
    rest.remove_prefix(1);
  }
  for (; !rest.empty(); rest.remove_prefix(1)) {
    const bool between = rest.size() > 1 && IsDigit(rest[1]) && !parts.digits.empty();
    if ((rest[0] == ' ' || rest[0] == '\'') && between) continue;  // between thousands
    if (!IsDigit(rest[0]) && rest[0] != '.' && rest[0] != ',') break;
    parts.digits += rest[0];
  }
  if (std::ranges::none_of(parts.digits, IsDigit)) return std::nullopt;
  if (rest.size() > 1 && rest[0] == 'e') {
    std::string_view power = rest.substr(rest[1] == '+' ? 2 : 1);
    const auto [end, error] = std::from_chars(power.data(), power.data() + power.size(), parts.exponent);
    if (error != std::errc() || std::abs(parts.exponent) > 300) return std::nullopt;
    rest = power.substr(static_cast<std::size_t>(end - power.data()));
  }
  const auto factor = FactorOf(rest);
  if (!factor) return std::nullopt;
  parts.factor = *factor;
  return parts;
}

// The sign before the fraction, as far as this number alone shows it.
enum class Mark { kAny, kPoint, kComma, kUnclear };

Mark MarkOf(const std::string& digits) {
  const std::size_t point = digits.rfind('.'), comma = digits.rfind(',');
  if (point == std::string::npos && comma == std::string::npos) return Mark::kAny;
  if (point != std::string::npos && comma != std::string::npos)
    return point > comma ? Mark::kPoint : Mark::kComma;
  const bool is_point = comma == std::string::npos;
  const std::size_t at = is_point ? point : comma;
  if (digits.find(digits[at]) != at) return is_point ? Mark::kComma : Mark::kPoint;  // several: thousands
  const bool thousands = digits.size() - at == 4 && at > 0 && at <= 3 && digits[0] != '0';
  if (thousands) return Mark::kUnclear;
  return is_point ? Mark::kPoint : Mark::kComma;
}

std::optional<double> Value(const Parts& parts, char mark) {
  std::string plain;
  std::size_t since_group = 0;
  bool grouped = false, fraction = false;
  for (const char c : parts.digits) {
    if (IsDigit(c)) {
      plain += c;
      ++since_group;
    } else if (fraction || (grouped && since_group != 3) ||
               (c != mark && (since_group == 0 || since_group > 3))) {
      return std::nullopt;  // thousands come in threes, and none in the fraction
    } else {
      fraction = c == mark;
      grouped = !fraction;
      since_group = 0;
      if (fraction) plain += '.';
    }
  }
  if (grouped && since_group != 3) return std::nullopt;
  double value = 0;
  plain += "e" + std::to_string(parts.exponent);
  const auto [end, error] = std::from_chars(plain.data(), plain.data() + plain.size(), value);
  if (error != std::errc() || end != plain.data() + plain.size()) return std::nullopt;
  return (parts.negative ? -value : value) * parts.factor;
}

// The sign before the fraction in the whole column.
Result<char> MarkOfColumn(const std::vector<Cell>& cells, char separator) {
  const Cell* unclear = nullptr;
  Mark mark = Mark::kAny;
  for (const Cell& cell : cells) {
    const auto parts = PartsOf(cell.text);
    const Mark shown = parts ? MarkOf(parts->digits) : Mark::kAny;
    if (shown == Mark::kUnclear && unclear == nullptr) unclear = &cell;
    if (shown == Mark::kAny || shown == Mark::kUnclear) continue;
    if (mark != Mark::kAny && mark != shown)
      return WrongAt(cell.line, "'" + std::string(cell.text) +
                                    "' has another sign before its fraction than the numbers above it");
    mark = shown;
  }
  if (mark != Mark::kAny || unclear == nullptr) return mark == Mark::kComma ? ',' : '.';
  // A plain file has points.
  if (separator == ',' && unclear->text.find(',') == std::string_view::npos) return '.';
  return WrongAt(unclear->line,
                 "'" + std::string(unclear->text) +
                     "' may be thousands or a fraction, and no other row tells: write 1234 or 1.2340");
}

bool IsWhole(double value) { return std::abs(value - std::round(value)) < 1e-6; }

}  // namespace

std::unexpected<Error> WrongAt(int line, const std::string& what) {
  return BadInput(":" + std::to_string(line) + ": " + what);
}

bool IsNumber(std::string_view text) { return PartsOf(text).has_value(); }
bool IsTime(std::string_view text) { return IsNumber(text) || ReadDate(text).has_value(); }

bool IsMissing(std::string_view text) {
  constexpr std::string_view kWords[] = {"",     "-",         "--",  "nan", "null",
                                         "none", "undefined", "n/a", "na",  "#n/a"};
  return std::ranges::find(kWords, Lower(text)) != std::end(kWords);
}

Result<std::vector<std::optional<double>>> ReadNumbers(const std::string& name,
                                                       const std::vector<Cell>& cells, char separator) {
  const auto mark = MarkOfColumn(cells, separator);
  if (!mark) return std::unexpected(mark.error());
  std::vector<std::optional<double>> numbers;
  for (const Cell& cell : cells) {
    const auto parts = PartsOf(cell.text);
    numbers.push_back(parts ? Value(*parts, *mark) : std::nullopt);
    if (!numbers.back() && !IsMissing(cell.text))
      return WrongAt(cell.line, name + " '" + std::string(cell.text) + "' is not a number");
  }
  return numbers;
}

Result<std::vector<std::int64_t>> ReadTimes(const std::string& name, const std::vector<Cell>& cells,
                                            char separator) {
  if (!cells.empty() && !IsNumber(cells.front().text)) return ReadDates(name, cells);
  const auto numbers = ReadNumbers(name, cells, separator);
  if (!numbers) return std::unexpected(numbers.error());
  double most = 0;
  bool whole = true;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const auto& number = (*numbers)[i];
    if (!number || *number < 0)
      return WrongAt(cells[i].line,
                     name + " '" + std::string(cells[i].text) + "' is not a whole number from 0");
    most = std::max(most, *number);
    whole = whole && IsWhole(*number);
  }
  // 1e11 s since 1970 is the year 5138, and 1e11 ms is 1973.
  const double unit = most > 1e17 ? 1e9 : most > 1e14 ? 1e6 : most > 1e11 ? 1e3 : 1;
  const bool days = !whole && most > 20'000 && most < 80'000;  // 1954 to 2119
  std::vector<std::int64_t> times;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const double seconds = days ? std::round(*(*numbers)[i] * 86400) : *(*numbers)[i] / unit;
    if (!IsWhole(seconds))
      return WrongAt(cells[i].line, name + " '" + std::string(cells[i].text) + "' is not a whole second");
    times.push_back(std::llround(seconds));
  }
  return times;
}

}  // namespace hs::sim

#include "sim/load/table_dates.h"

#include <algorithm>
#include <charconv>
#include <chrono>

namespace hs::sim {
namespace {

constexpr std::int64_t kDay = 86400;

struct Token {
  std::string word;  // small letters, or one sign
  int number = -1;
  std::size_t digits = 0;
};

std::vector<Token> TokensOf(std::string_view text) {
  const auto kind = [](char c) {
    if (c >= '0' && c <= '9') return 1;
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ? 2 : 0;
  };
  std::vector<Token> tokens;
  while (!text.empty()) {
    std::size_t end = 1;
    while (kind(text[0]) != 0 && end < text.size() && kind(text[end]) == kind(text[0])) ++end;
    Token token{.word = std::string(text.substr(0, end))};
    if (kind(text[0]) == 1 && end <= 9) {
      std::from_chars(text.data(), text.data() + end, token.number);
      token.digits = end;
    }
    for (char& c : token.word) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    if (token.word != " ") tokens.push_back(std::move(token));
    text.remove_prefix(end);
  }
  return tokens;
}

int MonthOf(std::string_view word) {
  constexpr std::string_view kMonths[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                          "jul", "aug", "sep", "oct", "nov", "dec"};
  if (word.size() < 3) return 0;
  const auto* found = std::ranges::find(kMonths, word.substr(0, 3));
  return found == std::end(kMonths) ? 0 : static_cast<int>(found - std::begin(kMonths)) + 1;
}

bool IsWeekday(std::string_view word) {
  constexpr std::string_view kDays[] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
  return word.size() >= 3 && std::ranges::find(kDays, word.substr(0, 3)) != std::end(kDays);
}

std::optional<std::int64_t> SecondsAt(int year, int month, int day) {
  if (year < 100) year += 2000;
  if (year < 1900 || year > 2999 || month < 1 || day < 1) return std::nullopt;
  const std::chrono::year_month_day date(std::chrono::year(year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day)));
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count() * kDay;
}

class DateReader {
 public:
  explicit DateReader(std::vector<Token> tokens) : tokens_(std::move(tokens)) {}

  std::optional<DateRead> Read() {
    DateRead read;
    if (IsWeekday(Word(0))) ++at_;
    if (Word(0) == ",") ++at_;
    const std::size_t start = at_;
    const bool has_date = Date(read);
    if (!has_date && at_ != start) return std::nullopt;  // no such day
    read.time_only = !has_date;
    if (has_date && at_ == tokens_.size()) return read;
    if (has_date && (Word(0) == "t" || Word(0) == "," || Word(0) == "at")) ++at_;
    const auto time = Time();
    if (!time || at_ != tokens_.size()) return std::nullopt;
    if (!has_date) read.day_first = read.month_first = 0;
    if (read.day_first) *read.day_first += *time;
    if (read.month_first) *read.month_first += *time;
    return read;
  }

 private:
  const Token& At(std::size_t ahead) const {
    static const Token kEnd;
    return at_ + ahead < tokens_.size() ? tokens_[at_ + ahead] : kEnd;
  }
  std::string_view Word(std::size_t ahead) const { return At(ahead).word; }
  int Number(std::size_t ahead) const { return At(ahead).number; }

  bool Date(DateRead& read) {
    const std::string sign(Word(1));
    const bool same = Number(0) >= 0 && Number(2) >= 0 && Number(4) >= 0 && sign == Word(3) &&
                      (sign == "-" || sign == "/" || sign == ".");
    if (same && At(0).digits == 4) return Take(5, SecondsAt(Number(0), Number(2), Number(4)), read);
    if (same) {
      read.day_first = SecondsAt(Number(4), Number(2), Number(0));
      read.month_first = sign == "." ? read.day_first : SecondsAt(Number(4), Number(0), Number(2));
      at_ += 5;
      if (!read.day_first) read.day_first = read.month_first;
      if (!read.month_first) read.month_first = read.day_first;
      return read.day_first.has_value();
    }
    // 1 Dec 2026, 1-Dec-26; Dec 1, 2026
    const std::size_t gap = Word(1) == "-" || Word(1) == "." ? 1 : 0;
    if (Number(0) >= 0 && MonthOf(Word(1 + gap)) > 0) {
      const std::size_t year = 2 + gap + (Word(2 + gap) == "-" || Word(2 + gap) == "." ? 1 : 0);
      return Take(year + 1, SecondsAt(Number(year), MonthOf(Word(1 + gap)), Number(0)), read);
    }
    if (MonthOf(Word(0)) == 0) return false;
    const std::size_t year = Word(2) == "," ? 3 : 2;
    return Take(year + 1, SecondsAt(Number(year), MonthOf(Word(0)), Number(1)), read);
  }

  bool Take(std::size_t count, std::optional<std::int64_t> seconds, DateRead& read) {
    at_ += count;
    read.day_first = read.month_first = seconds;
    return seconds.has_value();
  }

  // 14:02, 2:02:30.000 PM, 14:02:30+01:00
  std::optional<std::int64_t> Time() {
    int hour = Number(0);
    const int minute = Number(2);
    if (Word(1) != ":" || hour < 0 || hour > 23 || minute < 0 || minute > 59) return std::nullopt;
    at_ += 3;
    int second = 0;
    if (Word(0) == ":") {
      second = Number(1);
      at_ += 2;
      if (second < 0 || second > 60) return std::nullopt;
      if (Word(0) == "." || Word(0) == ",") {
        if (Word(1).find_first_not_of('0') != std::string_view::npos) return std::nullopt;  // no whole second
        at_ += 2;
      }
    }
    if (Word(0) == "am" || Word(0) == "pm") {
      if (hour < 1 || hour > 12) return std::nullopt;
      hour = hour % 12 + (Word(0) == "pm" ? 12 : 0);
      ++at_;
    }
    std::int64_t time = (hour * 60 + minute) * 60 + second;
    if (Word(0) == "z" || Word(0) == "utc" || Word(0) == "gmt") ++at_;
    if (Word(0) == "+" || Word(0) == "-") {
      const bool colon = Word(2) == ":";
      const int hours = colon || At(1).digits == 2 ? Number(1) : Number(1) / 100;
      const int minutes = colon ? Number(3) : At(1).digits == 2 ? 0 : Number(1) % 100;
      if (hours < 0 || hours > 14 || minutes < 0 || minutes > 59) return std::nullopt;
      time -= (Word(0) == "+" ? 1 : -1) * (hours * 60 + minutes) * 60;
      at_ += colon ? 4 : 2;
    }
    return time;
  }

  std::vector<Token> tokens_;
  std::size_t at_ = 0;
};

bool Grows(const std::vector<std::int64_t>& times) {
  return std::ranges::adjacent_find(times, std::greater_equal<>()) == times.end();
}

bool IsEven(const std::vector<std::int64_t>& times) {
  for (std::size_t i = 2; i < times.size(); ++i) {
    if (times[i] - times[i - 1] != times[1] - times[0]) return false;
  }
  return Grows(times);
}

bool SameSteps(const std::vector<std::int64_t>& a, const std::vector<std::int64_t>& b) {
  for (std::size_t i = 1; i < a.size(); ++i) {
    if (a[i] - a[i - 1] != b[i] - b[i - 1]) return false;
  }
  return true;
}

}  // namespace

std::optional<DateRead> ReadDate(std::string_view text) { return DateReader(TokensOf(text)).Read(); }

Result<std::vector<std::int64_t>> ReadDates(const std::string& name, const std::vector<Cell>& cells) {
  std::vector<std::int64_t> by_day, by_month;
  const Cell* unclear = nullptr;
  std::int64_t midnights = 0, before = 0;
  for (const Cell& cell : cells) {
    const auto read = ReadDate(cell.text);
    if (!read)
      return WrongAt(cell.line, name + " '" + std::string(cell.text) + "' is no time in whole seconds");
    if (read->time_only) {
      if (!by_day.empty() && *read->day_first < before) midnights += kDay;
      before = *read->day_first;
    }
    if (unclear == nullptr && read->day_first != read->month_first) unclear = &cell;
    by_day.push_back(*read->day_first + midnights);
    by_month.push_back(*read->month_first + midnights);
  }
  if (SameSteps(by_day, by_month)) return by_day;
  if (IsEven(by_day) != IsEven(by_month)) return IsEven(by_day) ? by_day : by_month;
  if (Grows(by_day) != Grows(by_month)) return Grows(by_day) ? by_day : by_month;
  return WrongAt(unclear == nullptr ? cells.front().line : unclear->line,
                 name + " '" + std::string(unclear == nullptr ? cells.front().text : unclear->text) +
                     "' may begin with the day or with the month: write 2026-12-31");
}

}  // namespace hs::sim

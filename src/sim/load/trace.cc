#include "sim/load/trace.h"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <iterator>
#include <string_view>

#include "sim/load/table_numbers.h"
#include "sim/load/table_text.h"

namespace hs::sim {
namespace {

constexpr std::int64_t kSecondsMax = 7 * 86400;
constexpr double kRateMax = 1e9;
constexpr std::string_view kRateColumn = "requestspersecond";

struct Row {
  int line;
  std::int64_t second;
  double rate;
};

// Small letters only: `Requests per second` and requests_per_second are one name.
std::string Plain(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c >= 'a' && c <= 'z') out += c;
    if (c >= 'A' && c <= 'Z') out += static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

std::string_view CellOf(const TableRow& row, std::size_t column) {
  return column < row.cells.size() ? std::string_view(row.cells[column]) : std::string_view();
}

// Above the data stand titles, units and the names of the columns; below the table, nothing.
struct Layout {
  std::vector<std::string> names;
  std::size_t first = 0;  // row with data
  std::size_t time = 0;   // column
  std::vector<std::size_t> numbers;

  std::string NameOf(std::size_t column) const {
    return column < names.size() && !names[column].empty() ? names[column]
                                                           : "column " + std::to_string(column + 1);
  }
};

bool HasTimeAndNumber(const TableRow& row) {
  const auto times = std::ranges::count_if(row.cells, [](const std::string& cell) { return IsTime(cell); });
  return times >= 2 && std::ranges::any_of(row.cells, [](const std::string& cell) { return IsNumber(cell); });
}

std::size_t FindTime(const Table& table, const Layout& layout) {
  const TableRow& row = table.rows[layout.first];
  constexpr std::string_view kNames[] = {"second", "time", "date", "timestamp", "zeit", "datum"};
  for (std::size_t i = 0; i < layout.names.size(); ++i) {
    const std::string name = Plain(layout.names[i]);
    const bool named =
        std::ranges::any_of(kNames, [&](std::string_view one) { return name.starts_with(one); });
    if (named && IsTime(CellOf(row, i))) return i;
  }
  for (std::size_t i = 0; i < row.cells.size(); ++i) {
    if (IsTime(row.cells[i]) && !IsNumber(row.cells[i])) return i;
  }
  return 0;
}

Result<Layout> FindLayout(const Table& table) {
  Layout layout;
  const auto& rows = table.rows;
  layout.first = static_cast<std::size_t>(std::ranges::find_if(rows, HasTimeAndNumber) - rows.begin());
  if (layout.first == rows.size())
    return BadInput(": holds no load: no row has a time and a number, as below second,requests_per_second");
  std::size_t head = layout.first;
  for (std::size_t i = 0; i < layout.first; ++i) {
    if (rows[i].cells.size() > (head == layout.first ? 1 : rows[head].cells.size())) head = i;
  }
  if (head != layout.first) layout.names = rows[head].cells;
  layout.time = FindTime(table, layout);
  // A row whose number is missing is data as well.
  while (layout.first > head + 1 && IsTime(CellOf(rows[layout.first - 1], layout.time))) --layout.first;
  std::size_t columns = 0;
  for (std::size_t i = layout.first; i < rows.size(); ++i) columns = std::max(columns, rows[i].cells.size());
  for (std::size_t column = 0; column < columns; ++column) {
    std::size_t numbers = 0, words = 0;
    for (std::size_t i = layout.first; i < rows.size(); ++i) {
      const std::string_view cell = CellOf(rows[i], column);
      numbers += IsNumber(cell);
      words += !IsNumber(cell) && !IsMissing(cell);
    }
    if (column != layout.time && numbers > 0 && numbers >= words) layout.numbers.push_back(column);
  }
  return layout;
}

Result<std::size_t> ChooseColumn(const Layout& layout, const std::string& wanted) {
  std::string all;
  for (const std::size_t column : layout.numbers) {
    const std::string name = layout.NameOf(column);
    if (wanted.empty() ? Plain(name) == kRateColumn : name == wanted) return column;
    all += (all.empty() ? "" : ", ") + name;
  }
  if (!wanted.empty()) return BadInput(": has no column of numbers '" + wanted + "'; there are: " + all);
  if (layout.numbers.size() == 1) return layout.numbers.front();
  if (layout.numbers.empty()) return BadInput(": holds no load: no column has numbers beside the time");
  return BadInput(": has several columns of numbers: choose one with --column: " + all);
}

Result<std::vector<Row>> ReadRows(std::string_view bytes, const TraceOptions& options) {
  const auto table = ReadTable(bytes);
  if (!table) return BadInput(": " + table.error().message);
  const auto layout = FindLayout(*table);
  if (!layout) return std::unexpected(layout.error());
  const auto column = ChooseColumn(*layout, options.column);
  if (!column) return std::unexpected(column.error());
  std::vector<Cell> times, rates;
  for (std::size_t i = layout->first; i < table->rows.size(); ++i) {
    const TableRow& row = table->rows[i];
    if (!layout->names.empty() && row.cells.size() > layout->names.size())
      return WrongAt(row.line, "has " + std::to_string(row.cells.size()) + " cells, and the columns have " +
                                   std::to_string(layout->names.size()) + " names");
    times.push_back({row.line, CellOf(row, layout->time)});
    rates.push_back({row.line, CellOf(row, *column)});
  }
  const std::string time_name = layout->NameOf(layout->time), rate_name = layout->NameOf(*column);
  const auto seconds = ReadTimes(time_name, times, table->separator);
  if (!seconds) return std::unexpected(seconds.error());
  const auto numbers = ReadNumbers(rate_name, rates, table->separator);
  if (!numbers) return std::unexpected(numbers.error());
  std::vector<Row> rows;
  for (std::size_t i = 0; i < seconds->size(); ++i) {
    const Row row{times[i].line, (*seconds)[i], (*numbers)[i].value_or(0)};
    if (!(*numbers)[i]) {
      if (options.fill_gaps) continue;
      return WrongAt(row.line, rate_name + " has no value (--fill-gaps interpolates it)");
    }
    if (row.rate < 0) return WrongAt(row.line, rate_name + " is negative");
    if (row.rate > kRateMax)
      return WrongAt(row.line, rate_name + " '" + std::string(rates[i].text) + "' is too much");
    if (!rows.empty() && row.second <= rows.back().second)
      return WrongAt(row.line,
                     time_name + " '" + std::string(times[i].text) + "' does not follow the row before it");
    rows.push_back(row);
  }
  if (rows.size() < 2) return BadInput(": holds no load: at least two rows are needed");
  if (rows.back().second - rows.front().second > kSecondsMax)
    return WrongAt(rows.back().line, "the trace is longer than 7 days");
  return rows;
}

// Means of `step` seconds each, to seconds.
std::vector<double> Spread(const std::vector<double>& means, std::int64_t step) {
  if (step == 1) return means;
  std::vector<double> rate;
  const double middle = static_cast<double>(step - 1) / 2;
  for (std::size_t i = 0; i < means.size(); ++i) {
    for (std::int64_t offset = 0; offset < step; ++offset) {
      const double from_middle = (static_cast<double>(offset) - middle) / static_cast<double>(step);
      const std::size_t other = from_middle < 0 ? (i == 0 ? i : i - 1) : std::min(i + 1, means.size() - 1);
      rate.push_back(means[i] + (means[other] - means[i]) * std::abs(from_middle));
    }
  }
  return rate;
}

}  // namespace

Result<std::vector<double>> ParseTrace(std::string_view bytes, const TraceOptions& options) {
  auto rows = ReadRows(bytes, options);
  if (!rows) return std::unexpected(rows.error());
  std::int64_t step = (*rows)[1].second - (*rows)[0].second;
  for (std::size_t i = 2; i < rows->size(); ++i) {
    step = std::min(step, (*rows)[i].second - (*rows)[i - 1].second);
  }
  std::vector<double> means = {rows->front().rate};
  for (std::size_t i = 1; i < rows->size(); ++i) {
    const Row& before = (*rows)[i - 1];
    const Row& row = (*rows)[i];
    const std::int64_t gap = row.second - before.second;
    if (gap % step != 0) {
      return WrongAt(row.line, "comes " + std::to_string(gap) +
                                   " s after the row before it, which is off the trace's step of " +
                                   std::to_string(step) + " s");
    }
    if (gap != step && !options.fill_gaps) {
      const std::int64_t first = rows->front().second;
      return WrongAt(row.line, "a gap: seconds " + std::to_string(before.second + step - first) + " to " +
                                   std::to_string(row.second - step - first) +
                                   " are missing (--fill-gaps interpolates them)");
    }
    for (std::int64_t at = step; at <= gap; at += step) {
      means.push_back(before.rate +
                      (row.rate - before.rate) * static_cast<double>(at) / static_cast<double>(gap));
    }
  }
  if (*std::max_element(means.begin(), means.end()) <= 0) return BadInput(": holds no load: every row is 0");
  return Spread(means, step);
}

Result<Trace> ReadTrace(const std::string& path, const TraceOptions& options) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return BadInput(path + ": cannot be read");
  const std::string bytes(std::istreambuf_iterator<char>(file), {});
  auto rate = ParseTrace(bytes, options);
  if (!rate) return BadInput(path + rate.error().message);
  auto name = path.substr(path.find_last_of('/') + 1);
  if (name.ends_with(".csv")) name.resize(name.size() - 4);
  return Trace{name, *std::move(rate)};
}

}  // namespace hs::sim

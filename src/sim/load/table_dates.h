// Dates and times of day as spreadsheets and dashboards write them. Pure; no zone of this machine plays a part.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "sim/load/table_numbers.h"

namespace hs::sim {

// Seconds since 1970. 02/01/2026 can be read in two ways; most dates only in one, and then both are the same.
struct DateRead {
  std::optional<std::int64_t> day_first;
  std::optional<std::int64_t> month_first;
  bool time_only = false;  // of a day that is not said
};
std::optional<DateRead> ReadDate(std::string_view text);

// Of a column. The reading is the one in which the rows follow each other evenly.
Result<std::vector<std::int64_t>> ReadDates(const std::string& name, const std::vector<Cell>& cells);

}  // namespace hs::sim

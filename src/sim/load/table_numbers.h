// Columns of a table as numbers and as times, the way people and spreadsheets write them.
//
// One cell may mean several things: 1,234 and 01/02/2026. The whole column decides. Where it does not, that is an error and
// no guess. Errors begin with ":LINE: ", so that a file's name can stand before them. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::sim {

struct Cell {
  int line = 0;
  std::string_view text;
};

std::unexpected<Error> WrongAt(int line, const std::string& what);

bool IsNumber(std::string_view text);  // 1,234.5 and "12 req/s" too
bool IsTime(std::string_view text);    // a number, a date, or a time of day
// Nothing was measured: empty, NaN, null, n/a.
bool IsMissing(std::string_view text);

// Cells that are missing have no value. `separator`: of the table's cells.
Result<std::vector<std::optional<double>>> ReadNumbers(const std::string& name,
                                                       const std::vector<Cell>& cells, char separator);

// In whole seconds from any beginning. Numbers are seconds, or since 1970 in s, ms, us or ns, or days as spreadsheets count
// them. Times of day alone may pass midnight.
Result<std::vector<std::int64_t>> ReadTimes(const std::string& name, const std::vector<Cell>& cells,
                                            char separator);

}  // namespace hs::sim

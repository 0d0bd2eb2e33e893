// A table as spreadsheets and dashboards save it, as rows of cells.
//
// UTF-8 or UTF-16, with or without a byte-order mark; any line ends; cells apart by commas, semicolons, tabs or bars, in
// quotes or not. What separates the cells is found out: a `sep=;` line says it, else what most lines have, and a comma last,
// since it may stand in a number. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::sim {

struct TableRow {
  int line = 0;                    // in the file, from 1
  std::vector<std::string> cells;  // without blanks around them; the last is not empty
};

struct Table {
  char separator = ',';
  std::vector<TableRow> rows;  // none is empty
};

Result<Table> ReadTable(std::string_view bytes);

}  // namespace hs::sim

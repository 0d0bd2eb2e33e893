// A load: the requests per second that are meant to arrive, second by second.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::sim {

struct Trace {
  std::string name;
  std::vector<double> rate;  // requests per second, one entry a second, finite, not negative
};

struct TraceOptions {
  bool fill_gaps = false;  // rows that are missing are interpolated; else they are an error
  std::string
      column;  // the name of the one that counts; empty: requests_per_second, or the only one with numbers
};

// Reads a table with a time and a number in each row, such as `second,requests_per_second`, as dashboards and spreadsheets
// save it (table_text.h, table_numbers.h). Rows must be evenly spaced by a whole number of seconds. One a second is taken as
// it is; wider rows are means from their second to the next row, and the seconds between are interpolated between the
// middles of the rows. Errors begin with ":LINE: " or ": ".
Result<std::vector<double>> ParseTrace(std::string_view bytes, const TraceOptions& options);

// The same from a file, whose name stands before the error.
Result<Trace> ReadTrace(const std::string& path, const TraceOptions& options);

}  // namespace hs::sim

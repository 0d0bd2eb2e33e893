// One row of `homeostat top`, opened: why it is as it is, its replicas, or its output. Pure, as top_screen.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "app/cli/load/top_screen.h"

namespace hs {

struct TopDetail {
  TopRow row;
  bool output = false;                // what it prints, else why it is as it is
  json::value why;                    // of /v1/why
  std::vector<json::value> replicas;  // rows of /v1/replicas
  std::vector<json::value> lines;     // of /v1/logs, oldest first
  std::string problem;                // what was asked for cannot be shown
};

// Lines without newlines, none wider than `columns`, at most `rows`. Of the output the newest lines.
std::vector<std::string> DetailScreen(const TopDetail& detail, const TopPage& page);

// The text in lines of at most `columns` bytes, broken at blanks; all but the first begin with `indent` blanks.
std::vector<std::string> Wrapped(std::string_view text, std::size_t columns, std::size_t indent);

}  // namespace hs

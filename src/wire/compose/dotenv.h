// Files of variables: `.env` and `env_file`, read as Docker Compose reads them. Pure.
//
//   NAME=value            the value is trimmed; a comment begins at a blank and # inside it
//   export NAME="a\n$B"   escapes and variables are filled in; any other backslash stays
//   NAME='as $written'    quotes may span lines
//   NAME                  the caller's value, if there is one
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::compose {

struct DotenvOptions {
  bool raw = false;                              // each line is NAME=VALUE, and the value is taken as it is
  std::map<std::string, std::string> earlier{};  // what the files before this one have set
  std::vector<std::string>* warnings = nullptr;  // gets one for each part that is left out
};

// The earlier variables, with those of this file on top. A `$NAME` is looked up in `outer` first, then in these.
// Errors and warnings begin with the line: `3: why`.
Result<std::map<std::string, std::string>> ParseDotenv(std::string_view text,
                                                       const std::map<std::string, std::string>& outer,
                                                       DotenvOptions options = {});

}  // namespace hs::compose

// Words, command lines and files of variables as systemd reads them: systemd.syntax(7), systemd.service(5), systemd.exec(5).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace hs {

struct UnitWord {
  std::string text;           // without quotes, and with escapes resolved
  std::string gap;            // the blanks before it
  bool ends_command = false;  // a `;` alone
};
std::vector<UnitWord> WordsOfSetting(std::string_view value);

// One command of ExecStart and the like.
struct UnitCommand {
  std::string text;      // in the words of sh, which takes none of its characters for an operator
  std::string prefixes;  // of - @ : + ! |
  bool has_variables = false;
};
std::vector<UnitCommand> CommandsOfSetting(std::string_view value);

// The content of an EnvironmentFile. Dollars and a `#` within a line are text.
std::map<std::string, std::string> VariablesOfFile(std::string_view text);

}  // namespace hs

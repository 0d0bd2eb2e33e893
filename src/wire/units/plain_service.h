// A service on its way from a unit or a crontab into a compose file.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/units/convert.h"

namespace hs {

struct VariableFile {
  std::string path;
  bool required = true;
  bool raw = false;  // quotes and dollars in it are text
};

struct PlainService {
  std::string name;
  std::vector<std::string> notes;  // what a person has to know or do
  std::string command;
  std::string shell;  // `command` is for this one's -c; empty: for none
  std::string user;
  std::string working_dir;
  std::string restart;
  std::string stop_signal;
  std::string stop_grace;
  std::vector<std::pair<std::string, std::string>> environment;
  std::vector<VariableFile> variable_files;
  std::vector<std::pair<std::string, std::string>> ulimits;      // name and value
  std::vector<std::pair<std::string, std::string>> directories;  // name of a volume, and where it is
  std::vector<std::pair<std::string, std::string>> secrets;      // name, and the file that has it now
  std::vector<std::pair<std::string, std::string>> limits;       // mem_limit and the like, with their values
  std::vector<std::string> depends_on;
  std::string schedule;  // empty: it runs all the time
  std::string zone;
  bool stopped = false;  // its times have no counterpart
};

// From the units among them, and from the crontabs. `left_out` gets what belongs to no service.
std::vector<PlainService> ServicesOfUnits(std::span<const UnitText> units, const ConvertOptions& options,
                                          std::vector<std::string>& left_out);
std::vector<PlainService> ServicesOfCrontab(const UnitText& crontab, const ConvertOptions& options,
                                            std::vector<std::string>& left_out);

// In place of an earlier value.
void SetVariable(std::vector<std::pair<std::string, std::string>>& variables, const std::string& name,
                 std::string value);

// Units end with .service and the like.
bool IsUnit(std::string_view path);
// Or it begins as what `systemctl cat` prints does.
bool HoldsUnits(const UnitText& text);

// With what a service's name may consist of.
std::string ServiceNameOf(std::string_view text);

}  // namespace hs

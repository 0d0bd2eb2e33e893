// What a person reads while a rollout goes on, and after it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "api/logs/log_json.h"
#include "app/cli/context.h"

namespace hs {

// The lines of a rollout, one for each service, as bytes for standard error. Pure.
class RolloutLines {
 public:
  // On a terminal the lines are written over, and cut so that none wraps and all fit.
  std::string OnTerminal(const std::vector<std::string>& lines, std::size_t columns, std::size_t rows);
  // Elsewhere each state and each trouble of a service is written once.
  std::string InLog(const std::vector<std::string>& lines);

 private:
  std::vector<std::string> shown_;
  std::set<std::string> told_;
};

// The last lines of the last run that has ended, without control characters. `ends`: when runs ended, oldest first. Pure.
std::vector<std::string> LastRunOf(const std::vector<LogLine>& log, const std::vector<WallMs>& ends);

// These print to standard error. What cannot be asked changes no exit code.
void TellLastLines(CliContext& context, const std::string& replica);
void TellNextCommand(CliContext& context, const std::string& stack, const std::string& replica);
// `only`: services by either of their names; empty: all.
void TellUrls(CliContext& context, const std::string& stack, const std::vector<std::string>& only);

}  // namespace hs

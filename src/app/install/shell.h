// A shell on this box, or on another one over the system's ssh, that runs the actions of packaging/remote.
//
// ssh keeps the person's configuration, and checks host keys and asks for passwords as it always does. All actions for a box
// share one connection. The script, its variables and a password for sudo travel on standard input, never in a command line.
// Errors do not name the box.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/scratch_dir.h"
#include "base/result.h"
#include "core/install/answers.h"
#include "runtime/os/run.h"

namespace hs::install {

using Variables = std::map<std::string, std::string>;

class Shell {
 public:
  Shell() = default;  // on this box, as this user
  ~Shell();
  Shell(const Shell&) = delete;
  Shell& operator=(const Shell&) = delete;

  // Makes it a shell of root on `target`: by sudo where the user is another one. Asks at the terminal for sudo's password.
  // `options` of ssh override ours and those of its configuration.
  Result<void> Connect(const std::string& target, std::vector<std::string> options = {});

  // An error means that the action's end is unknown. The answer may hold the action's own "error".
  Result<Answer> Attempt(std::string_view action, const Variables& variables = {},
                         std::string_view package = {});
  // Attempt, with the action's own error as an error too.
  Result<Answer> Act(std::string_view action, const Variables& variables = {}, std::string_view package = {});
  Result<BoxFacts> Probe();

 private:
  Result<void> AskPassword();
  Result<ProgramEnd> RunCommand(const std::string& command, std::string input);
  std::vector<std::string> Ssh(std::vector<std::string> options) const;

  std::string target_;  // empty: this box
  std::vector<std::string> destination_;
  std::vector<std::string> options_;
  std::optional<ScratchDir> scratch_;  // for the socket of the connection
  std::string sudo_;                   // what stands before a command
  std::string password_line_;
};

}  // namespace hs::install

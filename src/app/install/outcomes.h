// What became of each box of a command, for people and as JSON.
#pragma once

#include <string>
#include <vector>

#include "app/cli/context.h"

namespace hs::install {

struct Outcome {
  std::string node;    // its name, where it is known
  std::string target;  // for ssh; empty: this box
  std::string result = "untouched";
  std::string error;  // with the result "failed"

  // box2 (root@192.0.2.2)
  std::string Subject() const;
  // Progress, on standard error.
  void Tell(const std::string& text) const;
  void Succeed(const CliContext& context, const char* word, const std::string& text);
  void Refuse(const std::string& cause);
};

// Prints the JSON where that is asked for. Throws CliError with `ending` where a box failed.
void Conclude(const CliContext& context, const std::vector<Outcome>& outcomes, const std::string& ending);

// For an action whose end is unknown.
std::string LostContact(const std::string& cause);

}  // namespace hs::install

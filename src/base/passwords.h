// Finds passwords, tokens and keys in variables, command lines and output, and hides them.
//
// It guesses by names and by the look of values, and prefers one too many to one too few. Pure functions.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace hs {

// Whether a variable, or an option of a program, holds a password, token or key.
bool LooksSecret(std::string_view name, std::string_view value);

// Known passwords. Each Hide function also hides what only looks like one.
class Passwords {
 public:
  // The value, each of its lines, and the passwords within it.
  void Add(std::string_view value);
  void AddVariable(std::string_view name, std::string_view value);
  void AddCommand(const std::vector<std::string>& command);

  // The number of words stays.
  void HideInCommand(std::vector<std::string>& command) const;
  // The text may be cut in the middle of a password.
  std::string HideInText(std::string_view text) const;
  // Only within the quotes (quote.h), which stay marked.
  std::string HideInQuotes(std::string_view sentence) const;

 private:
  std::set<std::string, std::less<>> values_;
};

}  // namespace hs

// Contexts: clusters that a person has saved under a name, each with its hosts and an API token.
//
// They are files in $XDG_CONFIG_HOME/homeostat/contexts, of mode 0600, each replaced as a whole:
//   NAME.context  the token, then a host on each line; only `context add` writes it
//   NAME.boxes    an address on each line, learned from the cluster; a cache, which any command may write
//   current       the name of the context in use
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/context.h"
#include "base/result.h"

namespace hs {

// Stands for the node on this box wherever a context is named.
inline constexpr std::string_view kLocalContext = "local";

struct SavedContext {
  std::string token;
  std::vector<std::string> hosts;
};

class SavedContexts {
 public:
  explicit SavedContexts(const Environment& environment);

  Result<std::vector<std::string>> Names() const;  // sorted
  bool Has(const std::string& name) const;
  // Refuses a file that other users may read or write.
  Result<SavedContext> Read(const std::string& name) const;
  Result<void> Write(const std::string& name, const SavedContext& context) const;
  Result<void> Remove(const std::string& name) const;

  Result<std::string> Current() const;  // empty: none
  Result<void> Use(const std::string& name) const;

  std::vector<std::string> Boxes(const std::string& name) const;
  // The one that answered goes first. A failure to write is no error.
  void Learn(const std::string& name, const Endpoint& answered,
             const std::vector<std::string>& members) const;

 private:
  Result<void> Replace(const std::string& file, const std::vector<std::string>& lines) const;
  std::filesystem::path folder_;  // empty: there is no home directory
};

Result<void> CheckContextName(const std::string& name);

// The first of: --addr, --data, --context, HOMEOSTAT_ADDR, HOMEOSTAT_CONTEXT, the current context. Empty: that is no context.
Result<std::string> ContextMeant(const CliOptions& options, const Environment& environment);

// A box of the context that answers now. Refreshes the context's list of boxes.
Result<HttpTarget> BoxOfContext(const SavedContexts& saved, const std::string& name, Duration connect_wait);

}  // namespace hs

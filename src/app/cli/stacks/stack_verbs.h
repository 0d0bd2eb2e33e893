// Verbs about deployed stacks, and what they share.
#pragma once

#include <cstdint>
#include <string>

#include "app/cli/context.h"

namespace CLI {
class App;
}

namespace hs {

void AddStopVerbs(CLI::App& app, CliContext& context);  // stop start
void AddHistoryVerb(CLI::App& app, CliContext& context);
void AddHoldVerb(CLI::App& app, CliContext& context);
void AddMaintenanceVerb(CLI::App& app, CliContext& context);
// Throws CliError if the asked node is older than 0.5.0. `command` is what the person typed.
void RequireNodeWithHolds(CliContext& context, const std::string& command);

// homeostat config --deployed. Sets exit code 1 where a plan of the file finds changes.
void ShowDeployedFile(CliContext& context, const std::string& stack);

// What a word of stop, start or restart means. A service goes before a stack of the same name; STACK/ is always the stack.
struct ServiceOrStack {
  std::string stack;
  std::string service;       // empty: all of the stack
  std::string Path() const;  // /v1/services/NAME or /v1/stacks/NAME
};
// Throws CliError where it means neither.
ServiceOrStack FindServiceOrStack(CliContext& context, const std::string& word);

// Nodes before 0.3.0 refuse queries that they do not know.
bool KnowsStackQueries(const std::string& version);
// Such a node records commits and entrypoints, and confines tokens.
bool IsAtLeastVersion05(const std::string& version);
// by=USER@HOST, for the history.
std::string ByQuery();
// `target`, with ByQuery where the node takes it.
std::string WithAuthor(CliContext& context, const std::string& target);

// 45s, 12m, 5h, 30d
std::string AgeText(std::int64_t age_ms);

}  // namespace hs

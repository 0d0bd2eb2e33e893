// Tells from what runs whether the newest revision of a stack has failed, is still rolling out, or needs another run.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/view.h"

namespace hs {

// The version of a service in the newest revision has failed. It is derived from what runs, so it holds until a deploy, a
// rollback or a stop, or until that version becomes healthy.
struct FailedRollout {
  const DesiredService* service = nullptr;  // points into the view
  std::string cause;
  std::string replica;          // whose logs show why; empty: none is known
  bool serving = false;         // an earlier version does
  bool worse = false;           // it runs, and answers worse than the version before
  bool rollback_helps = false;  // A rollback is advised. It never is after a rollback.
};
std::vector<FailedRollout> FailedRollouts(const NodeView& view);

// A service of the stack has no healthy replica of its version yet, or still has one of another version.
// `only`: as in ProgressScope.
bool IsRollingOut(const NodeView& view, std::string_view stack, const std::set<std::string>& only = {});

// Why the newest revision of the stack has not come to run; empty: it has, or it only lacks room. It begins with the name of a
// service, and those that the revision was made for come first.
std::string WhyNotRolledOut(const NodeView& view, std::string_view stack);

// Its wanted version failed and is not tried again soon, so a deploy runs it once more, as Compose does.
bool NeedsAnotherRun(const NodeView& view, const DesiredService& service);

}  // namespace hs

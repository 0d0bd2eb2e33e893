// Finds the automatic restores that a deploy of a service has to wait for, and why they fail.
#pragma once

#include <optional>
#include <string>

#include "core/node/view.h"

namespace hs {

struct PendingRestore {
  std::string failure;    // Names the service, the volume and the last error. Empty if nothing has failed.
  bool is_stuck = false;  // The restore does not continue without an operator.
};

// `written` is the stamp of the volume's document.
PendingRestore LastFailureOfRestore(const NodeView& view, const std::string& volume, const Stamp& written);

// Returns nothing if all volumes that the service mounts have their data, or if the service is stopped.
std::optional<PendingRestore> PendingRestoreOf(const NodeView& view, const DesiredService& service);

}  // namespace hs

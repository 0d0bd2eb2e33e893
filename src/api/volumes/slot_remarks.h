// Warns of numbered replicas that write the same files, and of a changed x-first-slot that leaves data behind.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/intent/revision_writer.h"
#include "core/node/view.h"

namespace hs {

// `before` and `after` list the services around a deploy of `stack`, with each slot as a service of its own.
std::vector<std::string> SlotRemarks(const std::vector<DesiredService>& before,
                                     const std::vector<DesiredService>& after, std::string_view stack);

// The same for the deploy that stores `writes`.
std::vector<std::string> SlotRemarks(const NodeView& view, const Writes& writes, std::string_view stack);

}  // namespace hs

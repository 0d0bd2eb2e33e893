// Which private range a box gives to its containers.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "runtime/network/wires.h"

namespace hs {

// The start of a free /16, by `seed` so that boxes differ. A block of private addresses (RFC 1918) in which
// the box itself has none is preferred: behind its router there may be more of those than its routes tell.
// With `within`, only that counts.
std::optional<std::uint32_t> ChooseRange(const std::vector<UsedSubnet>& used, std::uint64_t seed,
                                         const std::optional<Subnet>& within = {});

// The value of --container-range, such as 172.30.0.0/16.
Result<Subnet> ParseContainerRange(std::string_view text);

}  // namespace hs

// Reads DRBD 8.4's /proc/drbd, which costs no process and never waits for a device.
#pragma once

#include <string_view>

#include "core/mirror/contract.h"

namespace hs::mirror {

// The fields of a Device that DRBD knows. `up` is false where the text has no such minor.
Device ParseDrbdStatus(std::string_view text, int minor);
Device ReadDrbdStatus(int minor);

}  // namespace hs::mirror

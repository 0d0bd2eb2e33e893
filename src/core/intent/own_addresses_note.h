// The note (notes.h) that a stack has none of the addresses of version 0.2 (core/network/kept_addresses.h).
//
// It goes with its stack. Pure functions, defined in notes.cc.
#pragma once

#include <string_view>

#include "core/intent/notes.h"

namespace hs {

SecretDoc OwnAddressesNote(std::string_view stack);
bool HasOwnAddresses(const Documents& documents, std::string_view stack);

}  // namespace hs

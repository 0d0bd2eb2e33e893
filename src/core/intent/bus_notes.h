// The secrets of the bus, as notes (notes.h). They are sealed like other secrets, and no command lists them.
#pragma once

#include <string>
#include <string_view>

namespace hs {

// From which the passwords of servers and agents are derived.
inline constexpr const char* kBusSecret = ".bus-servers";

// From which the passwords of a stack's services are derived. It is removed with the stack, and it is part of the
// version of each service that uses the bus (versions.h). Defined in notes.cc.
std::string BusSecretOf(std::string_view stack);

}  // namespace hs

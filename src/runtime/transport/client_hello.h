// The name of the server that a TLS client asks for, read from its first message (RFC 8446, section 4.1.2; RFC 6066,
// section 3).
#pragma once

#include <string_view>

namespace hs {

// Empty: it names none, this is no such message, or it is not all there.
std::string_view ServerNameIn(std::string_view first_bytes);

}  // namespace hs

// The life of one stream: from the accepted socket, through the request, to its end.
//
// After the TLS handshake the calling box sends one line: the offer's name, and after a space the greeting if there is
// one. The other box connects to its server, and answers with the line "open" or "refused CAUSE". Frames follow (pump.h).
#pragma once

#include <functional>
#include <string>

#include "runtime/tunnel/settings.h"

namespace hs::tunnel {

inline constexpr Duration kOpenMax = 3s;

// Both block until the stream has ended. An error says why it was not opened, or why the tunnel ended it.
Result<void> ServeClient(const CurrentSettings& current, const TunnelReach& reach, Fd client);
// `proven` is called when the caller is known to be a member.
Result<void> ServeBox(const CurrentSettings& current, Fd connection, const std::function<void()>& proven);

}  // namespace hs::tunnel

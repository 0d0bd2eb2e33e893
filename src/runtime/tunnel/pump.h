// Carries the bytes of one stream in both directions, until it ends.
//
// Between boxes they travel in frames: one byte for the kind, three for the length (big-endian), then the data. The kinds
// are data, the end of a direction, and a sign of life, which each side sends every half second.
//
// 1. A side reads only when it has passed on what it read before, so a slow reader slows its writer.
// 2. A side that does not read does not count silence.
// 3. A stream ends in order only after both directions have ended. Every other end resets the local socket.
#pragma once

#include <functional>
#include <string>

#include "base/time.h"
#include "runtime/tunnel/secure_link.h"

namespace hs::tunnel {

inline constexpr Duration kLifeSignInterval = 500ms;

// Asked every kLifeSignInterval: how long the other box may be silent. An error ends the stream.
using Patience = std::function<Result<Duration>()>;

// Both block. An error says why the tunnel ended the stream; an end that either program caused is none.
// The process must ignore SIGPIPE.
Result<void> Pump(Fd local, SecureLink& link, const Patience& patience);
Result<void> PumpLocally(Fd client, Fd server, const Patience& patience);

}  // namespace hs::tunnel

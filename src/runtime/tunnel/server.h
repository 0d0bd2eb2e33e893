// homeostat-tunnel: follows the files in DATA/tunnel/, accepts streams, and gives each a thread.
//
// When the agent's folder of programs has another file of this program, that one takes over the lock and the listening
// sockets. This process then carries its open streams to their end, and goes on following the files for them.
#pragma once

#include <string>

#include "base/result.h"

namespace hs::tunnel {

// Returns when the world's file is gone, when nothing is left to carry, or at once if another process has the lock.
// Threads may still run then: the caller ends the process without destructors.
Result<void> Serve(const std::string& data_dir);

}  // namespace hs::tunnel

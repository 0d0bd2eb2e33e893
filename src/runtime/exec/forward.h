// One TCP connection to a port of a replica on this box, carried in the frames of api/exec/exec_frames.h.
//
// Each direction ends by itself: the frame e shuts the sending side down, and z tells that the replica has. x follows when
// both have ended. A caller that leaves before that resets the connection, so the replica cannot take a part for the whole.
//
// One thread: that of the io_context.
#pragma once

#include <memory>

#include "api/api.h"
#include "runtime/http/backend.h"
#include "runtime/process/process_host.h"

namespace hs {

// In a container's own network it tries the loopback address too. Returns where the caller's frames go.
std::shared_ptr<ByteSink> StartForward(boost::asio::io_context& io, const ExecCommand& command,
                                       const Result<ReplicaAccess>& replica, std::shared_ptr<ByteSink> out);

}  // namespace hs

// One program that a person runs in a replica: between its input and output and the frames of api/exec/exec_frames.h.
//
// With a terminal there is one stream both ways, and the kernel's terminal driver knows its size; without, input, output
// and errors are pipes. The program ends when the person leaves, and the frames end when it has ended and all that it
// wrote is told.
//
// One thread: that of the io_context.
#pragma once

#include <cstdint>
#include <memory>

#include "runtime/http/backend.h"
#include "runtime/os/spawn.h"

namespace boost::asio {
class io_context;
}

namespace hs {

struct TerminalSize {
  std::uint16_t rows = 24;
  std::uint16_t columns = 80;
};

// `request`: the program, whose input and output are set here, or why there is none. Returns where the person's frames
// go. What cannot be started is told in a frame.
std::shared_ptr<ByteSink> StartExec(boost::asio::io_context& io, Result<SpawnRequest> request,
                                    std::optional<TerminalSize> terminal, std::shared_ptr<ByteSink> out);

}  // namespace hs

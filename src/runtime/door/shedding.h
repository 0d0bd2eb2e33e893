// The rules and commands by which a door refuses work for lack of CPU or memory. Pure text.
//
// The agent decides (core/door/handshake_window.h, core/door/door_memory.h), and writes its orders into stick tables.
// Their entries expire after 2 s, so a door without an agent refuses nothing. No rule takes a sticky counter.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/door/handshake_window.h"
#include "runtime/door/config.h"

namespace hs {

// Lines of the global section, and whole sections.
std::string RenderSheddingGlobal();
std::string RenderSheddingTables();

// Of the HTTPS frontend, before its rules of sessions and requests.
std::string RenderHandshakeWindow(const DoorConfig& config);

// Of frontends: what they do while the door is short of memory.
std::string RenderConnectionShedding();
std::string RenderRequestShedding();
std::string RenderInboundShedding(const DoorConfig& config);

struct DoorPressure {
  // Its `queued` is left 0. Absent if the worker runs the configuration of an older release.
  std::optional<HandshakeSample> handshakes;
  std::uint64_t used_bytes = 0;  // see DoorMemory
};

// Lines for the master's socket.
std::string DoorPressureQuestion();
std::string WindowOrders(const std::optional<WindowLimits>& limits);
std::string MemoryOrder(bool is_short);

// Returns nothing if the text is no answer of a worker.
std::optional<DoorPressure> ParseDoorPressure(std::string_view answer);

}  // namespace hs

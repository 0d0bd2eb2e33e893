// Raises the size of the kernel's table of tracked connections in proportion to the machine's memory.
//
// A closed connection keeps its entry for 2 minutes, and a full table drops new connections. The kernel gives a machine
// of 1 GB about 8,000 entries, which 64 connections a second fill.
#pragma once

#include <cstdint>
#include <string>

namespace hs {

// Never lowers a setting. Does nothing where the settings are read-only, as in a container.
// Returns false while the kernel tracks no connections: its module is loaded with the first rule that needs it.
bool RaiseConntrackLimit(std::uint64_t memory_bytes, const std::string& settings = "/proc/sys/net/netfilter");

}  // namespace hs

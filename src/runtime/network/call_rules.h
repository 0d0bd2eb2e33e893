// The nftables table that carries calls to service names without the proxy. docs/internals/KERNEL-PATH.md
// describes it.
//
// It translates only connections that the main table (rules.h) has permitted and marked. So it is inactive
// beside the main table of a release that does not know it.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "runtime/network/rules.h"

namespace hs {

// The packet mark of a call, and the upper byte of its conntrack mark. The flags below form the lower byte.
inline constexpr std::uint32_t kCallMark = 0x68000000, kCallMarkMask = 0xffffff00;
inline constexpr std::uint32_t kCallFromHere = 1;  // The caller runs on this box.
inline constexpr std::uint32_t kCallToHere = 2;    // The replica runs on this box.
inline constexpr std::uint32_t kCallPending = 4;  // The replica has sent no data, and neither end has closed.
inline constexpr std::uint32_t kCallAsked = 8;    // The caller has sent data.
inline constexpr std::uint32_t kCallClosed = 16;  // The replica has closed it, or either end has reset it.
// Tells the replica's box that a packet belongs to a call by name. RFC 2474 leaves this value to local use.
inline constexpr std::uint8_t kCallDscp = 7;
// The conntrack timeout of an idle connection: 20 days. The kernel's limit can be as low as 24 days.
inline constexpr std::uint32_t kCallIdleSeconds = 20 * 86400;
// The IP and TCP headers of a segment with timestamps, which Linux uses by default.
inline constexpr std::uint64_t kCallHeaderBytes = 52;

struct CallRules {
  std::set<Reach> pairs;                   // callers, each with a virtual address
  std::map<IpAddress, IpAddress> targets;  // the replica behind each of those virtual addresses
  friend bool operator==(const CallRules&, const CallRules&) = default;
};

inline std::string CallTableOf(const Rules& rules) { return rules.table + "_calls"; }

// Returns input for `nft -f` that replaces the table with one without pairs. Open connections stay.
std::string RenderCallTable(const Rules& rules);
// Changes the pairs and targets in one transaction. Returns false if the kernel does not have `before`.
bool ChangeCallElements(OwnTable& table, const CallRules& before, const CallRules& after);

struct SetCounter {
  std::uint64_t packets = 0;
  std::uint64_t bytes = 0;
};
// The key has two addresses and, in some sets, a port. All are in host byte order.
using SetCounters = std::map<std::array<std::uint32_t, 3>, SetCounter>;
Result<SetCounters> ReadSetCounters(const std::string& table, const std::string& set);

}  // namespace hs

// Members: who is in the cluster, what each says of itself, and how others see it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/id_table.h"
#include "base/ids.h"
#include "base/shared_value.h"
#include "base/time.h"

namespace hs {

// Where a node is in its life. Names as people see them are in ToString().
enum class MemberState : std::uint8_t {
  kAlive = 0,
  kSuspect = 1,      // did not answer; others are asked, and it may refute
  kAgentDown = 2,    // two witnesses were refused: the agent is gone, its work may live
  kUnreachable = 3,  // silent until suspicion ran out: box dead or cut off, nobody can tell
  kDead = 4,         // agent down and its work refused as well, or silent for `dead_after`
  kLeft = 5,         // said goodbye
};

// Alive or suspect: still counted as a working member.
inline bool IsPresent(MemberState state) {
  return state == MemberState::kAlive || state == MemberState::kSuspect;
}

// Orders what a node says of itself. A restart draws a higher boot counter, so its first word beats all said
// of the former life; within one life the node raises `counter` to refute or to publish new metadata.
struct Incarnation {
  std::uint32_t boot = 0;
  std::uint32_t counter = 0;
  friend auto operator<=>(const Incarnation&, const Incarnation&) = default;
};

struct Capacity {
  std::uint32_t cpu_millicores = 0;
  std::uint64_t memory_bytes = 0;
  friend bool operator==(const Capacity&, const Capacity&) = default;
};

using RegionId = std::uint32_t;  // core/regions/trie.h; 0: the root, while it is the only one
using Term = std::uint64_t;      // raised by each new controller of a region

// What a node can be to the others (core/leadership/roles.h says when it is).
enum class Role : std::uint8_t { kWorker = 0, kDoor = 1, kMonitor = 2, kStandby = 3, kController = 4 };

// Why a node cannot keep what it is told: the disk of its data directory.
enum class DiskFault : std::uint8_t {
  kNone = 0,
  kFull = 1,
  kReadOnly = 2,
  kFailing = 3,
  kHung = 4,        // it completes no write (core/health/disk_stall.h)
  kRecovering = 5,  // it hung, and has not answered for long enough since
};

// Roles a node plays now, as it says of itself.
struct RoleClaim {
  bool controller = false;
  bool standby = false;
  bool monitor = false;
  bool door = false;
  bool worker = false;
  bool strained = false;              // no role, but why it holds none: its box or its agent cannot keep up
  DiskFault disk = DiskFault::kNone;  // the same; and it gets no new work while another node can have it
  Term term = 0;                      // of the controller claim; 0 without one
  friend bool operator==(const RoleClaim&, const RoleClaim&) = default;
};

using Labels = std::map<std::string, std::string>;

// What a member says of itself; spread whole with each of its incarnations.
struct MemberMeta {
  std::string name;
  Endpoint address;  // UDP and TCP between nodes, and the API
  Endpoint door;     // where people's HTTP requests enter; port 0 without a door
  std::uint16_t inbound_http =
      0;  // ports of the inbound listener on address.ip: other nodes' doors enter here
  std::uint16_t inbound_tcp = 0;
  std::uint16_t inbound_names = 0;  // the same for connections between services, on any port
  Labels labels;
  Capacity capacity;
  RegionId region = 0;
  RoleClaim roles;
  std::string version;
  // It reaches others, and nobody reaches it at `address` (NAT, a firewall).
  bool dials_out = false;
  // Then: members to which it keeps lines, over which it can be reached; sorted, at most kLineRelaysMax.
  std::vector<NodeId> relays;
  friend bool operator==(const MemberMeta&, const MemberMeta&) = default;
};

inline constexpr std::size_t kLineRelaysMax = 3;

struct Member {
  NodeId id;
  BootId boot_id;
  Incarnation incarnation;
  MemberState state = MemberState::kAlive;
  bool seen_this_run = false;  // of the observer, not spread: answered or was vouched for since its own start
  SharedValue<MemberMeta> meta;
  // Of the observer too:
  Time state_since;
  Time alive_since;          // start of the present unbroken presence
  Time quarantined_until{};  // flapped: gets no new work and no role until then
};

using MemberTable = IdTable<Member>;

// Its last word was that its disk hangs, and it may still run. The disk can block its agent, which is then unreachable.
inline bool HasHungDisk(const Member& member) {
  return member.meta->roles.disk == DiskFault::kHung &&
         (IsPresent(member.state) || member.state == MemberState::kUnreachable);
}

// As people call it.
std::string BoxName(const Member& member);
// The same of a member that may be unknown: then the start of its id.
std::string NameOf(const MemberTable& members, NodeId id);
// Zero for one that is unknown.
Endpoint AddressOf(const MemberTable& members, NodeId id);

const char* ToString(MemberState state);
const char* ToString(Role role);
const char* ToString(DiskFault fault);  // well, full, read-only, failing, hung, recovering

}  // namespace hs

// Reads and changes the members of a running etcd, through its gateway. Each request blocks for up to 3 s.
//
// A member listens on two unix sockets in DATA/etcd/, named after its number. On every other box the tunnel listens under the
// same names. So one URL is right on all boxes, and tells whose member it is.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/engines/life_cycle.h"

namespace hs {

std::string EtcdPeerSocket(const EngineMember& member);
std::string EtcdClientSocket(const EngineMember& member);
// Those of the voters, the one on `self` first.
std::vector<std::string> EtcdClientSockets(const MemberList& member_list, NodeId self);

struct EtcdList {
  EngineListing listing;
  std::string socket;                        // of the member that answered
  std::map<std::uint32_t, std::string> ids;  // etcd's own, by the number of the member
};

// A linearizable read, so it fails without a majority. Fails too when the members are those of another generation.
Result<EngineListing::Gate> ReadEtcdGate(const std::string& folder, const std::string& socket,
                                         std::uint64_t generation);
// Returns whether the member answers a request that needs no majority.
bool IsEtcdAlive(const std::string& folder, const std::string& socket);
Result<EtcdList> ListEtcd(const std::string& folder, const MemberList& member_list, NodeId self);
Result<void> ChangeEtcd(const std::string& folder, const EtcdList& list, const EngineChange& change);

}  // namespace hs

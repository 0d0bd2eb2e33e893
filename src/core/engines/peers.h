// Members of a database's cluster, and the addresses that they keep.
//
// Intuition: three etcd become healthy together, so each has to reach the others before that. And members of Redis Cluster
// tell each other "I am at 10.62.7.9", and write it down: that address has to mean the same container on every box.
//
// Invariants:
//  1. Services of a stack that run the same image are peers on the networks that they have in common. Tags do not count:
//     while a new version is rolled out, they differ. In the door's table peers share a further network, on which the
//     address that a service keeps is its name.
//  2. A service keeps an address if it has one replica, and two never run at once, and so has one of its peers.
//  3. The address follows from the service's name, so all boxes come to the same one. Where two names lead to one address,
//     the second takes the next free one.
//  4. These addresses are from 10.62.0.0/15, since programs such as Consul take only a private address for their own. Boxes
//     take their own ranges from 10.64.0.0 on. The upper half is for services that reach nothing outside.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/model/document.h"
#include "core/model/door.h"
#include "core/model/members.h"

namespace hs {

inline constexpr std::uint32_t kKeptFirst = 10U << 24 | 62U << 16;
inline constexpr int kKeptBits = 15;

inline bool IsKeptAddress(std::uint32_t number) { return (number ^ kKeptFirst) >> (32 - kKeptBits) == 0; }

// Adds the networks of peers. `services` are those of `wanted`, in the same order.
void ConnectPeers(const std::vector<DesiredService>& wanted, std::vector<DoorService>& services);

// Whether ConnectPeers added it.
bool IsOfPeers(const NetworkUse& use);
bool ArePeers(const DoorService& a, const DoorService& b);
// None: each box has an address of its own for it.
IpAddress KeptBy(const DoorService& service);
std::uint32_t KeptNumberOf(const DoorService& service);  // in host byte order; 0: none

// Before a deploy: lets the old replica of a member stop first, also where it has no volume, so that it keeps an address.
// Sentinels and NATS are the usual cases. Three services of one image are members if the image has a path for data, or if
// the command of one leads to another with a protocol other than HTTP. `keeping`: services whose image has such a path.
// What the file says about the order holds, and so does a route. Without a health check a member has 10 s to join the others
// before the next one is replaced, and 30 s if it has no volume.
void StopMembersFirst(std::vector<ServiceSpec>& services, const std::set<std::string>& keeping);

// Has not been healthy since its start, and no other replica serves: it gets no requests, and its peers reach it by name.
inline bool IsStarting(const DoorServer& server) { return server.weight == 0; }

}  // namespace hs

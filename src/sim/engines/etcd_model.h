// etcd in the simulator: what Raft promises, without its messages.
//
// Each generation has one state. A box reads and changes it while it reaches a majority of the voters, directly or by a detour.
// A member runs while its box has power and its data.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/engines/life_cycle_member.h"
#include "core/fence/fence.h"
#include "sim/world.h"

namespace hs::sim {

class EtcdModel {
 public:
  explicit EtcdModel(const World& world) : world_(world), disks_(world.size()), files_(world.size()) {}

  // Does the duty of the box, as runtime/engines/etcd_driver.h does.
  EngineStatus Follow(HostIndex host, const EngineFacts& facts);
  std::optional<EngineListing> List(HostIndex from, std::uint64_t generation) const;
  void Change(HostIndex from, const EngineChange& change);
  // The generation that clients on the box call; 0: none. It is a file, and needs no agent.
  std::uint64_t Known(HostIndex host) const;
  // The generation answers a client on this box.
  bool Answers(HostIndex from, std::uint64_t generation) const;
  // It is open, and a majority of its members reach each other.
  bool Decides(std::uint64_t generation) const;
  // A client's call for the fence's key. Nothing: no answer.
  std::optional<FenceKey> Call(HostIndex from, std::uint64_t generation, const FenceLease::Ask& ask);

  HeldMember Held(HostIndex host) const;
  void LoseData(HostIndex host) { disks_[host] = {}; }
  // Generations that are open and have the data of a majority on some disks: each could decide if its boxes met.
  std::size_t Deciders() const;

 private:
  struct MemberDisk {
    NodeId box;  // a box with a new disk has another id
    HeldMember held;
  };
  struct MembersFile {
    NodeId box;
    std::uint64_t generation = 0;
  };
  struct Generation {
    EngineListing listing;
    FenceKey key;
  };

  void KeepMembersFile(HostIndex host, const EngineFacts& facts);
  std::vector<bool> Reached(HostIndex from) const;
  bool HasMajority(const EngineListing& listing, const std::vector<bool>& among) const;
  bool Holds(HostIndex host, const EngineListing& listing, const EngineMember& member) const;

  const World& world_;
  std::vector<MemberDisk> disks_;
  std::vector<MembersFile> files_;
  std::map<std::uint64_t, Generation> generations_;
};

}  // namespace hs::sim

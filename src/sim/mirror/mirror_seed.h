// One seed of the mirror's simulation: random faults for a minute, then none. Afterwards two equal copies must serve.
//
// A person is asked only where data may really be lost: after a disk failed, was emptied or was restored from a snapshot.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace hs::sim {

struct MirrorSeedResult {
  std::vector<std::string> violations;
  std::map<std::string, std::uint64_t> counts;  // faults and decisions by name, and acknowledged writes
  std::string trace;
};

MirrorSeedResult RunMirrorSeed(std::uint64_t seed, bool traced = false);

}  // namespace hs::sim

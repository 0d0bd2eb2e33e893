// Judges mirrored volumes by what their services wrote and read. It knows nothing of the protocol.
//
//  1. A service never finds a row older than one that was acknowledged as synced.
//  2. A box never acknowledges a write while another one could too.
//  3. A copy that alone has acknowledged writes is never overwritten or removed.
//  4. Rules 1 and 2 begin anew with each lineage, and a lineage begins only after a person has said so.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace hs::sim {

// The content of a volume: in each slot the number of its last write. Numbers rise.
using Slots = std::array<std::uint32_t, 4>;

class MirrorChecker {
 public:
  std::uint32_t NextNumber() { return ++number_; }
  void PersonForced() { forced_ = true; }
  void Read(const std::string& where, const std::string& volume, std::uint64_t lineage, const Slots& found);
  void Acknowledged(const std::string& volume, std::uint64_t lineage, std::size_t slot, std::uint32_t number);
  void Violated(std::string what);

  const std::vector<std::string>& violations() const { return violations_; }
  std::uint64_t acknowledged() const { return acknowledged_count_; }

 private:
  std::map<std::pair<std::string, std::uint64_t>, Slots> acknowledged_;  // by volume and lineage
  std::vector<std::string> violations_;
  std::uint64_t acknowledged_count_ = 0;
  std::uint32_t number_ = 0;
  bool forced_ = false;
};

}  // namespace hs::sim

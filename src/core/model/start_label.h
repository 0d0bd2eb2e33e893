// How two agents with one node id tell each other whose disk is the newer one: by a label (core/worker/disk_claim.h).
#pragma once

#include <charconv>
#include <compare>
#include <cstdint>
#include <string>
#include <tuple>

#include "core/model/member.h"

namespace hs {

inline constexpr const char* kStartLabel = "homeostat.start";

struct StartRank {
  std::uint64_t serial = 0;  // of the last start note that this disk wrote; 0: none
  bool moved = false;        // the agent has another address than that note names
  bool claimed = false;      // this start has written a note
  friend bool operator==(const StartRank&, const StartRank&) = default;
};

inline Labels WithStartRank(Labels labels, const StartRank& rank) {
  labels.erase(kStartLabel);
  if (rank.serial != 0)
    labels[kStartLabel] = std::to_string(rank.serial) + (rank.claimed ? "c" : rank.moved ? "m" : "");
  return labels;
}

inline StartRank StartRankOf(const MemberMeta& meta) {
  StartRank rank;
  const auto label = meta.labels.find(kStartLabel);
  if (label == meta.labels.end()) return rank;
  const std::string& text = label->second;
  std::from_chars(text.data(), text.data() + text.size(), rank.serial);
  rank.moved = text.ends_with('m');
  rank.claimed = text.ends_with('c');
  return rank;
}

// Greater: `a` keeps the id. Equal: the disks do not decide, as when both were accepted on two sides of a cut.
inline std::strong_ordering CompareStarts(const MemberMeta& a, const MemberMeta& b) {
  const StartRank of_a = StartRankOf(a), of_b = StartRankOf(b);
  if (of_a.claimed && of_b.claimed) return std::strong_ordering::equal;
  return std::tuple(of_a.serial, !of_a.moved) <=> std::tuple(of_b.serial, !of_b.moved);
}

}  // namespace hs

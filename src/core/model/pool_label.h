// How a box is known as a pool's (core/model/pool.h): by labels in its own settings, which its first message already has.
#pragma once

#include "core/model/member.h"

namespace hs {

inline constexpr const char* kPoolLabel = "homeostat.pool";           // the pool's name
inline constexpr const char* kPoolDataLabel = "homeostat.pool-data";  // PoolSpec::keeps_data

inline bool IsPoolBox(const MemberMeta& meta) { return meta.labels.contains(kPoolLabel); }
// It gets no volume, side of a mirror, member of an engine or copy of an object.
inline bool KeepsNoData(const MemberMeta& meta) {
  return IsPoolBox(meta) && !meta.labels.contains(kPoolDataLabel);
}

}  // namespace hs

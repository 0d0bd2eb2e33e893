// How a box tells the others that it can keep a copy of a mirrored volume: by a label in its metadata.
#pragma once

#include "core/model/member.h"

namespace hs {

inline constexpr const char* kMirrorLabel = "homeostat.mirror";
inline constexpr const char* kMirrorLabelValue = "yes";

inline bool CanMirror(const MemberMeta& meta) { return meta.labels.contains(kMirrorLabel); }

}  // namespace hs

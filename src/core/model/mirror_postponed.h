// A change between plain and mirrored that lacks room is postponed, and the services run on with what they have.
//
// The mirror side reports that in `why_code`. It resumes the change only after its agent has seen the code cleared.
#pragma once

#include "core/model/mirror.h"

namespace hs {

// Services may use the plain folders of the volumes that are not in the file system.
inline bool StaysPlain(const MirrorStatus& status) { return status.why_code == ReasonCode::kStaysPlain; }
// Services may use the file system, although the order ends the mirror.
inline bool StaysMirrored(const MirrorStatus& status) {
  return status.why_code == ReasonCode::kStaysMirrored;
}

}  // namespace hs

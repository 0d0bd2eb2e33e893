// A change between plain and mirrored that lacks room is postponed, and the services run on with what they have.
//
// The copy says so with the first words of its `why`. It goes on only after its agent has heard that it no longer says them.
#pragma once

#include <string_view>

#include "core/model/mirror.h"

namespace hs {

inline constexpr std::string_view kStaysPlain = "the data stays in its plain folder for now: ";
inline constexpr std::string_view kStaysMirrored = "the data stays in the mirror for now: ";

// Services may use the plain folders of the volumes that are not in the file system.
inline bool StaysPlain(const MirrorStatus& status) { return status.why.starts_with(kStaysPlain); }
// Services may use the file system, although the order ends the mirror.
inline bool StaysMirrored(const MirrorStatus& status) { return status.why.starts_with(kStaysMirrored); }

}  // namespace hs

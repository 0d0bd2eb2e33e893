// The order that lists the off-site backups of a volume and of its namesakes (core/backup/unused_backups.h).
#pragma once

namespace hs {

// The `pack` of such a kCopies. It is also its word in a request, which a box of version 0.5 refuses.
inline constexpr const char* kNamesakesPack = "namesakes";

}  // namespace hs

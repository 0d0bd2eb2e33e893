// How a draft beside a volume is made, and becomes the volume. All of it blocks on the disk.
#pragma once

#include <filesystem>

#include "base/result.h"

namespace hs {

// Also true when the folder cannot be read.
bool HasContent(const std::filesystem::path& volume);

// Fails for a mount point or a link: the new content would not be on that disk.
Result<void> CheckExchangeable(const std::filesystem::path& volume);

// With the owner and the mode of `replaced`, if that is there: an archive need not say them.
Result<void> MakeDraft(const std::filesystem::path& draft, const std::filesystem::path& replaced);

// Both change places in one step where the file system can do that. `draft` is then what was there, if anything.
Result<void> Exchange(const std::filesystem::path& draft, const std::filesystem::path& volume);

// As Exchange, and what was there is then the new folder `kept`. On another file system, as beside a mirror, that is a
// copy, which is made as `spare`. Whenever this is cut off, the old content is in `volume` or in `kept`.
Result<void> ExchangeAndKeep(const std::filesystem::path& draft, const std::filesystem::path& volume,
                             const std::filesystem::path& kept, const std::filesystem::path& spare);

}  // namespace hs

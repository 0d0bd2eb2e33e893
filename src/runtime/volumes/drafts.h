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
// With a `part` from NarrowDraft, only that file or folder is exchanged, and `kept` has it at the same path.
Result<void> ExchangeAndKeep(const std::filesystem::path& draft, const std::filesystem::path& volume,
                             const std::filesystem::path& kept, const std::filesystem::path& spare,
                             const std::filesystem::path& part = {});

// Returns whether the disk of the folder `volumes` has the space to keep `content`.
bool CanKeep(const std::filesystem::path& content, const std::filesystem::path& volumes);

// Prepares a restore of the relative path `path`: deletes all else from `draft`. Returns the part to exchange,
// which is `path`, or the topmost folder above it that `volume` lacks. Follows no symbolic link in either tree.
// Nothing else may write to the trees until the exchange is done.
Result<std::filesystem::path> NarrowDraft(const std::filesystem::path& draft,
                                          const std::filesystem::path& volume,
                                          const std::filesystem::path& path);

// Returns `folder` itself if `part` is empty.
std::filesystem::path PartOf(const std::filesystem::path& folder, const std::filesystem::path& part);

}  // namespace hs

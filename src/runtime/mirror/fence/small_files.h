// Reading and replacing small files, and errors from errno.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace hs::mirror {

// "WHAT: the text of errno".
std::unexpected<Error> SystemFault(const std::string& what);

// Nothing: it cannot be read.
std::optional<std::string> ReadSmallFile(const std::string& path);

enum class Synced : bool { kNo, kYes };
// Readers see the old text or the new one.
Result<void> ReplaceSmallFile(const std::string& path, std::string_view text, Synced synced);

// For a file of the kernel.
Result<void> WriteInPlace(const std::string& path, std::string_view text);

Result<void> SyncFolder(const std::string& path);

}  // namespace hs::mirror

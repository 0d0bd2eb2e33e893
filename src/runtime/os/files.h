// Reading, writing and replacing whole files. All of it blocks on the disk.
//
// After a failure errno holds its cause, so a caller can tell a missing file (ENOENT) from one that cannot be read.
#pragma once

#include <sys/types.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs {

// "WHAT: the text of `code`", with kRetryLater.
std::unexpected<Error> SystemError(const std::string& what, int code = errno);

// From the descriptor's position to its end. More than `bytes_max` is the error EFBIG. `name` is for the error.
Result<std::string> ReadAll(int fd, const std::string& name, std::size_t bytes_max = SIZE_MAX);
Result<std::string> ReadFile(const std::string& path, std::size_t bytes_max = SIZE_MAX);

// For a descriptor that blocks. Safe in a signal handler.
bool WriteAll(int fd, std::string_view bytes);
// Writes at the start of a file that exists, such as one of the kernel.
Result<void> WriteInPlace(const std::string& path, std::string_view bytes);

enum class Synced : bool { kNo, kYes };  // kYes: the bytes and the name are on disk when the call returns
// Readers see the old bytes or the new ones. The draft is PATH.new, so a path must have one writer at a time.
Result<void> ReplaceFile(const std::string& path, std::string_view bytes, mode_t mode = 0600,
                         Synced synced = Synced::kNo);
// ReplaceFile, unless the file has these bytes.
Result<void> UpdateFile(const std::string& path, std::string_view bytes, mode_t mode = 0600,
                        Synced synced = Synced::kNo);

// Makes the names in a folder survive a loss of power.
Result<void> SyncFolder(const std::string& folder);

// An error only shortens the list, so it does not prove that an entry is absent.
std::vector<std::filesystem::path> PathsIn(const std::filesystem::path& folder);

}  // namespace hs

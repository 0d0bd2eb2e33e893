// The ext4 file system of a mirror. All but IsMounted can hang for as long as DRBD holds writes, and cannot be killed then.
// So they run in processes of their own (tasks.h): a thread that hangs would keep the program's lock and socket.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/mirror/fence/resources.h"
#include "runtime/mirror/tools.h"

namespace hs::mirror {

// What is known only while it is mounted, and the result of a task.
struct FilesLook {
  std::uint64_t bytes = 0;
  bool broken = false;
  std::uint64_t used_bytes = 0;
  std::vector<std::string> volumes;
  friend bool operator==(const FilesLook&, const FilesLook&) = default;
};
// One line.
std::string TextOf(const FilesLook& look);
std::optional<FilesLook> ParseFilesLook(const std::string& line);

// In this process's mount namespace.
bool IsMounted(int minor);

FilesLook LookAtFiles(const Place& place);
// Calls syncfs four times a second, and prints each new FilesLook. Returns when standard output is closed.
void SyncForEver(const Place& place);

Result<void> Format(const Tools& tools, const Place& place, int minor);
Result<void> Mount(const Tools& tools, const Place& place, int minor);
Result<void> Unmount(const Place& place, int minor);
Result<void> GrowFiles(const Place& place, std::uint64_t bytes);
// Every later sync fails, also one that waits for the journal.
Result<void> ShutFilesDown(const Place& place);

}  // namespace hs::mirror

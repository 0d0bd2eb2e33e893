// Carries out the tasks of core/mirror/contract.h. Every call blocks.
//
// What uses the file system runs in a child: `homeostat-mirror files PROGRAMS DIR ID WORK BYTES [force=yes] VOLUME...`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/mirror/contract.h"
#include "runtime/mirror/file_system.h"

namespace hs::mirror {

struct TaskResult {
  std::string error;
  std::string text;
  std::uint64_t bytes = 0;         // of a task that uses no files
  std::optional<FilesLook> files;  // after a task that uses files and has succeeded
};
TaskResult CarryOut(const Tools& tools, const Place& place, const Task& task);

// The command of a child. `work` is the name of a Work, "sync" or "shut-down".
std::vector<std::string> FilesCommand(const Tools& tools, const Place& place, const std::string& work,
                                      const Task& task = {});
// That child, with the words after "files". Returns its exit code.
int RunFilesCommand(const std::vector<std::string>& words);

// Unmounts the copy and takes DRBD down. Where that hangs or is refused, it kills the users and fails their writes.
Result<void> TakeDown(const Tools& tools, const Place& place);

}  // namespace hs::mirror

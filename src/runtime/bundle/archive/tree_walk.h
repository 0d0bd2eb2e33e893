// Reads a tree on disk as entries. A path may be of any length, so the walk changes the working directory as it goes.
#pragma once

#include <sys/stat.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "runtime/bundle/archive/file_entry.h"
#include "runtime/os/fd.h"

namespace hs::bundle {

// Goes back to the present working directory at its end.
class WorkingDirectory {
 public:
  WorkingDirectory() = default;
  ~WorkingDirectory() { (void)Enter(); }
  bool Enter() const { return fchdir(folder_.get()) == 0; }

 private:
  Fd folder_{open(".", O_PATH | O_DIRECTORY | O_CLOEXEC)};
};

struct WalkedFile {
  std::string path;  // from the working directory of the moment
  std::string name;  // in the tree
  struct stat info {};
};
using TakeFile = std::function<Result<void>(const WalkedFile&)>;

// Calls `take` for `path` and all below it but sockets: sorted, a directory before what is in it.
Result<void> WalkTree(const std::string& path, const std::string& name, const TakeFile& take);
// Each path under its last name; "a/." and "." under ".".
Result<void> WalkAll(const std::vector<std::string>& paths, const TakeFile& take);

Result<std::vector<std::string>> NamesIn(int folder, const std::string& name);
// All that this process may see, but the label of SELinux, which is the box's own.
Result<std::map<std::string, std::string>> ReadAttributes(const WalkedFile& file);
Result<std::string> ReadLink(const WalkedFile& file);

// Turns the files of one walk into entries. A further name of a file becomes a hard link.
class EntryReader {
 public:
  using Take = std::function<Result<void>(const FileEntry&, const Content&)>;
  Result<void> Read(const WalkedFile& file, const Take& take);

 private:
  std::map<std::pair<dev_t, ino_t>, std::string> first_names_;
};

}  // namespace hs::bundle

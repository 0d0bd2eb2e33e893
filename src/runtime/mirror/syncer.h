// The child that syncs a mounted file system four times a second, and reports how full it is. No call here waits for it.
#pragma once

#include <optional>
#include <string>

#include "runtime/mirror/file_system.h"

namespace hs::mirror {

class Syncer {
 public:
  // Where the child cannot be started, it counts as ended.
  Syncer(const Tools& tools, const Place& place);
  ~Syncer();
  Syncer(const Syncer&) = delete;
  Syncer& operator=(const Syncer&) = delete;

  // Its newest report since the last call.
  std::optional<FilesLook> Take();
  bool ended() const { return !reports_; }

 private:
  pid_t child_ = 0;
  Fd reports_;
  std::string received_;
};

}  // namespace hs::mirror

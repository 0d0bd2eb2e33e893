// The two ends of `homeostat cp`. The same code runs beside the person and in a replica's view of the file system, so an image
// needs no tar.
//
// Invariant: what is received goes into a draft folder beside its target. It is put in place only after kArchiveEnd
// (api/exec/exec_frames.h) has followed the archive, and each file replaces the one before in one step.
#pragma once

#include <string>

#include "base/result.h"

namespace hs::bundle {

// From here on no path leads out of `root`, and relative ones count from `folder`. `user` is UID:GID:GROUP,GROUP.
// "-" leaves the root or the user as it is. A program that is not root's keeps its root: its replicas have no other.
Result<void> EnterReplica(const std::string& root, const std::string& user, const std::string& folder);

// Writes a tar archive to the standard output. A `path` that ends with a slash is followed too, if it is a symbolic link.
Result<void> SendPath(const std::string& path, bool follows_link);

struct TakeOrder {
  std::string path;
  std::string
      source;  // the name that the archive's one entry has at its source; ".": the contents of a folder
  bool keeps_owners = false;   // else all belongs to this program's user
  bool follows_links = false;  // that are there below `path`
  bool harmless = false;       // as in RestoreTree
};
// Reads the standard input to its end, and places the archive as `docker cp` does. SIGHUP and SIGTERM end it with an error.
Result<void> TakeArchive(const TakeOrder& order);

}  // namespace hs::bundle

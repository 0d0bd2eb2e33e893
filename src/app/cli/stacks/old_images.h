// The images and files that earlier revisions hold, for `image ls` and `image rm`.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "app/cli/context.h"

namespace hs {

struct OldImage {
  std::string name;    // as in the compose file; empty: the files that were deployed with the stack
  std::string digest;  // 12 digits
  std::set<std::string> layers;
  std::string stack;
  std::uint64_t revision = 0;
  std::string stays;  // why the revision cannot be deleted; empty: it can
};

// None where the node is too old to say.
std::vector<OldImage> FetchOldImages(CliContext& context);

// `word`: a name, or a digest as `image ls` shows it. Removes the pushed image, and the old revisions that hold it.
void RemoveImage(CliContext& context, const std::string& word);

}  // namespace hs

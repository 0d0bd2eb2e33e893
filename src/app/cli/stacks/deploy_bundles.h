// What lies beside a compose file and has to be on the boxes, packed as bundles.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "base/ids.h"
#include "wire/compose/compose.h"

namespace hs {

// Throws CliError with the place in the compose file. Sends nothing, so that a missing file changes nothing.
class BundlePacker {
 public:
  // `base`: where the paths in the compose file begin. `scratch`: an empty directory of the caller's.
  BundlePacker(std::filesystem::path base, std::filesystem::path scratch)
      : base_(std::move(base)), scratch_(std::move(scratch)) {}

  // Fills in the digests of processes' bundles, of mounted files, and of what volumes receive.
  void PackAll(ComposeFile& compose);

  const std::map<Digest, std::filesystem::path>& packed() const { return packed_; }

 private:
  Digest PackContent(const ContentSource& content, const std::string& file);
  Mount PackVolumePreload(const PreloadSource& preload);
  Digest PackDirectory(const std::filesystem::path& directory, const std::string& place,
                       bool preload = false);
  std::filesystem::path NewDirectory();

  std::filesystem::path base_;
  std::filesystem::path scratch_;
  std::map<Digest, std::filesystem::path> packed_;
  std::map<std::pair<std::filesystem::path, bool>, Digest> done_;  // by directory, and whether as a preload
  int directories_ = 0;
};

}  // namespace hs

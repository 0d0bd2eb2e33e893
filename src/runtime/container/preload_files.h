// Reads and changes files below one folder, for the merge of a preload into a volume.
//
// No symbolic link is followed, in any part of a path: a service may have made it, and may still be running.
// All functions block on the disk.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "core/volumes/preload_merge.h"

namespace hs {

class PreloadFiles {
 public:
  explicit PreloadFiles(std::filesystem::path root) : root_(std::move(root)) {}

  // Nothing: the path is absent, or lies behind something that is no folder. A file for whose size `worth_reading` is
  // false gets a content that equals no other.
  Result<std::optional<PreloadEntry>> Read(
      const std::string& path, const std::function<bool(std::uint64_t bytes)>& worth_reading) const;
  // Only for a folder that no service has.
  Result<PreloadTree> ReadAll() const;

  // `seen`: what the decision took to be at the path. `from`: the unpacked preload. A file is replaced in one step.
  // False: the path has changed since, or is a folder with files of the service; it stays as it is.
  Result<bool> Apply(const PreloadStep& step, const PreloadEntry* seen,
                     const std::filesystem::path& from) const;

  Result<void> Sync() const;

 private:
  std::filesystem::path root_;
};

}  // namespace hs

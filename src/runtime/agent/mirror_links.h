// Links the folders of mirrored volumes into their mirrors. It writes only after a change or a failure.
#pragma once

#include "core/box/contract.h"
#include "runtime/container/volume_folder.h"
#include "runtime/mirror/agent/mirror_paths.h"

namespace hs {

class MirrorLinks {
 public:
  void Do(LinkMirrors& output, const std::filesystem::path& data_dir) {
    if (links_ == output.mirrors) return;
    std::map<std::string, std::string> mounts;
    for (const auto& [volume, id] : output.mirrors) mounts[volume] = MirrorMount(data_dir, id);
    const Result<void> linked = LinkMirroredVolumes(data_dir, mounts);
    links_ = linked ? std::optional(std::move(output.mirrors)) : std::nullopt;
    error_ = linked ? "" : linked.error().message;
  }
  const std::string& error() const { return error_; }  // of the last write; empty: none

 private:
  std::optional<std::map<std::string, std::string>> links_;  // as they are on the disk; none: not known
  std::string error_;
};

}  // namespace hs

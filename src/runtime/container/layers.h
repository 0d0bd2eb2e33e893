// Layers of images, unpacked once for all containers of this box, in DATA/layers.
//
// A layer is unpacked alone into NAME, the first 28 hex digits of its digest, and all images share it. .needs-NAME says
// what it assumes about lower layers (layer_task.h). In an image where that does not hold, it is applied on top of them.
// That folder's name comes from all digests up to the layer, and .stack-NAME lists them: it goes with any of them.
//
// Invariant: a folder has its name only when it is complete, and never changes. Until the disk has all of it, a sign hangs
// beside it (wet_sign.h). What an agent or a loss of power left half-done is removed by the next agent. The names are short
// because the kernel takes 4096 bytes for all layers of a container, of which there may be 127.
//
// Any thread may call; two that want the same layer wait for one another, others do not. It does not decide what may be
// removed. Every list of layers is that of an image, or its beginning: the lowest first.
#pragma once

#include <filesystem>
#include <functional>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "runtime/bundle/busy_names.h"
#include "runtime/bundle/layer_task.h"

namespace hs {

inline constexpr std::size_t kLayersMax = 127;

class LayerStore {
 public:
  using Unpack = std::function<Result<void>(const Digest&, const LayerTask&)>;

  LayerStore(std::filesystem::path directory, Unpack unpack);

  static std::string NameOf(const Digest& digest);
  const std::filesystem::path& directory() const { return directory_; }
  std::filesystem::path Path(const Digest& digest) const { return directory_ / NameOf(digest); }

  bool HasAll(const std::vector<Digest>& layers) const;
  Result<void> Ensure(const std::vector<Digest>& layers);
  // What overlayfs stacks after Ensure: at least one name, the topmost first.
  Result<std::vector<std::string>> FoldersOf(const std::vector<Digest>& layers) const;
  // Waits until the disk has all that was unpacked.
  void Settle();
  // Removes all others than those. Asked while nothing is unpacked.
  void KeepOnly(const std::function<std::vector<Digest>()>& wanted);
  // Nothing here uses it any more.
  void Remove(const Digest& digest);
  // The same in two steps. Release does not touch the disk. An Ensure of the layer between the two keeps it.
  void Release(const Digest& digest);
  void RemoveReleased(const Digest& digest);

 private:
  // These are about the last of `layers`. `below`: the folders of the others, the lowest first.
  Result<std::string> FolderOf(std::span<const Digest> layers, const std::vector<std::string>& below) const;
  Result<void> EnsureAlone(std::span<const Digest> layers, const std::vector<std::string>& below);
  Result<void> EnsureOnTop(std::span<const Digest> layers, const std::vector<std::string>& below);

  Result<void> MakeDraft(const std::string& name) const;
  Result<void> KeepDraft(const std::string& name) const;
  void RemoveDraft(const std::string& name) const;
  void RemoveFolder(const std::string& name);  // whose name is held

  std::filesystem::path directory_;
  Unpack unpack_;
  BusyNames unpacking_;  // names of folders
  std::mutex released_mutex_;
  std::set<Digest> released_;
};

}  // namespace hs

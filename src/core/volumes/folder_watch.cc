#include "core/volumes/folder_watch.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/check.h"
#include "core/volumes/paths.h"

namespace hs {
namespace {

constexpr Duration kEqualFolderPause = 500ms;  // shorter than a tick
// The count is not reset, so a lock file that comes and goes causes about two notes a minute.
constexpr Duration kChangedFolderPause = 2s;
constexpr Duration kChangedFolderPauseMax = 1min;

void AddWithParents(std::string path, std::set<std::string>& paths) {
  for (; !path.empty(); path = ParentPath(path)) paths.insert(path);
}

}  // namespace

std::optional<CompareFolder> FolderOf(const std::vector<const ServiceSpec*>& services,
                                      const std::string& volume) {
  CompareFolder folder{.volume = volume};
  for (const ServiceSpec* spec : services) {
    for (const Mount& mount : spec->mounts) {
      if (mount.kind != MountKind::kVolume || mount.source != volume) continue;
      if (!mount.content || (folder.preload && folder.preload != mount.content)) return std::nullopt;
      folder.preload = mount.content;
      folder.owners = folder.owners && spec->container.has_value();
      AddWithParents(mount.file, folder.mount_points);
      for (const Mount& inner : spec->mounts) {
        if (const auto below = PathWithin(mount.target, inner.target))
          AddWithParents(ChildPath(mount.file, *below), folder.mount_points);
      }
    }
  }
  return folder.preload ? std::optional(std::move(folder)) : std::nullopt;
}

bool IsAsPreloaded(const CompareFolder& folder, const std::string& path, const PreloadEntry* preloaded,
                   const PreloadEntry& found) {
  if (preloaded == nullptr) {
    const bool empty =
        found.kind == PreloadKind::kFolder || (found.kind == PreloadKind::kFile && found.bytes == 0);
    return empty && folder.mount_points.contains(path);
  }
  const bool same_owner =
      preloaded->rights.uid == found.rights.uid && preloaded->rights.gid == found.rights.gid;
  return HasSameContent(preloaded, &found) && preloaded->rights.mode == found.rights.mode &&
         (same_owner || !folder.owners);
}

std::optional<CompareFolder> FolderWatch::Next(Time now, const std::vector<CompareFolder>& folders) {
  std::map<std::string, Watched> before = std::exchange(watched_, {});
  for (const CompareFolder& folder : folders) {
    Watched& known = before[folder.volume];
    watched_.emplace(folder.volume, known.folder == folder ? std::move(known) : Watched{folder});
  }
  const auto first = std::ranges::min_element(watched_, {}, [](const auto& each) { return each.second.due; });
  if (comparing_ || first == watched_.end() || now < first->second.due) return std::nullopt;
  comparing_ = first->second.folder;
  return comparing_;
}

Digest FolderWatch::Compared(Time now, const FolderCompared& result) {
  HS_CHECK(comparing_.has_value());
  const CompareFolder folder = *std::exchange(comparing_, std::nullopt);
  const Digest equals = result.absent ? folder.preload : result.equals;
  if (const auto found = watched_.find(folder.volume); found != watched_.end()) {
    Watched& watched = found->second;
    watched.due =
        now + (equals ? kEqualFolderPause
                      : BackoffDelay(kChangedFolderPause, kChangedFolderPauseMax, watched.changes++));
  }
  return equals;
}

}  // namespace hs

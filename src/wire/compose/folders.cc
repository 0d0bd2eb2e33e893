#include "wire/compose/folders.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

#include "core/volumes/kept_volumes.h"
#include "core/volumes/paths.h"
#include "wire/compose/folder_volumes.h"

namespace hs::compose {
namespace {

std::string LastName(const std::string& path) { return path.substr(path.rfind('/') + 1); }

class Folders {
 public:
  explicit Folders(std::span<Draft> drafts) : drafts_(drafts) {}

  void Settle() {
    std::map<std::string, bool> written;
    std::set<std::string> mounted;
    for (const Draft& draft : drafts_) {
      for (const Folder& folder : draft.folders) {
        mounted.insert(folder.path);
        if (!draft.spec.mounts[folder.mount].read_only &&
            (folder.file ? folder.data : !IsCode(draft, folder)))
          written.emplace(folder.path, folder.file);
      }
    }
    if (!written.empty()) {
      auto chosen = ChooseFolderVolumes(drafts_.front().project.stack, written, mounted, Known());
      const Draft& first =
          *std::ranges::find_if(drafts_, [](const Draft& draft) { return !draft.folders.empty(); });
      if (!chosen) return first.reader.Problem(first.folders.front().spot, chosen.error().message);
      volumes_ = *std::move(chosen);
    }
    for (Draft& draft : drafts_) {
      for (const Folder& folder : draft.folders) Settle(draft, folder, written.contains(folder.path));
    }
  }

 private:
  // Without those that the file declares: a `name` may look like that of a folder's volume.
  KnownVolumes Known() const {
    const Draft& any = drafts_.front();
    const AskVolumesOf& ask = any.reader.options().volumes;
    KnownVolumes known = ask && any.reader.ok() ? ask(any.project.stack) : KnownVolumes{};
    for (const auto& [key, declared] : any.project.volumes) {
      known.stored.erase(declared.source);
      known.in_use.erase(declared.source);
    }
    // shop.media.kept-TIME is not the folder media/kept-TIME.
    std::erase_if(known.stored, IsKeptVolume);
    return known;
  }

  // Why a service only reads a folder although the file does not say so; empty: it may write.
  static std::string_view ReasonOfCode(const Draft& draft, const Folder& folder) {
    const std::string& target = draft.spec.mounts[folder.mount].target;
    // Something that is mounted into it needs a place there.
    for (const Mount& mount : draft.spec.mounts) {
      const auto inside = PathWithin(target, mount.target);
      if (inside && !inside->empty() &&
          draft.reader.Look(JoinPath(folder.path, *inside)) != PathKind::kDirectory)
        return {};
    }
    const auto& build = draft.image.build;
    if (build && PathWithin(folder.path, build->context == "." ? "" : build->context))
      return "the image is built from this folder";
    const auto& check = draft.spec.health.command;
    const auto runs = [&](std::string_view word) { return word.starts_with(target + "/"); };
    if (std::ranges::any_of(check, runs)) return "the health check runs from this folder";
    return {};
  }

  // All that write to it only read it in truth, and nobody else uses a part of it. The project's own directory has
  // parts that have nothing to do with each other.
  bool IsCode(const Draft& draft, const Folder& folder) const {
    for (const Draft& other : drafts_) {
      for (const Folder& each : other.folders) {
        if (each.file) continue;
        const bool same = each.path == folder.path;
        if (same && !other.spec.mounts[each.mount].read_only && ReasonOfCode(other, each).empty())
          return false;
        if (!same && &other != &draft && !folder.path.empty() && PathWithin(folder.path, each.path))
          return false;
      }
    }
    return true;
  }

  void Settle(Draft& draft, const Folder& folder, bool written) const {
    const std::string* root = nullptr;
    for (const auto& [path, volume] : volumes_) {
      if (PathWithin(path, folder.path)) root = &path;  // the deepest comes last
    }
    const bool says_read_only = draft.spec.mounts[folder.mount].read_only;
    if (root != nullptr && (!folder.file || folder.data || written)) {
      MountVolume(draft, folder, *root, draft.spec.mounts[folder.mount]);
    } else if (folder.file) {
      return SendFile(draft, folder);
    } else {
      SendFolder(draft, folder);
      if (!says_read_only) return;  // code, which has no use for the data beside it
    }
    MountInnerVolumes(draft, folder);
  }

  void MountVolume(Draft& draft, const Folder& folder, const std::string& root, Mount& mount) const {
    const FolderVolume& volume = volumes_.at(root);
    mount.source = volume.name;
    mount.file = volume.one_file ? LastName(root) : std::string(PathWithin(root, folder.path).value_or(""));
    mount.no_copy = true;  // a folder shows nothing of the image
    const PathKind there = draft.reader.Look(root);
    if (volume.one_file || there == PathKind::kDirectory)
      draft.preloads.push_back(
          {volume.name, root.empty() ? "." : root, draft.reader.Place(folder.spot), volume.one_file});
    if (folder.file && !volume.one_file && draft.reader.Look(folder.path) == PathKind::kMissing) {
      draft.reader.WarnOfOne(
          folder.spot,
          fmt::format("the file {} does not exist, so an empty folder is mounted in its place, "
                      "unless the volume already contains the file",
                      folder.path),
          "missing " + folder.path, "missing in a volume", folder.path);
    }
  }

  // Volumes inside the folder appear at their places in it, unless the service mounts something else there.
  void MountInnerVolumes(Draft& draft, const Folder& folder) const {
    const Mount outer = draft.spec.mounts[folder.mount];
    const std::vector<Mount> own = draft.spec.mounts;
    for (const auto& [path, volume] : volumes_) {
      const auto inside = PathWithin(folder.path, path);
      if (!inside || inside->empty()) continue;
      Mount inner{.target = ChildPath(outer.target, *inside), .read_only = outer.read_only};
      const auto covers = [&](const Mount& other) {
        return other.target.size() > outer.target.size() && PathWithin(other.target, inner.target);
      };
      if (std::ranges::any_of(own, covers)) continue;
      MountVolume(draft, {0, path, folder.spot}, path, inner);
      draft.spec.mounts.push_back(std::move(inner));
    }
  }

  static void SendFile(Draft& draft, const Folder& file) {
    Mount& mount = draft.spec.mounts[file.mount];
    if (!mount.read_only) {
      draft.reader.WarnOfOne(
          file.spot,
          fmt::format(
              "{} is mounted read-only; add :rw if the service writes it, or :ro to silence this warning",
              file.path),
          "read-only " + file.path, "read-only file", file.path);
    }
    mount.kind = MountKind::kContent;
    mount.read_only = true;
    mount.file = LastName(file.path);
    ContentSource content{.service = draft.spec.name,
                          .mount = file.mount,
                          .path = file.path,
                          .text = std::nullopt,
                          .place = draft.reader.Place(file.spot)};
    if (draft.reader.Look(file.path) == PathKind::kMissing) {
      // As with Docker, which makes a folder of it.
      draft.reader.WarnOfOne(file.spot,
                             fmt::format("there is no file {}, so the service gets an empty one", file.path),
                             "missing " + file.path, "missing file", file.path);
      content.text.emplace();
    }
    draft.contents.push_back(std::move(content));
  }

  static void SendFolder(Draft& draft, const Folder& folder) {
    Mount& mount = draft.spec.mounts[folder.mount];
    const std::string shown = folder.path.empty() ? "." : folder.path;
    if (draft.reader.Look(folder.path) == PathKind::kMissing) {
      draft.reader.WarnOfOne(folder.spot,
                             fmt::format("{} does not exist, so the service gets an empty folder", shown),
                             "missing " + folder.path, "missing folder", shown);
    } else if (!mount.read_only) {
      draft.reader.Warn(
          folder.spot,
          fmt::format("{}, so the folder is uploaded with the stack, and containers cannot write to it",
                      ReasonOfCode(draft, folder)),
          "read-only " + folder.path);
    }
    mount.kind = MountKind::kContent;
    mount.read_only = true;
    draft.contents.push_back({.service = draft.spec.name,
                              .mount = folder.mount,
                              .path = shown,
                              .text = std::nullopt,
                              .place = draft.reader.Place(folder.spot)});
  }

  std::span<Draft> drafts_;
  std::map<std::string, FolderVolume> volumes_;  // by path
};

}  // namespace

void SettleFolders(std::span<Draft> drafts) { Folders(drafts).Settle(); }

std::vector<VolumeDeclaration> FolderVolumesWithCopies(std::span<const Draft> drafts) {
  std::vector<VolumeDeclaration> volumes;
  for (const Draft& draft : drafts) {
    for (const Folder& folder : draft.folders) {
      if (!folder.copies) continue;
      const Mount& mount = draft.spec.mounts[folder.mount];
      const auto known = std::ranges::find(volumes, mount.source, &VolumeDeclaration::source);
      if (mount.kind != MountKind::kVolume) {
        draft.reader.Warn(folder.spot, "has x-copies, but is not backed up: it is mounted read-only");
      } else if (known == volumes.end()) {
        volumes.push_back({.source = mount.source, .copies = folder.copies, .spot = folder.spot});
      } else if (known->copies != folder.copies) {
        draft.reader.Problem(folder.spot,
                             fmt::format("has other x-copies than another mount of the same volume, {}: keep "
                                         "x-copies on only one of the mounts",
                                         mount.source));
      }
    }
  }
  return volumes;
}

}  // namespace hs::compose

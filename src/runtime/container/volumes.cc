#include "runtime/container/volumes.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <system_error>

#include "base/hash.h"
#include "core/volumes/mount_changes.h"
#include "core/volumes/paths.h"
#include "core/volumes/shared_mounts.h"
#include "runtime/container/config.h"
#include "runtime/container/folder_disk.h"
#include "runtime/container/network_mounts.h"
#include "runtime/container/preload_files.h"
#include "runtime/container/preloads.h"
#include "runtime/container/volume_folder.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kPlainMode = 0755;  // of a directory that no image has

std::unexpected<Error> VolumeError(const fs::path& path, const std::error_code& error) {
  return Fail(Reaction::kRetryLater, fmt::format("{}: {}", path.string(), error.message()));
}

// A volume that is still empty may be mounted already, by another service: it stays the directory that it is, and gets
// what is in the draft and the draft's looks.
Result<void> MoveInto(const fs::path& draft, const fs::path& path) {
  std::error_code error;
  std::vector<fs::path> entries;
  for (const auto& entry : fs::directory_iterator(draft, error)) entries.push_back(entry.path());
  for (const fs::path& entry : entries) {
    if (!error) fs::rename(entry, path / entry.filename(), error);
  }
  struct stat looks {};
  if (!error && stat(draft.c_str(), &looks) != 0) error = {errno, std::system_category()};
  if (error) return VolumeError(path, error);
  const bool plain = looks.st_uid == 0 && looks.st_gid == 0 && (looks.st_mode & 07777) == kPlainMode;
  if (!plain && (chown(path.c_str(), looks.st_uid, looks.st_gid) != 0 ||
                 chmod(path.c_str(), looks.st_mode & 07777) != 0))
    return VolumeError(path, {errno, std::system_category()});
  fs::remove(draft, error);
  return {};
}

// Without this, a power cut leaves files that have their names and no content, and nothing fills them again.
// A few files are synced one by one, since syncfs also waits for the writes of all other programs.
Result<void> SyncDraft(const fs::path& draft) {
  constexpr std::size_t kSyncedAloneMax = 32;
  std::error_code error;
  std::vector<fs::path> paths;
  for (fs::recursive_directory_iterator it(draft, error), end; !error && it != end; it.increment(error)) {
    const fs::file_type type = it->symlink_status(error).type();
    if (type == fs::file_type::regular || type == fs::file_type::directory) paths.push_back(it->path());
    if (paths.size() > kSyncedAloneMax) break;
  }
  const auto is_synced = [](const fs::path& path) {
    const Fd file(open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
    return file && fsync(file.get()) == 0;
  };
  const bool is_done =
      !error && paths.size() <= kSyncedAloneMax && std::ranges::all_of(paths, is_synced) && is_synced(draft);
  return is_done ? Result<void>() : PreloadFiles(draft).Sync();
}

// Makes `path` by `fill`ing a draft of it first. `mark`: in front of the draft's name; containers and plain processes may
// make the same volume at one time.
Result<void> MakeFilled(const fs::path& path, std::string_view mark,
                        const std::function<Result<void>(const fs::path&)>& fill) {
  std::error_code error;
  const fs::path draft = path.parent_path() / fmt::format("{}{}", mark, path.filename().string());
  fs::remove_all(draft, error);
  fs::create_directories(draft, error);
  if (!error) fs::permissions(draft, static_cast<fs::perms>(kPlainMode), error);
  if (error) return VolumeError(draft, error);
  Result<void> filled = fill(draft);
  if (filled) filled = SyncDraft(draft);
  if (!filled) {
    fs::remove_all(draft, error);
    return filled;
  }
  if (fs::exists(path, error)) return MoveInto(draft, path);
  if (renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0) return {};
  if (errno == EEXIST) return MoveInto(draft, path);
  fs::rename(draft, path, error);  // on a file system without that flag
  if (error) return VolumeError(path, error);
  return {};
}

// Made when missing; its last part may be a file. A link is not followed: those in a volume are a container's.
Result<fs::path> FolderIn(const fs::path& volume, const fs::path& name) {
  fs::path folder = volume;
  for (const fs::path& part : name.relative_path()) {
    if (part.empty() || part == ".") continue;
    folder /= part;
    std::error_code error;
    fs::create_directory(folder, error);
    const fs::file_type type = fs::symlink_status(folder, error).type();
    if (part == ".." || (type != fs::file_type::directory && type != fs::file_type::regular))
      return BadInput(fmt::format("{}: is not a folder in the volume", (volume.filename() / name).string()));
  }
  return folder;
}

std::string_view MarkOf(const VolumePlace& place) { return place.owner ? ".own-" : ".new-"; }

// With all that is in it.
Result<void> GiveTo(const std::optional<Owner>& owner, const fs::path& root) {
  if (!owner) return {};
  std::error_code error;
  std::vector<fs::path> paths{root};
  for (fs::recursive_directory_iterator it(root, error), end; !error && it != end; it.increment(error))
    paths.push_back(it->path());
  for (const fs::path& path : paths) {
    if (lchown(path.c_str(), owner->uid, owner->gid) != 0)
      return VolumeError(path, {errno, std::system_category()});
  }
  return {};
}

// A new subpath begins as a new volume does. Its draft is beside the volume, where no container can change it.
Result<void> FillNewSubpath(const Mount& mount, const VolumePlace& place, const fs::path& volume) {
  if (mount.content || mount.no_copy) return {};
  const auto parent = FolderIn(volume, ParentPath(mount.file));
  if (!parent) return std::unexpected(parent.error());
  const fs::path folder = volume / mount.file;
  std::error_code ignored;
  if (fs::symlink_status(folder, ignored).type() != fs::file_type::not_found) return {};
  const fs::path filled = volume.parent_path() / fmt::format("{}.{}", MarkOf(place), mount.source);
  fs::remove_all(filled, ignored);
  Result<void> made = MakeFilled(filled, MarkOf(place), [&](const fs::path& draft) {
    Result<void> done = place.copy_image ? place.copy_image(mount.target, draft) : Result<void>();
    return done ? GiveTo(place.owner, draft) : done;
  });
  // In a volume that is a mount point, the subpath begins empty.
  if (made && rename(filled.c_str(), folder.c_str()) != 0 && errno != EXDEV)
    made = VolumeError(folder, {errno, std::system_category()});
  fs::remove_all(filled, ignored);
  return made;
}

Result<Bind> VolumeOf(const Mount& mount, const VolumePlace& place) {
  if (!IsVolumeName(mount.source))
    return BadInput(fmt::format("volume '{}': a name must not contain / or begin with a dot", mount.source));
  const fs::path path = VolumeFolder(place.data_dir, mount.source);
  std::error_code error;
  const BusyNames::Hold own = place.filling.Take(mount.source);
  if (const auto mounted = CheckMirrorMounted(place.data_dir, mount.source); !mounted)
    return std::unexpected(mounted.error());
  // A volume that has received a preload is not new, even if the service has removed all files.
  const bool starts_empty = !fs::exists(path, error) ||
                            (fs::is_empty(path, error) && !HasPreloadRecord(place.data_dir, mount.source));
  if (starts_empty) {
    const auto made = MakeFilled(path, MarkOf(place), [&](const fs::path& draft) -> Result<void> {
      Result<void> filled;
      if (mount.content) {
        filled = UnpackPreload(mount, place, draft);
      } else if (!mount.no_copy && mount.file.empty() && place.copy_image) {
        filled = place.copy_image(mount.target, draft);
      }
      return filled ? GiveTo(place.owner, draft) : filled;
    });
    if (!made) return std::unexpected(made.error());
  }
  // Once for each replica: the restart of an old one must not take back the files of a newer version.
  const fs::path mark = place.replica_dir / ("seeded-" + mount.source);
  if (mount.content && (starts_empty || !fs::exists(mark, error))) {
    const auto preloaded = starts_empty ? RecordPreload(mount, place) : UpdateFromPreload(mount, place);
    if (!preloaded) return std::unexpected(preloaded.error());
    const std::ofstream written(mark);
  }
  // Again, since the mirror may have been unmounted meanwhile.
  if (const auto mounted = CheckMirrorMounted(place.data_dir, mount.source); !mounted)
    return std::unexpected(mounted.error());
  if (mount.file.empty()) return Bind{path, mount.target, mount.read_only};
  if (const auto filled = FillNewSubpath(mount, place, path); !filled) return std::unexpected(filled.error());
  const auto folder = FolderIn(path, mount.file);
  if (!folder) return std::unexpected(folder.error());
  return Bind{*folder, mount.target, mount.read_only};
}

// One file of the bundle, dressed as the service asks. Linked files stay what they are.
Result<void> Dress(const fs::path& file, const Mount& mount) {
  if (mount.mode == 0 && mount.owner.empty()) return {};
  std::error_code error;
  if (fs::symlink_status(file, error).type() != fs::file_type::regular) return {};
  unsigned uid = 0;
  unsigned gid = 0;
  if (!mount.owner.empty() && std::sscanf(mount.owner.c_str(), "%u:%u", &uid, &gid) == 2 &&
      chown(file.c_str(), uid, gid) != 0)
    return VolumeError(file, {errno, std::system_category()});
  if (mount.mode != 0) fs::permissions(file, static_cast<fs::perms>(mount.mode & 07777), error);
  if (error) return VolumeError(file, error);
  return {};
}

Result<Bind> ContentOf(const Mount& mount, std::size_t index, const VolumePlace& place) {
  const fs::path path = place.replica_dir / "content" / std::to_string(index);
  std::error_code error;
  if (!fs::exists(path, error)) {
    const auto made = MakeFilled(path, MarkOf(place), [&](const fs::path& draft) {
      Result<void> done = place.unpack(mount.content, draft);
      if (done) done = GiveTo(place.owner, draft);
      return done && !mount.file.empty() ? Dress(draft / mount.file, mount) : done;
    });
    if (!made) return std::unexpected(made.error());
  }
  return Bind{mount.file.empty() ? path : path / mount.file, mount.target, true};
}

Result<Bind> ScratchOf(const Mount& mount, std::size_t index, const VolumePlace& place) {
  const fs::path path = place.replica_dir / "content" / std::to_string(index);
  std::error_code error;
  if (place.copy_image && !fs::exists(path, error)) {
    const auto made = MakeFilled(
        path, MarkOf(place), [&](const fs::path& draft) { return place.copy_image(mount.target, draft); });
    if (!made) return std::unexpected(made.error());
  }
  return Bind{path, mount.target, false};
}

// Nothing can be made inside a read-only mount once it is mounted.
void MakeMountPoints(const ServiceSpec& spec, const std::vector<Bind>& binds) {
  for (const Bind& outer : binds) {
    const auto mount = std::ranges::find(spec.mounts, outer.target, &Mount::target);
    if (!outer.read_only || (mount->kind != MountKind::kContent && mount->kind != MountKind::kVolume))
      continue;
    for (const Mount& inner : spec.mounts) {
      const fs::path inside = PathWithin(outer.target, inner.target).value_or("");
      std::error_code ignored;
      if (inside.empty() || !FolderIn(outer.source, inside.parent_path())) continue;
      const fs::path point = outer.source / inside;
      // A failure shows when the replica starts.
      const auto bind = std::ranges::find(binds, inner.target, &Bind::target);
      if (bind == binds.end() ? inner.kind == MountKind::kMemory : fs::is_directory(bind->source, ignored)) {
        mkdir(point.c_str(), kPlainMode);
      } else {
        mknod(point.c_str(), S_IFREG | 0644, 0);
      }
    }
  }
}

// Of the mount that holds a path, from mountinfo in proc(5).
struct MountSharing {
  std::string point = "its mount point";
  bool shared = false;
  bool slave = false;
};

MountSharing SharingAt(const std::string& path) {
  struct statx found {};
  if (statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &found) != 0) return {};
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    if (!line.starts_with(fmt::format("{} ", found.stx_mnt_id))) continue;
    std::istringstream fields(line);
    std::string point;
    for (int i = 0; i < 5; ++i) fields >> point;
    return {point, line.contains(" shared:"), line.contains(" master:")};
  }
  return {};
}

// systemd makes one for a unit with PrivateTmp, ProtectSystem and the like.
bool HasOwnMountNamespace() {
  std::error_code error;
  return fs::read_symlink("/proc/self/ns/mnt", error) != fs::read_symlink("/proc/1/ns/mnt", error);
}

std::string SharedPointOf(std::size_t index) { return fmt::format("shared/{}", index); }

// The shim mounts the source at a point in the replica's directory, where it stays a peer of the box's mount.
Result<Bind> SharedPathOf(const ServiceSpec& spec, std::size_t index, const VolumePlace& place) {
  const Mount& mount = spec.mounts[index];
  const MountSharing sharing = SharingAt(mount.source);
  if (sharing.slave && HasOwnMountNamespace())
    return BadInput(fmt::format(
        "the agent runs in a mount namespace of its own, so mounts below {} cannot reach the box; remove "
        "PrivateTmp, PrivateMounts, ProtectSystem and the like from its systemd unit, or write rslave",
        mount.source));
  if (!sharing.shared)
    return BadInput(fmt::format(
        "{} is not on a shared mount of this box, so mounts of the container cannot reach the box; run "
        "mount --make-rshared {}",
        mount.source, sharing.point));
  if (mount.source.contains('\n')) return BadInput(fmt::format("'{}' has a line break", mount.source));
  std::vector<std::string> others;
  for (const Mount& other : spec.mounts) others.push_back(other.target);
  if (spec.container && !spec.container->privileged)  // runc mounts over these
    others.insert(others.end(), {"/sys/firmware", "/sys/devices/virtual/powercap"});
  if (spec.container) others.insert(others.end(), {"/etc/hosts", "/etc/resolv.conf"});
  if (spec.container && spec.container->init) others.emplace_back(kInitPath);
  for (const std::string& other : others) {
    if (std::string why = WhyNotBelow(mount, other); !why.empty()) return BadInput(std::move(why));
  }
  const fs::path point = place.replica_dir / SharedPointOf(index);
  std::error_code error;
  const bool folder = fs::is_directory(mount.source, error);
  fs::create_directories(point.parent_path(), error);
  if (!error) fs::remove(point, error);
  if (!error && (folder ? mkdir(point.c_str(), 0700) : mknod(point.c_str(), S_IFREG | 0600, 0)) != 0)
    error = {errno, std::system_category()};
  if (error) return VolumeError(point, error);
  return Bind{point, mount.target, mount.read_only};
}

Result<Bind> PathOf(const ServiceSpec& spec, std::size_t index, const VolumePlace& place) {
  const Mount& mount = spec.mounts[index];
  // With propagation, the container expects mounts to come later, or makes them itself.
  if (mount.propagation == Propagation::kPrivate) {
    const fs::path memory = place.data_dir / "mounts" / fmt::format("{:016x}", Hash64(mount.source));
    if (const auto mounted = CheckDiskMounted(mount.source, memory); !mounted)
      return std::unexpected(mounted.error());
  }
  std::error_code error;
  if (!fs::exists(mount.source, error)) fs::create_directories(mount.source, error);
  if (error) return VolumeError(mount.source, error);
  if (IsSharedMount(mount)) return SharedPathOf(spec, index, place);
  if (mount.propagation != Propagation::kPrivate) {
    const MountSharing sharing = SharingAt(mount.source);
    if (!sharing.shared && !sharing.slave)
      return BadInput(
          fmt::format("{} is on a private mount of this box, so later mounts cannot reach the container; run "
                      "mount --make-rshared {}",
                      mount.source, sharing.point));
  }
  return Bind{mount.source, mount.target, mount.read_only};
}

}  // namespace

bool IsVolumeName(const std::string& name) {
  return !name.empty() && name.find('/') == std::string::npos && !name.starts_with('.');
}

fs::path SetVolumeAside(const fs::path& data_dir, const std::string& name) {
  if (!IsVolumeName(name)) return {};
  std::error_code ignored;
  if (!fs::exists(data_dir / "volumes" / name, ignored)) return {};
  fs::remove_all(data_dir / "seeds" / name, ignored);
  fs::path aside;
  for (int n = 1; aside.empty() || fs::exists(aside, ignored); ++n)
    aside = data_dir / "volumes" / fmt::format(".aside-{}-{}", name, n);
  fs::rename(data_dir / "volumes" / name, aside, ignored);
  return aside;
}

Result<std::vector<Bind>> BindsOf(const ServiceSpec& spec, const VolumePlace& place) {
  std::vector<Bind> binds;
  for (std::size_t i = 0; i < spec.mounts.size(); ++i) {
    const Mount& mount = spec.mounts[i];
    Result<Bind> bind;
    switch (mount.kind) {
      case MountKind::kVolume:
        bind = VolumeOf(mount, place);
        break;
      case MountKind::kContent:
        bind = ContentOf(mount, i, place);
        break;
      case MountKind::kHostPath:
        bind = PathOf(spec, i, place);
        break;
      case MountKind::kNetwork:
        bind = Bind{place.replica_dir / MountPointOf(i) / mount.file, mount.target, mount.read_only};
        break;
      case MountKind::kMemory:
        if (!IsImageScratch(mount)) continue;
        bind = ScratchOf(mount, i, place);
        break;
      case MountKind::kSecret:
        continue;
    }
    if (!bind) return std::unexpected(bind.error());
    binds.push_back(*std::move(bind));
  }
  MakeMountPoints(spec, binds);
  return binds;
}

std::string SharedOrders(const ServiceSpec& spec) {
  std::string orders;
  for (std::size_t i = 0; i < spec.mounts.size(); ++i) {
    if (IsSharedMount(spec.mounts[i]))
      orders += fmt::format("{}\n{}\n", spec.mounts[i].source, SharedPointOf(i));
  }
  return orders;
}

}  // namespace hs

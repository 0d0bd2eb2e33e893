#include "core/model/places.h"

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"

namespace hs {
namespace {

constexpr std::size_t kPlacesLabelMax = 253;
constexpr std::string_view kAnyVolume = "*";

// These and all below them.
constexpr std::string_view kSystemTrees[] = {"/dev",
                                             "/proc",
                                             "/sys",
                                             "/run",
                                             "/var/run",
                                             "/lib/modules",
                                             "/etc/hosts",
                                             "/etc/hostname",
                                             "/etc/passwd",
                                             "/etc/group",
                                             "/etc/localtime",
                                             "/etc/timezone",
                                             "/etc/machine-id",
                                             "/etc/os-release",
                                             "/etc/resolv.conf",
                                             "/etc/ssl/certs",
                                             "/tmp/.X11-unix",
                                             "/usr/lib/modules",
                                             "/usr/share/zoneinfo"};
constexpr std::string_view kStoresInSystemTrees[] = {"/run/media", "/dev/disk", "/dev/mapper"};
constexpr std::string_view kDiskPrefixes[] = {"/dev/sd", "/dev/vd", "/dev/nvme", "/dev/shm/"};
constexpr std::string_view kServedTypes[] = {"nfs",   "nfs4",   "cifs",           "smb3",
                                             "ceph",  "lustre", "fuse.glusterfs", "fuse.ceph-fuse",
                                             "ocfs2", "gfs2",   "fuse.sshfs",     "fuse.juicefs"};
// Their device is a folder or an image file of the box. Another type may take the path on its server.
constexpr std::string_view kLocalTypes[] = {"",    "none",  "bind", "auto", "ext2",  "ext3", "ext4",
                                            "xfs", "btrfs", "f2fs", "vfat", "exfat", "ntfs", "fuse.bindfs"};

// Empty for the root.
std::string NormalPath(std::string_view path) {
  std::string normal;
  while (!path.empty()) {
    const std::string_view part = TakeUpTo(path, '/');
    if (part == "..") {
      normal.resize(normal.empty() ? 0 : normal.rfind('/'));
    } else if (!part.empty() && part != ".") {
      normal.append("/").append(part);
    }
  }
  return normal;
}

bool IsAtOrBelow(std::string_view path, std::string_view top) {
  return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

// A service that mounts all of / or /tmp watches the box or talks to its programs.
bool IsOfTheSystem(std::string_view path) {
  const auto below = [&](std::string_view top) { return IsAtOrBelow(path, top); };
  const auto begins = [&](std::string_view prefix) { return path.starts_with(prefix); };
  if (path.empty() || path == "/tmp" || path.ends_with(".sock") || path.ends_with(".socket")) return true;
  return std::ranges::any_of(kSystemTrees, below) && std::ranges::none_of(kStoresInSystemTrees, below) &&
         std::ranges::none_of(kDiskPrefixes, begins);
}

// `device`: /dev/sdb1, //nas/docs, nas:/export, or whatever a FUSE program takes.
DataPlace PlaceOfDevice(const Mount& mount) {
  std::string device = mount.device;
  std::ranges::replace(device, '\\', '/');
  const bool share = device.starts_with("//");
  const bool local = device.starts_with("/dev/") || std::ranges::count(kLocalTypes, mount.type) > 0;
  if (local && !share && device.starts_with('/'))
    return {PlaceKind::kBoxPath, NormalPath(device), NormalPath(mount.file), !mount.read_only};
  const std::size_t folder = std::min(device.find('/', share ? 2 : 0), device.size());
  const bool nameless = device.empty() || device == "none";
  return {PlaceKind::kServer, nameless ? mount.source : device.substr(0, folder),
          NormalPath(device.substr(folder) + "/" + mount.file), !mount.read_only};
}

std::string PrintOfVolume(std::string_view volume) { return std::to_string(Hash64(volume) >> 32); }

template <typename Test>
bool AnyListed(const Labels& labels, const char* key, Test test) {
  const auto label = labels.find(key);
  if (label == labels.end()) return false;
  for (std::string_view rest = label->second; !rest.empty();) {
    if (test(TakeUpTo(rest, ','))) return true;
  }
  return false;
}

}  // namespace

std::optional<DataPlace> PlaceOfMount(const Mount& mount) {
  switch (mount.kind) {
    case MountKind::kVolume:
      if (mount.source.empty()) break;
      return DataPlace{PlaceKind::kVolume, mount.source, NormalPath(mount.file), !mount.read_only};
    case MountKind::kHostPath: {
      std::string path = NormalPath(mount.source);
      if (IsOfTheSystem(path)) return DataPlace{PlaceKind::kSystem, "", std::move(path), false};
      return DataPlace{PlaceKind::kBoxPath, "", std::move(path), !mount.read_only};
    }
    case MountKind::kNetwork:
      return PlaceOfDevice(mount);
    case MountKind::kContent:
    case MountKind::kMemory:
    case MountKind::kSecret:
      break;
  }
  return std::nullopt;
}

std::vector<DataPlace> PlacesOfService(const ServiceSpec& spec) {
  std::vector<DataPlace> places;
  for (const Mount& mount : spec.mounts) {
    if (auto place = PlaceOfMount(mount)) places.push_back(*std::move(place));
  }
  return places;
}

bool ShareBytes(const DataPlace& a, const DataPlace& b) {
  if (a.kind != b.kind || a.kind == PlaceKind::kSystem) return false;
  // A device is one whole, also where it is given as a path.
  if (a.kind == PlaceKind::kBoxPath)
    return IsAtOrBelow(a.Name(), b.Name()) || IsAtOrBelow(b.Name(), a.Name());
  return a.root == b.root && (IsAtOrBelow(a.path, b.path) || IsAtOrBelow(b.path, a.path));
}

std::optional<DataPlace> WrittenByBoth(const ServiceSpec& a, const ServiceSpec& b) {
  const std::vector<DataPlace> others = PlacesOfService(b);
  for (const DataPlace& place : PlacesOfService(a)) {
    const auto same = [&](const DataPlace& other) { return other.writes && ShareBytes(place, other); };
    if (place.writes && std::ranges::any_of(others, same)) return place;
  }
  return std::nullopt;
}

std::optional<DataPlace> WrittenPlace(const ServiceSpec& spec, std::optional<PlaceKind> kind) {
  for (const DataPlace& place : PlacesOfService(spec)) {
    if (place.writes && (!kind || place.kind == *kind)) return place;
  }
  return std::nullopt;
}

bool MountsVolume(const ServiceSpec& spec, std::string_view volume) {
  return std::ranges::any_of(PlacesOfService(spec), [&](const DataPlace& place) {
    return place.kind == PlaceKind::kVolume && place.root == volume;
  });
}

bool WritesOnItsBox(const ServiceSpec& spec) {
  return WrittenPlace(spec, PlaceKind::kVolume) || WrittenPlace(spec, PlaceKind::kBoxPath);
}

std::string PlaceInWords(const DataPlace& place) {
  if (place.kind == PlaceKind::kServer) return place.root + place.path;
  return (place.kind == PlaceKind::kVolume ? "the volume " : "the path ") + place.Name();
}

DataPlace PlaceOfPathName(const std::string& name) {
  return {PlaceKind::kBoxPath, "", NormalPath(name), true};
}

std::string ServedPathsIn(std::string_view mounts) {
  std::string text;
  while (!mounts.empty()) {
    std::string_view line = TakeUpTo(mounts, '\n');
    TakeUpTo(line, ' ');
    const std::string_view point = TakeUpTo(line, ' ');
    const std::string_view type = TakeUpTo(line, ' ');
    const auto plain = [](char c) { return c > ' ' && c <= '~' && c != ',' && c != '\\'; };
    if (std::ranges::count(kServedTypes, type) == 0 || !std::ranges::all_of(point, plain) ||
        text.size() + point.size() >= kPlacesLabelMax)
      continue;
    text.append(text.empty() ? "" : ",").append(point);
  }
  return text;
}

bool IsServed(const DataPlace& place, const Labels& box) {
  return AnyListed(box, kServedPathsLabel,
                   [&](std::string_view top) { return IsAtOrBelow(place.Name(), top); });
}

std::string OneOffVolumesText(const std::vector<std::string>& volumes) {
  std::string text;
  for (const std::string& volume : volumes) text += (text.empty() ? "" : ",") + PrintOfVolume(volume);
  return text.size() > kPlacesLabelMax ? std::string(kAnyVolume) : text;
}

bool OneOffUses(const Labels& box, std::string_view volume) {
  return AnyListed(box, kOneOffVolumesLabel, [&](std::string_view print) {
    return print == kAnyVolume || print == PrintOfVolume(volume);
  });
}

}  // namespace hs

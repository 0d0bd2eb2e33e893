#include "core/volumes/mount_changes.h"

#include <algorithm>
#include <set>

#include "core/volumes/paths.h"

namespace hs {
namespace {

// The deepest one above the path; null: the path shows the image.
const Mount* MountAbove(const ServiceSpec& spec, const std::string& path) {
  const Mount* deepest = nullptr;
  for (const Mount& mount : spec.mounts) {
    if (PathWithin(mount.target, path) &&
        (deepest == nullptr || mount.target.size() > deepest->target.size()))
      deepest = &mount;
  }
  return deepest;
}

bool IsStored(const Mount& mount) {
  return mount.kind == MountKind::kVolume || mount.kind == MountKind::kNetwork ||
         (mount.kind == MountKind::kHostPath && !mount.read_only);
}

// Equal words mean equal content.
std::string ContentAt(const Mount* mount, const std::string& path) {
  if (mount == nullptr) return "the files of its image";
  const std::string inside = ChildPath(mount->file, PathWithin(mount->target, path).value_or(""));
  switch (mount->kind) {
    case MountKind::kVolume:
      return (inside.empty() ? "" : inside + " of ") + "the volume " + mount->source;
    case MountKind::kHostPath:
      return ChildPath(mount->source, inside) + " of the box";
    case MountKind::kNetwork:
      return ChildPath(mount->device, inside);
    case MountKind::kMemory:
      return "an empty folder in memory";
    case MountKind::kContent:
    case MountKind::kSecret:
      break;
  }
  return "read-only files of the stack";
}

const std::string& WrittenName(const ServiceSpec& spec) {
  return spec.short_name.empty() ? spec.name : spec.short_name;
}

}  // namespace

const ServiceSpec* PresentService(const StackSpec& present, const ServiceSpec& service) {
  const auto found = std::ranges::find(present.services, WrittenName(service), WrittenName);
  return found == present.services.end() ? nullptr : &*found;
}

std::string AnonymousVolume(std::string_view stack, std::string_view service, std::string_view target) {
  std::string name = std::string(stack) + "_" + std::string(service);
  for (const char c : target) {
    const bool plain =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
    name += plain ? c : '.';
  }
  return name;
}

std::vector<MountChange> MountChanges(const StackSpec& present, const StackSpec& next) {
  std::vector<MountChange> changes;
  for (const ServiceSpec& service : next.services) {
    const ServiceSpec* old = PresentService(present, service);
    if (old == nullptr) continue;
    std::set<std::string> paths;
    for (const Mount& mount : old->mounts) paths.insert(mount.target);
    // A config or a secret that is laid over one file hides no data.
    for (const Mount& mount : service.mounts) {
      const bool one_file =
          mount.kind == MountKind::kSecret || (mount.kind == MountKind::kContent && !mount.file.empty());
      if (!one_file) paths.insert(mount.target);
    }
    for (const std::string& path : paths) {
      const Mount* before = MountAbove(*old, path);
      const Mount* after = MountAbove(service, path);
      if (before == nullptr || !IsStored(*before)) continue;
      if (after == nullptr && before->source != AnonymousVolume(next.name, service.name, before->target))
        continue;
      MountChange change{WrittenName(service), path, ContentAt(before, path), ContentAt(after, path)};
      if (change.before != change.after) changes.push_back(std::move(change));
    }
  }
  return changes;
}

std::string ToString(const MountChange& change) {
  return change.service + " has " + change.before + " at " + change.path + ", and would get " + change.after +
         " there";
}

}  // namespace hs

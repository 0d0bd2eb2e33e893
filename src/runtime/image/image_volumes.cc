#include "runtime/image/image_volumes.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "base/hash.h"
#include "core/jobs/job.h"
#include "core/volumes/mount_changes.h"
#include "core/volumes/paths.h"

namespace hs {
namespace {

// A migration that runs from a database's image must not depend on the box of its first run.
bool IsAwaitedToEnd(const StackSpec& stack, const ServiceSpec& service) {
  return std::ranges::any_of(stack.services, [&](const ServiceSpec& other) {
    return std::ranges::any_of(other.depends_on, [&](const Dependency& dependency) {
      return dependency.service == service.name && dependency.condition == DependencyCondition::kCompleted;
    });
  });
}

}  // namespace

std::string NotKeptWarning(const std::string& path) {
  return fmt::format("what it keeps in {} is gone with its replica: mount a volume there to keep it", path);
}

bool KeepsImageVolumes(const ServiceSpec& spec) {
  return (spec.global || (spec.replicas <= 1 && !spec.scale)) && !spec.cron && JobWords(spec.command) == 0;
}

bool NeedsImageScratch(const ServiceSpec& spec) {
  return spec.container && spec.container->read_only && JobWords(spec.command) == 0;
}

std::vector<std::string> UnmountedVolumes(const ServiceSpec& spec, const std::vector<std::string>& volumes) {
  std::set<std::string> paths;
  for (const std::string& volume : volumes) {
    std::string path = (std::filesystem::path("/") / volume).lexically_normal();
    if (path.ends_with('/')) path.pop_back();
    const auto covers = [&](const Mount& mount) { return PathWithin(mount.target, path).has_value(); };
    const auto above = [&](const std::string& other) { return PathWithin(other, path).has_value(); };
    if (!path.empty() && std::ranges::none_of(spec.mounts, covers) && std::ranges::none_of(paths, above))
      paths.insert(path);
  }
  return {paths.begin(), paths.end()};
}

std::vector<std::string> AddImageVolumes(ComposeFile& compose, const std::set<std::string>& unchanged) {
  std::vector<std::string> warnings;
  for (ServiceSpec& service : compose.stack.services) {
    const auto image = compose.images.find(service.name);
    if (image == compose.images.end()) continue;
    const bool awaited = KeepsImageVolumes(service) && IsAwaitedToEnd(compose.stack, service);
    const bool keeps = KeepsImageVolumes(service) && !awaited;
    for (const std::string& path : UnmountedVolumes(service, image->second.volumes)) {
      if (awaited) warnings.push_back(service.name + ": " + NotKeptWarning(path));
      if (!keeps && !NeedsImageScratch(service)) continue;
      if (unchanged.contains(service.name)) {
        warnings.push_back(
            fmt::format("{}: runs without a volume at {}. Its next version gets one, which starts without "
                        "what is there now",
                        service.name, path));
        continue;
      }
      // In front: mounts are made in their order, and the file may mount something inside this one.
      Mount mount;
      mount.kind = keeps ? MountKind::kVolume : MountKind::kMemory;
      mount.source =
          keeps ? AnonymousVolume(compose.stack.name, service.name, path) : std::string(kImageScratch);
      if (keeps && std::ranges::count(service.mounts, mount.source, &Mount::source) > 0)  // /a.b and /a/b
        mount.source += fmt::format("-{:016x}", Hash64(path));
      mount.target = path;
      service.mounts.insert(service.mounts.begin(), std::move(mount));
    }
  }
  return warnings;
}

}  // namespace hs

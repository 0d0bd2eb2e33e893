#include "runtime/container/volume_folder.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <ctime>
#include <system_error>
#include <vector>

namespace hs {
namespace {

constexpr const char* kVolumeLinks = "volume-links";

// Empty: it is a plain volume.
std::filesystem::path LinkedMount(const std::filesystem::path& data_dir, const std::string& volume) {
  std::error_code none;
  if (volume.empty() || volume.starts_with('.')) return {};
  return std::filesystem::read_symlink(data_dir / kVolumeLinks / volume, none);
}

}  // namespace

std::filesystem::path VolumeFolder(const std::filesystem::path& data_dir, const std::string& volume) {
  const std::filesystem::path mount = LinkedMount(data_dir, volume);
  return (mount.empty() ? data_dir / "volumes" : mount) / volume;
}

bool IsInMirror(const std::filesystem::path& data_dir, const std::string& volume) {
  return !LinkedMount(data_dir, volume).empty();
}

Result<void> LinkMirroredVolumes(const std::filesystem::path& data_dir,
                                 const std::map<std::string, std::string>& mounts) {
  namespace fs = std::filesystem;
  const fs::path links = data_dir / kVolumeLinks;
  std::error_code error;
  std::vector<fs::path> stale;
  for (fs::directory_iterator it(links, error), end; !error && it != end; it.increment(error)) {
    if (!mounts.contains(it->path().filename())) stale.push_back(it->path());
  }
  if (error == std::errc::no_such_file_or_directory) error.clear();
  for (const fs::path& link : stale) {
    if (!error) fs::remove(link, error);
  }
  for (const auto& [volume, mount] : mounts) {
    if (error || LinkedMount(data_dir, volume) == mount) continue;
    fs::create_directories(links, error);
    if (!error) fs::create_symlink(mount, links / ".new", error);
    if (!error) fs::rename(links / ".new", links / volume, error);
  }
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", links.string(), error.message()));
  return {};
}

Result<void> CheckMirrorMounted(const std::filesystem::path& data_dir, const std::string& volume) {
  const std::filesystem::path mount = LinkedMount(data_dir, volume);
  if (mount.empty()) return {};
  struct stat inside {};
  struct stat outside {};
  if (stat(mount.c_str(), &inside) == 0 && stat(mount.parent_path().c_str(), &outside) == 0 &&
      inside.st_dev != outside.st_dev)
    return {};
  return Fail(Reaction::kRetryLater,
              fmt::format("the mirror of the volume {} is not mounted on this box", volume));
}

std::string KeptVolumeName(const std::filesystem::path& data_dir, const std::string& volume) {
  const std::string stem = fmt::format("{}.kept-{:%Y%m%d-%H%M%S}", volume, fmt::gmtime(std::time(nullptr)));
  std::string name = stem;
  std::error_code unknown;
  for (int n = 2; std::filesystem::exists(data_dir / "volumes" / name, unknown); ++n)
    name = fmt::format("{}-{}", stem, n);
  return name;
}

}  // namespace hs

#include "app/cli/stacks/deploy_bundles.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>

#include "app/cli/context.h"
#include "runtime/bundle/bundle.h"

namespace hs {

namespace fs = std::filesystem;

void BundlePacker::PackAll(ComposeFile& compose) {
  for (ServiceSpec& service : compose.stack.services) {
    const auto source = compose.bundles.find(service.name);
    if (source != compose.bundles.end())
      service.bundle = PackDirectory(base_ / source->second.directory, source->second.place);
  }
  for (const ContentSource& content : compose.contents) {
    const auto service = std::ranges::find(compose.stack.services, content.service, &ServiceSpec::name);
    Mount& mount = service->mounts.at(content.mount);
    mount.content = PackContent(content, mount.file);
  }
  for (const PreloadSource& preload : compose.preloads) {
    const Mount packed = PackVolumePreload(preload);
    for (ServiceSpec& service : compose.stack.services) {
      for (Mount& mount : service.mounts) {
        if (mount.kind != MountKind::kVolume || mount.source != preload.volume) continue;
        mount.content = packed.content;
        mount.owner = packed.owner;
        mount.mode = packed.mode;
      }
    }
  }
}

// Returns `content`, and `owner` and `mode` of the volume's top where they differ from root and 0755.
Mount BundlePacker::PackVolumePreload(const PreloadSource& preload) {
  const fs::path source = base_ / preload.path;
  struct stat info {};
  const bool there = stat(source.c_str(), &info) == 0;
  Mount packed;
  if (info.st_uid != 0 || info.st_gid != 0) packed.owner = fmt::format("{}:{}", info.st_uid, info.st_gid);
  if (!preload.one_file) {
    packed.content = PackDirectory(source, preload.place, true);
    if ((info.st_mode & 03777) != 0755) packed.mode = info.st_mode & 03777;
    return packed;
  }
  const fs::path directory = NewDirectory();
  const fs::path copy = directory / source.filename();
  std::error_code failure;
  if (there) {
    fs::copy_file(source, copy, failure);
    // Only root can give the copy to another user.
    if (!failure && geteuid() == 0 && chown(copy.c_str(), info.st_uid, info.st_gid) != 0)
      failure = {errno, std::system_category()};
  } else {
    // Any user of the image may be the one that fills it.
    std::ofstream(copy).close();
    fs::permissions(copy, static_cast<fs::perms>(source.filename() == "acme.json" ? 0600 : 0666), failure);
  }
  if (failure) throw CliError(fmt::format("{}: {}: {}", preload.place, preload.path, failure.message()));
  packed.content = PackDirectory(directory, preload.place, true);
  return packed;
}

// `file`: the name that the one file has in its bundle; empty: a directory.
Digest BundlePacker::PackContent(const ContentSource& content, const std::string& file) {
  const fs::path source = base_ / content.path;
  if (file.empty()) return PackDirectory(fs::exists(source) ? source : NewDirectory(), content.place);
  const fs::path directory = NewDirectory();
  std::error_code failure;
  if (!content.text) {
    fs::copy_file(source, directory / file, failure);
  } else if (!(std::ofstream(directory / file, std::ios::binary) << *content.text).flush()) {
    failure = std::make_error_code(std::errc::no_space_on_device);
  }
  if (failure) throw CliError(fmt::format("{}: {}: {}", content.place, content.path, failure.message()));
  return PackDirectory(directory, content.place);
}

Digest BundlePacker::PackDirectory(const fs::path& directory, const std::string& place, bool preload) {
  const fs::path path = directory.lexically_normal();
  if (const auto known = done_.find({path, preload}); known != done_.end()) return known->second;
  const fs::path out = scratch_ / fmt::format("{}.tar.zst", done_.size());
  const auto bundle = preload ? PackPreload(path, out) : PackBundle(path, out);
  if (!bundle) throw CliError(fmt::format("{}: {}", place, bundle.error().message));
  packed_.emplace(bundle->digest, bundle->path);
  done_.emplace(std::pair(path, preload), bundle->digest);
  return bundle->digest;
}

fs::path BundlePacker::NewDirectory() {
  const fs::path directory = scratch_ / fmt::format("files-{}", directories_++);
  fs::create_directory(directory);
  return directory;
}

}  // namespace hs

#include "runtime/container/stacked_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <limits.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <deque>
#include <utility>

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr int kStackedLinksMax = 40;  // path_resolution(7)

struct StackedPlace {
  fs::path path;
  std::vector<fs::path> layers;  // of a folder: those that are merged in it
  std::optional<StackedFile> file = {};
};

bool IsOpaque(const StackedFile& folder) {
  char mark = 0;
  return getxattr(folder.ProcPath().c_str(), "user.overlay.opaque", &mark, 1) == 1 && mark == 'y';
}

Result<StackedPlace> StepDown(const StackedPlace& folder, const fs::path& name) {
  StackedPlace place{folder.path / name, {}};
  for (const fs::path& layer : folder.layers) {
    const Fd root(open(layer.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    open_how how{};
    how.flags = O_PATH | O_NOFOLLOW | O_CLOEXEC;
    how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS;
    StackedFile file{
        Fd(root ? static_cast<int>(syscall(SYS_openat2, root.get(), place.path.c_str(), &how, sizeof how))
                : -1)};
    if (root && !file.handle && (errno == ENOENT || errno == ENAMETOOLONG)) continue;
    if (!file.handle || fstat(file.handle.get(), &file.info) != 0)
      return Fail(Reaction::kRetryLater,
                  fmt::format("{}: {}", (layer / place.path).string(), strerror(errno)));
    const bool is_folder = S_ISDIR(file.info.st_mode);
    const bool is_whiteout = S_ISCHR(file.info.st_mode) && file.info.st_rdev == 0;
    const bool hides_lower = !is_folder || IsOpaque(file);
    if (is_folder) place.layers.push_back(layer);
    if (!place.file && !is_whiteout) place.file = std::move(file);
    if (hides_lower) break;
  }
  return place;
}

}  // namespace

Result<std::optional<StackedFile>> FindInLayers(const std::vector<fs::path>& layers, const fs::path& path,
                                                StackedLinks links) {
  std::vector<StackedPlace> way;
  way.push_back({"", layers});
  int followed = 0;
  for (std::deque<fs::path> rest(path.begin(), path.end()); !rest.empty();) {
    const fs::path name = std::move(rest.front());
    rest.pop_front();
    if (name == "/") way.resize(1);
    if (name == ".." && way.size() > 1) way.pop_back();
    if (name.empty() || name == "/" || name == "." || name == "..") continue;
    auto place = StepDown(way.back(), name);
    if (!place) return std::unexpected(place.error());
    if (!place->file) return std::nullopt;
    if (links == StackedLinks::kFollowed && S_ISLNK(place->file->info.st_mode)) {
      char text[PATH_MAX];
      const ssize_t size = readlinkat(place->file->handle.get(), "", text, sizeof text);
      if (size < 0) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", path.string(), strerror(errno)));
      if (++followed > kStackedLinksMax) return std::nullopt;
      const fs::path target(text, text + size);
      rest.insert(rest.begin(), target.begin(), target.end());
      continue;
    }
    if (rest.empty()) return std::move(place->file);
    if (!S_ISDIR(place->file->info.st_mode)) return std::nullopt;
    place->file.reset();  // a deep path must not use up the descriptors
    way.push_back(*std::move(place));
  }
  return std::nullopt;
}

}  // namespace hs

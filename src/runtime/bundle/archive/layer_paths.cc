#include "runtime/bundle/archive/layer_paths.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include <deque>
#include <filesystem>
#include <system_error>

#include "runtime/bundle/archive/layer_needs.h"

namespace hs::bundle {
namespace {

constexpr int kLinksFollowedMax = 255;

std::deque<std::string> PartsOf(const std::filesystem::path& path) {
  std::deque<std::string> parts;
  for (const std::filesystem::path& part : path.relative_path()) {
    if (!part.empty() && part != ".") parts.push_back(part.string());
  }
  return parts;
}

}  // namespace

std::optional<std::string> PathOfEntry(const std::string& name) {
  const std::filesystem::path given(name);
  std::string path;
  for (const std::string& part : PartsOf(given)) {
    if (part == ".." && path.empty() && given.is_relative()) return std::nullopt;
    path = part == ".." ? ParentOf(path) : PathIn(path, part);
  }
  return path;
}

std::string PathIn(const std::string& folder, const std::string& name) {
  return folder.empty() ? name : folder + "/" + name;
}

bool IsFolder(const std::string& path) {
  struct stat info;
  return path.empty() || (lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode));
}

std::optional<std::string> RealFolder(const std::string& path) {
  std::string real;
  int links = 0;
  for (std::deque<std::string> rest = PartsOf(path); !rest.empty();) {
    const std::string next = rest.front() == ".." ? ParentOf(real) : PathIn(real, rest.front());
    rest.pop_front();
    struct stat info;
    if (next.empty() || lstat(next.c_str(), &info) != 0 || S_ISDIR(info.st_mode)) {
      real = next;
      continue;
    }
    std::error_code no_link;
    const std::filesystem::path target = std::filesystem::read_symlink(next, no_link);
    if (no_link || ++links > kLinksFollowedMax) return std::nullopt;
    if (target.is_absolute()) real.clear();
    const std::deque<std::string> parts = PartsOf(target);
    rest.insert(rest.begin(), parts.begin(), parts.end());
  }
  return real;
}

std::optional<std::string> MakeRealFolder(const std::string& path) {
  std::optional<std::string> real = RealFolder(path);
  if (!real) {
    const auto parent = MakeRealFolder(ParentOf(path));
    if (!parent) return std::nullopt;
    const std::string last = PathIn(*parent, std::filesystem::path(path).filename());
    real = RealFolder(last);
    if (!real && unlink(last.c_str()) != 0) return std::nullopt;
    if (!real) real = last;
  }
  if (IsFolder(*real)) return real;
  std::string made;
  for (const std::string& part : PartsOf(*real)) {
    made = PathIn(made, part);
    if (mkdir(made.c_str(), 0755) != 0 && errno != EEXIST) return std::nullopt;
  }
  return real;
}

}  // namespace hs::bundle

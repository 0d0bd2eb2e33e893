#include "wire/compose/folder_volumes.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "core/volumes/paths.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

using FolderVolumes = std::map<std::string, FolderVolume>;

constexpr std::string_view kOneFileSuffix = ".-file";

// `postgres/data` of the stack shop: shop.postgres.data. No other name of a volume has a dot after the stack's.
std::string VolumeOf(std::string_view stack, std::string_view path) {
  std::string name = fmt::format("{}.", stack);
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    for (const char c : part == ".." ? std::string_view("up") : part) {
      if (c == '.') name += '.';  // doubled, so that a.b is not a/b
      name += IsWord({&c, 1}, "_-.", 1) ? c : '_';
    }
    if (!rest.empty()) name += '.';
  }
  return path.empty() ? name + "." : name;
}

// The reverse. Names lose some characters, so the paths that the file mounts are tried first.
std::string PathOfVolume(const std::string& stack, std::string_view name,
                         const std::set<std::string>& mounted) {
  for (std::string path : mounted) {
    for (; !path.empty(); path = ParentPath(path)) {
      if (VolumeOf(stack, path) == name) return path;
    }
  }
  name.remove_prefix(stack.size() + 1);
  std::string path;
  if (name == ".") return path;
  for (; name.starts_with("up.") && !name.starts_with("up.."); name.remove_prefix(3)) path += "../";
  if (name == "up") return path + "..";
  while (!name.empty()) {
    const std::size_t dots = std::min(name.find_first_not_of('.'), name.size());
    path +=
        dots == 0 ? std::string(1, name.front()) : std::string(dots % 2, '/') + std::string(dots / 2, '.');
    name.remove_prefix(std::max<std::size_t>(dots, 1));
  }
  return path;
}

FolderVolumes ByPath(const std::string& stack, const std::set<std::string>& names,
                     const std::set<std::string>& mounted) {
  FolderVolumes volumes;
  for (const std::string& name : names) {
    std::string_view plain = name;
    const bool one_file = plain.ends_with(kOneFileSuffix);
    if (one_file) plain.remove_suffix(kOneFileSuffix.size());
    if (plain.starts_with(stack + "."))
      volumes.emplace(PathOfVolume(stack, plain, mounted), FolderVolume{name, one_file});
  }
  return volumes;
}

// The deepest one at or above the path.
FolderVolumes::const_iterator VolumeAbove(const FolderVolumes& volumes, const std::string& path) {
  auto deepest = volumes.end();
  for (auto each = volumes.begin(); each != volumes.end(); ++each) {
    if (PathWithin(each->first, path)) deepest = each;
  }
  return deepest;
}

}  // namespace

FolderVolumes ChooseFolderVolumes(const std::string& stack, const std::map<std::string, bool>& written,
                                  const std::set<std::string>& mounted, const KnownVolumes& known) {
  const FolderVolumes in_use = ByPath(stack, known.in_use, mounted);
  FolderVolumes existing = in_use;
  for (const auto& [path, volume] : ByPath(stack, known.stored, mounted)) {
    // An unused volume inside a used one is older than what the services see at its path.
    if (VolumeAbove(in_use, path) == in_use.end()) existing.emplace(path, volume);
  }
  FolderVolumes chosen;
  for (const auto& [path, file] : written) {  // a folder stands before those in it
    if (const auto home = VolumeAbove(existing, path); home != existing.end()) {
      chosen.insert(*home);
    } else if (VolumeAbove(chosen, path) == chosen.end()) {
      chosen.emplace(path,
                     FolderVolume{VolumeOf(stack, path) + std::string(file ? kOneFileSuffix : ""), file});
    }
  }
  for (const auto& inner : existing) {
    if (VolumeAbove(chosen, inner.first) != chosen.end()) chosen.insert(inner);
  }
  return chosen;
}

}  // namespace hs::compose

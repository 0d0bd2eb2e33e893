// Compares normalised paths, absolute or relative. The empty path is the root of all relative paths.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hs {

// Returns `path` relative to `folder`: "b" for a/b in a, empty for the folder itself, and nothing for a path
// outside it.
inline std::optional<std::string_view> PathWithin(std::string_view folder, std::string_view path) {
  if (folder.empty()) return path == ".." || path.starts_with("../") ? std::nullopt : std::optional(path);
  if (folder.ends_with('/')) folder.remove_suffix(1);
  if (!path.starts_with(folder)) return std::nullopt;
  path.remove_prefix(folder.size());
  if (path.empty()) return path;
  return path.starts_with('/') ? std::optional(path.substr(1)) : std::nullopt;
}

// Returns whether one of the path's names is "..".
inline bool HasDotDot(std::string_view path) {
  return path == ".." || path.starts_with("../") || path.ends_with("/..") || path.contains("/../");
}

inline std::string ParentPath(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

inline std::string ChildPath(const std::string& folder, std::string_view name) {
  return folder + (folder.empty() || name.empty() || folder.ends_with('/') ? "" : "/") + std::string(name);
}

}  // namespace hs

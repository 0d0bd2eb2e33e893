// Paths of a layer's entries in the tree that it is unpacked into, which is the root of this process.
//
// A path is as a/b, and "" is the root. A real path has no symbolic link among its folders.
#pragma once

#include <optional>
#include <string>

namespace hs::bundle {

// From a name in the archive. Nothing: it leads above the root.
std::optional<std::string> PathOfEntry(const std::string& name);

std::string PathIn(const std::string& folder, const std::string& name);

// The real path of a folder, which need not exist. Nothing: a file or a loop of links is in the way.
std::optional<std::string> RealFolder(const std::string& path);

// The same, and what is missing is made. A file in the way, or a link to one, is replaced, as overlayfs would hide it.
// Nothing: errno says why.
std::optional<std::string> MakeRealFolder(const std::string& path);

// It does not follow a link at the end.
bool IsFolder(const std::string& path);

}  // namespace hs::bundle

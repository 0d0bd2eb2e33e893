// Which files of this box `data put` means, and what their objects are called.
//
// Folders are walked without following links to folders, so that a loop of links ends. What cannot be an object is listed
// with its reason: people delete what they believe to be kept.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace hs {

struct LocalFile {
  std::filesystem::path path;
  std::string name;  // of the object
  std::uint64_t size = 0;
};

struct LeftOut {
  std::string path;  // fit for a terminal
  std::string why;
  bool is_loss = false;  // a file with content, unlike a pipe or a link that leads to nothing
};

struct LocalFiles {
  std::vector<LocalFile> files;  // in the order of names
  std::vector<LeftOut> left_out;
};

// `to`: the names begin so; empty for those of the paths themselves. Throws CliError where a path leads to nothing, `to` is
// no name, or two files would have the same name.
LocalFiles FindFiles(const std::vector<std::string>& paths, const std::string& to);

// A path of this box for people: without control characters, and as UTF-8.
std::string ShownPath(const std::filesystem::path& path);

}  // namespace hs

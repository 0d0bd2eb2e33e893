// The package files of one command: checked, and held in memory so that all boxes get the same bytes.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "app/install/shell.h"
#include "core/install/answers.h"

namespace hs::install {

class PackageFiles {
 public:
  // Both throw CliError, which names the file.
  void Read(const std::vector<std::string>& paths);
  // Makes a package of what is installed on this box: a Debian package of one, an archive of an archive.
  void RepackInstalled();

  std::span<const Package> all() const { return packages_; }
  // What an action needs to install `package`, which is one of all(), or nothing.
  Variables VariablesOf(const Package* package) const;
  std::string_view BytesOf(const Package* package) const;

 private:
  void Add(const std::string& path, const std::string& name);

  std::vector<Package> packages_;
  std::vector<std::string> bytes_;  // in the same order
};

}  // namespace hs::install

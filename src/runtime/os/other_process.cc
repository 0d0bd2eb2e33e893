#include "runtime/os/other_process.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/text.h"
#include "runtime/os/files.h"

namespace hs {

// A line of `maps` has the permissions, and ends with the path and a mark if that file was unlinked.
bool RunsReplacedCode(pid_t pid) {
  constexpr std::string_view kUnlinked = " (deleted)";
  const std::string maps = ReadFile("/proc/" + std::to_string(pid) + "/maps").value_or("");
  if (!maps.contains(kUnlinked)) return false;
  return std::ranges::any_of(Split(maps, '\n'), [&](std::string_view line) {
    if (!line.ends_with(kUnlinked) || !line.contains(" r-xp ") || !line.contains('/')) return false;
    line.remove_suffix(kUnlinked.size());
    return access(std::string(line.substr(line.find('/'))).c_str(), F_OK) == 0;
  });
}

pid_t FindProcess(const std::string& word, const std::string& path) {
  constexpr std::size_t kStartField = 20;  // of `stat`, counted from the end of the program's name
  const std::string tail = word + '\0' + path + '\0';
  std::pair<std::uint64_t, pid_t> youngest;
  for (const std::filesystem::path& folder : PathsIn("/proc")) {
    std::pair<std::uint64_t, pid_t> found;
    struct stat owner {};
    std::error_code error;
    // In a container, the same path names another file.
    if (!ReadInteger(folder.filename().native(), found.second) ||
        !ReadFile(folder / "cmdline").value_or("").ends_with(tail) || stat(folder.c_str(), &owner) != 0 ||
        owner.st_uid != geteuid() ||
        !std::filesystem::equivalent(folder.native() + "/root" + path, path, error))
      continue;
    const std::string status = ReadFile(folder / "stat").value_or("");
    const auto fields =
        Split(std::string_view(status).substr(std::min(status.rfind(')'), status.size())), ' ');
    if (fields.size() > kStartField && ReadInteger(fields[kStartField], found.first))
      youngest = std::max(youngest, found);
  }
  return youngest.second;
}

}  // namespace hs

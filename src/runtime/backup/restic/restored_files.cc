#include "runtime/backup/restic/restored_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <set>

#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr off_t kHoleBytes = 1 << 20;
constexpr std::size_t kHoleProbeBytes = 512;  // spares reading the rest of a block with data

// Follows no symbolic link.
Result<void> VisitRestoredFiles(const fs::path& target,
                                const std::function<void(const fs::path&, const struct stat&)>& visit) {
  std::error_code error;
  for (fs::recursive_directory_iterator it(target, error), end; !error && it != end; it.increment(error)) {
    struct stat about {};
    if (lstat(it->path().c_str(), &about) != 0) return SystemError(it->path());
    if (S_ISREG(about.st_mode)) visit(it->path(), about);
  }
  if (error) return SystemError(target, error.value());
  return {};
}

bool HasOnlyZeros(int file, off_t offset, std::size_t size) {
  std::string bytes(size, '\1');
  return pread(file, bytes.data(), size, offset) > 0 && bytes.find_first_not_of('\0') == std::string::npos;
}

}  // namespace

Result<std::vector<std::string>> DeleteDamagedFiles(const fs::path& target, const RestoreErrors& errors) {
  const auto location = [&](const fs::path& file) { return file.native().substr(target.native().size()); };
  std::set<std::string> reported;
  for (const auto& readings : errors.readings) reported.insert(readings.begin(), readings.end());
  std::set<ino_t> damaged;  // a file may have several names
  auto visited = VisitRestoredFiles(target, [&](const fs::path& file, const struct stat& about) {
    if (reported.contains(location(file))) damaged.insert(about.st_ino);
  });
  std::set<std::string> missing;
  bool has_intact = false;
  if (visited) {
    visited = VisitRestoredFiles(target, [&](const fs::path& file, const struct stat& about) {
      if (damaged.contains(about.st_ino)) missing.insert(location(file));
      has_intact = has_intact || !damaged.contains(about.st_ino);
    });
  }
  if (!visited) return std::unexpected(visited.error());
  if (!has_intact) return BadInput("no file of the backup can be read");
  for (const std::string& path : missing) {
    if (unlink((target.native() + path).c_str()) != 0) return SystemError(path);
  }
  for (const auto& readings : errors.readings) {
    if (std::ranges::none_of(readings, [&](const std::string& path) { return missing.contains(path); }))
      missing.insert(readings.front());
  }
  std::vector<std::string> paths;
  for (const std::string& path : missing) paths.push_back(path.substr(path.find('/', 1) + 1));
  return paths;
}

void RestoreHoles(const fs::path& target, const std::stop_token& stop) {
  (void)VisitRestoredFiles(target, [&](const fs::path& path, const struct stat& about) {
    if (about.st_size < kHoleBytes) return;
    const Fd file(open(path.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
    // A write would clear a file's capabilities, and its set-user-ID bit.
    if (!file || (about.st_mode & (S_IXUSR | S_ISUID | S_ISGID)) != 0) return;
    for (off_t at = 0; at + kHoleBytes <= about.st_size && !stop.stop_requested(); at += kHoleBytes) {
      if (HasOnlyZeros(file.get(), at, kHoleProbeBytes) && HasOnlyZeros(file.get(), at, kHoleBytes) &&
          fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at, kHoleBytes) != 0)
        break;
    }
    const timespec times[] = {about.st_atim, about.st_mtim};
    futimens(file.get(), times);
  });
}

}  // namespace hs

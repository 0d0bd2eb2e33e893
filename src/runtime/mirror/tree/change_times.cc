#include "runtime/mirror/tree/change_times.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "runtime/os/clock.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

// Four times the kernel's timeout of a request.
constexpr Duration kLongestDirectWrite = 2min;

std::set<Inode> FilesOpenForDirectWrites() {
  std::set<Inode> files;
  for (const std::filesystem::path& process : PathsIn("/proc")) {
    if (process.filename().native().find_first_not_of("0123456789") != std::string::npos) continue;
    for (const std::filesystem::path& info : PathsIn(process / "fdinfo")) {
      const std::string text = ReadFile(info).value_or("");
      const std::size_t line = text.find("flags:");
      const long flags = line == std::string::npos ? 0 : std::strtol(text.c_str() + line + 6, nullptr, 8);
      if ((flags & O_DIRECT) == 0 || (flags & O_ACCMODE) == O_RDONLY) continue;
      if (struct stat about{}; ::stat((process / "fd" / info.filename()).c_str(), &about) == 0)
        files.insert(InodeOf(about));
    }
  }
  return files;
}

// A write holds the file's lock, also while the kernel throttles it. ext4 and btrfs take that lock to seek data, and xfs to read.
bool AwaitBufferedWrite(int file) {
  char byte = 0;
  return (::lseek(file, 0, SEEK_DATA) >= 0 || errno == ENXIO) && ::pread(file, &byte, 1, 0) >= 0;
}

}  // namespace

ChangeTimes::ChangeTimes(Duration longest_tick)
    : began_ns_(WallNow() * 1'000'000), longest_tick_(longest_tick), direct_(FilesOpenForDirectWrites()) {}

Result<bool> ChangeTimes::Arm(int file, const Listed& listed, const std::string& path) const {
  const Duration rest = direct_.contains(listed.inode) ? kLongestDirectWrite : longest_tick_;
  if (listed.changed_ns >= began_ns_ - ToMs(rest) * 1'000'000) return false;
  struct statfs system {};
  if (::fstatfs(file, &system) != 0) return SystemError(path);
  if (system.f_type != EXT4_SUPER_MAGIC && system.f_type != XFS_SUPER_MAGIC &&
      system.f_type != BTRFS_SUPER_MAGIC)
    return false;
  constexpr unsigned kAllPages =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  if (listed.inode.type == S_IFREG &&
      (!AwaitBufferedWrite(file) || ::sync_file_range(file, 0, 0, kAllPages) != 0))
    return SystemError(path);
  return true;
}

}  // namespace hs::mirror

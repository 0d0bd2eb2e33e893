#include "runtime/bundle/archive/across_mounts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <memory>

#include "runtime/os/fd.h"

namespace hs::bundle {
namespace {

constexpr int kFolderFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;

struct CloseListing {
  void operator()(DIR* listing) const { closedir(listing); }
};

bool CopyLooks(const struct stat& info, int to, const char* name) {
  const timespec times[2] = {info.st_atim, info.st_mtim};
  if (geteuid() == 0 && fchownat(to, name, info.st_uid, info.st_gid, AT_SYMLINK_NOFOLLOW) != 0) return false;
  if (!S_ISLNK(info.st_mode) && fchmodat(to, name, info.st_mode & 07777, 0) != 0) return false;
  return utimensat(to, name, times, AT_SYMLINK_NOFOLLOW) == 0;
}

// Anything but a directory.
bool CopyEntry(int from, const char* name, const struct stat& info, int to, const char* as) {
  if (S_ISLNK(info.st_mode)) {
    char target[PATH_MAX + 1] = {};
    return readlinkat(from, name, target, PATH_MAX) >= 0 && symlinkat(target, to, as) == 0;
  }
  if (!S_ISREG(info.st_mode)) return mknodat(to, as, info.st_mode, info.st_rdev) == 0;
  const Fd source(openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  const Fd copy(source ? openat(to, as, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1);
  if (!copy) return false;
  ssize_t sent = 1;
  while (sent > 0) sent = sendfile(copy.get(), source.get(), nullptr, 1 << 30);
  return sent == 0 && fsync(copy.get()) == 0;
}

bool CopyFolder(int from, const char* name, int to, const char* as) {
  if (mkdirat(to, as, 0700) != 0) return false;
  const Fd copy(openat(to, as, kFolderFlags));
  const std::unique_ptr<DIR, CloseListing> listing(copy ? fdopendir(openat(from, name, kFolderFlags))
                                                        : nullptr);
  if (!listing) return false;
  while (true) {
    errno = 0;
    const dirent* item = readdir(listing.get());
    if (item == nullptr) return errno == 0;
    const std::string inner = item->d_name;
    if (inner != "." && inner != ".." && !CopyAcrossMounts(dirfd(listing.get()), inner, copy.get(), inner))
      return false;
  }
}

}  // namespace

bool CopyAcrossMounts(int from, const std::string& name, int to, const std::string& as) {
  struct stat info {};
  if (fstatat(from, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) return false;
  if (S_ISDIR(info.st_mode))
    return CopyFolder(from, name.c_str(), to, as.c_str()) && CopyLooks(info, to, as.c_str());
  const std::string draft = ".homeostat-" + std::to_string(getpid());
  if (CopyEntry(from, name.c_str(), info, to, draft.c_str()) && CopyLooks(info, to, draft.c_str()) &&
      renameat(to, draft.c_str(), to, as.c_str()) == 0)
    return true;
  const int error = errno;
  unlinkat(to, draft.c_str(), 0);
  errno = error;
  return false;
}

}  // namespace hs::bundle

#include "runtime/crypto/data_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/text.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

std::unexpected<Error> FileError(const std::string& what, const std::string& path, int error) {
  std::string message = what + " " + path + ": " + std::strerror(error);
  if (error == ENOSPC || error == EDQUOT)
    message += "; free some space, or name another directory with --data";
  if (error == EROFS || error == EACCES || error == EPERM)
    message += "; name a writable directory with --data";
  return Fail(error == ENOSPC || error == EDQUOT ? Reaction::kRetryLater : Reaction::kFixInput,
              std::move(message));
}

// mkdir -p, private.
int MakeDirectories(const std::string& path) {
  for (std::size_t slash = 1; slash != std::string::npos;) {
    slash = path.find('/', slash + 1);
    if (::mkdir(path.substr(0, slash).c_str(), 0700) != 0 && errno != EEXIST) return errno;
  }
  return 0;
}

}  // namespace

Result<DataDir> DataDir::Open(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  if (const int error = MakeDirectories(path))
    return FileError("cannot make the data directory", path, error);
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return FileError("cannot use the data directory", path, errno);
  if (!S_ISDIR(info.st_mode)) return FileError("cannot use the data directory", path, ENOTDIR);
  if ((info.st_mode & 077) != 0 && ::chmod(path.c_str(), 0700) != 0) {
    return FileError("cannot restrict the permissions of the data directory", path, errno);
  }
  const std::string lock_path = path + "/lock";
  const int fd = ::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return FileError("cannot write to the data directory: cannot open", lock_path, errno);
  DataDir directory(path, fd);
  if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return FileError("cannot lock", lock_path, errno);
    const std::string holder(Trim(ReadAll(fd, lock_path).value_or("")));
    return Fail(Reaction::kRetryLater, "the data directory " + path + " is in use by " +
                                           (holder.empty() ? "another homeostat" : "process " + holder) +
                                           "; stop it, or name another directory with --data");
  }
  const std::string pid = std::to_string(::getpid()) + "\n";
  // The number serves only the message above, so a full disk goes without it.
  if (::ftruncate(fd, 0) != 0 && errno != ENOSPC) return FileError("cannot write", lock_path, errno);
  if (!WriteAll(fd, pid) && errno != ENOSPC && errno != EDQUOT)
    return FileError("cannot write", lock_path, errno);
  return directory;
}

DataDir::~DataDir() {
  if (lock_fd_ >= 0) ::close(lock_fd_);
}
DataDir::DataDir(DataDir&& other) noexcept
    : path_(std::move(other.path_)), lock_fd_(std::exchange(other.lock_fd_, -1)) {}
DataDir& DataDir::operator=(DataDir&& other) noexcept {
  std::swap(path_, other.path_);
  std::swap(lock_fd_, other.lock_fd_);
  return *this;
}

bool DataDir::Has(std::string_view name) const { return ::access(PathOf(name).c_str(), F_OK) == 0; }

Result<std::string> DataDir::Read(std::string_view name) const {
  const std::string path = PathOf(name);
  Result<std::string> bytes = ReadFile(path);
  if (const int error = errno; !bytes) return FileError("cannot read", path, error);
  return bytes;
}

Result<void> DataDir::Write(std::string_view name, std::string_view bytes) const {
  const std::string path = PathOf(name);
  if (ReplaceFile(path, bytes, 0600, Synced::kYes)) return {};
  const int error = errno;
  return FileError("cannot write", path, error);
}

void DataDir::Remove(std::string_view name) const { ::unlink(PathOf(name).c_str()); }

}  // namespace hs

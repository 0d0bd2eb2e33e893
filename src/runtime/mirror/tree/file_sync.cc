#include "runtime/mirror/tree/file_sync.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <string_view>

#include "base/hash.h"
#include "base/text.h"
#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

constexpr std::uint64_t kPieceBytes = 64 << 10;
constexpr std::size_t kPageBytes = 4096;
constexpr std::uint64_t kRoomCheckEveryBytes = 4 << 20;

// Reads up to `size` bytes. Fewer mean the end of the file.
bool ReadPiece(int fd, std::uint64_t offset, std::size_t size, std::string& bytes) {
  bytes.resize(size);
  for (std::size_t done = 0; done < size;) {
    const ssize_t got = ::pread(fd, bytes.data() + done, size - done, static_cast<off_t>(offset + done));
    if (got < 0) return false;
    if (got == 0) bytes.resize(size = done);
    done += static_cast<std::size_t>(got);
  }
  return true;
}

bool WritePiece(int fd, std::uint64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t put = ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (put < 0) return false;
    offset += static_cast<std::uint64_t>(put);
    bytes.remove_prefix(static_cast<std::size_t>(put));
  }
  return true;
}

// Where the next data or hole begins, and at most `end`. -1: an error.
off_t SeekUpTo(int fd, off_t from, int whence, off_t end) {
  const off_t found = ::lseek(fd, from, whence);
  return found < 0 && errno == ENXIO ? end : std::min(found, end);
}

bool MakeHole(int fd, off_t begin, off_t end) {
  if (begin == end) return true;
  const off_t data = SeekUpTo(fd, begin, SEEK_DATA, end);
  return data == end ||
         (data >= 0 && ::fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, data, end - data) == 0);
}

using ExtendedAttributes = std::map<std::string, std::string>;

Result<ExtendedAttributes> ExtendedAttributesOf(const std::string& file, const std::string& path) {
  static std::array<char, XATTR_LIST_MAX> keys;
  static std::array<char, XATTR_SIZE_MAX> value;
  ExtendedAttributes attributes;
  const ssize_t size = ::listxattr(file.c_str(), keys.data(), keys.size());
  if (size < 0 && errno == ENOTSUP) return attributes;
  if (size < 0) return SystemError(path);
  for (std::string_view rest(keys.data(), static_cast<std::size_t>(size)); !rest.empty();) {
    const std::string key(TakeUpTo(rest, '\0'));
    if (key == "security.selinux") continue;  // the label belongs to the place
    const ssize_t got = ::getxattr(file.c_str(), key.c_str(), value.data(), value.size());
    if (got < 0 && errno != ENODATA) return SystemError(path);
    if (got >= 0) attributes[key].assign(value.data(), static_cast<std::size_t>(got));
  }
  return attributes;
}

Result<void> SyncExtendedAttributes(const std::string& from, const std::string& to, const std::string& path) {
  const Result<ExtendedAttributes> wanted = ExtendedAttributesOf(from, path);
  const Result<ExtendedAttributes> found = ExtendedAttributesOf(to, path);
  if (!wanted || !found) return std::unexpected(wanted ? found.error() : wanted.error());
  for (const auto& [key, value] : *found) {
    if (!wanted->contains(key) && ::removexattr(to.c_str(), key.c_str()) != 0) return SystemError(path);
  }
  for (const auto& [key, value] : *wanted) {
    if (::setxattr(to.c_str(), key.c_str(), value.data(), value.size(), 0) == 0) continue;
    // Some belong to one kind of file system, such as btrfs.compression.
    const bool portable =
        key.starts_with("user.") || key.starts_with("system.posix_acl") || key == "security.capability";
    if (portable || errno != ENOTSUP) return SystemError(path);
  }
  return {};
}

}  // namespace

Result<std::vector<PieceDigest>> ContentSync::Run(int from, int to, const std::vector<PieceDigest>& known,
                                                  const std::string& path) {
  const off_t size = ::lseek(from, 0, SEEK_END);
  const off_t old_size = ::lseek(to, 0, SEEK_END);
  if (size < 0 || old_size < 0 || (size != old_size && ::ftruncate(to, size) != 0)) return SystemError(path);
  std::vector<PieceDigest> digests;
  for (off_t done = 0; done < size;) {
    const off_t data = SeekUpTo(from, done, SEEK_DATA, size);
    if (data < 0 || !MakeHole(to, done, data)) return SystemError(path);
    done = data == size ? size : SeekUpTo(from, data, SEEK_HOLE, size);
    if (done < 0) return SystemError(path);
    const auto end = static_cast<std::uint64_t>(done);
    for (auto offset = static_cast<std::uint64_t>(data); offset < end; offset += piece_.size()) {
      if (!ReadPiece(from, offset, std::min(kPieceBytes - offset % kPieceBytes, end - offset), piece_))
        return SystemError(path);
      if (piece_.empty()) return digests;  // it was cut meanwhile, which changed its ctime
      read_bytes_ += piece_.size();
      digests.push_back({offset, Hash64(piece_)});
      const auto old = std::ranges::lower_bound(known, offset, {}, &PieceDigest::offset);
      if (old != known.end() && old->offset == offset && old->digest == digests.back().digest) continue;
      if (!HasRoom(to) || !WriteDifferences(to, offset, offset < static_cast<std::uint64_t>(old_size)))
        return SystemError(path);
    }
  }
  return digests;
}

bool ContentSync::WriteDifferences(int to, std::uint64_t offset, bool compares) {
  found_.clear();
  if (compares && !ReadPiece(to, offset, piece_.size(), found_)) return false;
  const std::string_view piece = piece_;
  const std::string_view found = found_;
  const auto differs = [&](std::size_t at) {
    return at >= found.size() || piece.substr(at, kPageBytes) != found.substr(at, kPageBytes);
  };
  for (std::size_t at = 0; at < piece.size(); at += kPageBytes) {
    const std::size_t first = at;
    while (at < piece.size() && differs(at)) at += kPageBytes;
    const std::string_view run = piece.substr(first, at - first);
    if (!WritePiece(to, offset + first, run)) return false;
    written_bytes_ += run.size();
  }
  if (!ReadPiece(to, offset, piece_.size(), found_)) return false;
  errno = EIO;
  return found_ == piece_;
}

bool ContentSync::HasRoom(int to) {
  if (left_free_bytes_ == 0 || written_bytes_ < room_check_at_bytes_) return true;
  room_check_at_bytes_ = written_bytes_ + kRoomCheckEveryBytes;
  struct statvfs disk {};
  if (::fstatvfs(to, &disk) != 0) return false;
  errno = ENOSPC;
  return std::uint64_t{disk.f_bavail} * disk.f_frsize >= left_free_bytes_;
}

// The owner goes first, since a change of it clears set-user-id and capabilities. An ACL changes the mode.
Result<void> SyncAttributes(int from, int to, const std::string& path) {
  const std::string target = PathOfDescriptor(to);
  struct stat about {};
  if (::fstat(from, &about) != 0 || ::fchownat(to, "", about.st_uid, about.st_gid, AT_EMPTY_PATH) != 0)
    return SystemError(path);
  if (auto synced = SyncExtendedAttributes(PathOfDescriptor(from), target, path); !synced) return synced;
  const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, about.st_mtim};
  if ((!S_ISLNK(about.st_mode) && ::chmod(target.c_str(), about.st_mode & 07777) != 0) ||
      ::utimensat(AT_FDCWD, target.c_str(), times.data(), 0) != 0)
    return SystemError(path);
  return {};
}

std::string PathOfDescriptor(int fd) { return "/proc/self/fd/" + std::to_string(fd); }

}  // namespace hs::mirror

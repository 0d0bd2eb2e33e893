#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>

#include "base/hash.h"
#include "base/ids.h"
#include "runtime/bundle/archive/tree.h"
#include "wire/names.h"

namespace hs::bundle {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPieceBytes = 1 << 20;

std::unexpected<Error> AboutTree(const std::string& path, const std::string& why) {
  return Fail(Reaction::kRetryLater, CleanText(path, 4096) + ": " + why);
}

class TreeFile {
 public:
  explicit TreeFile(const std::string& path)
      : fd_(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)) {}
  ~TreeFile() {
    if (fd_ >= 0) close(fd_);
  }
  TreeFile(const TreeFile&) = delete;
  TreeFile& operator=(const TreeFile&) = delete;
  int get() const { return fd_; }

 private:
  int fd_;
};

// Its size says nothing about its content.
bool IsMadeByKernel(int fd) {
  struct statfs system {};
  if (fstatfs(fd, &system) != 0) return false;
  const auto kind = system.f_type;
  return kind == PROC_SUPER_MAGIC || kind == SYSFS_MAGIC || kind == CGROUP_SUPER_MAGIC ||
         kind == CGROUP2_SUPER_MAGIC;
}

// Calls `take` for each piece of the file. One without data is not read.
template <typename Take>
Result<void> ReadPieces(const std::string& path, int fd, std::uint64_t size, std::vector<char>& buffer,
                        const Take& take) {
  static const std::vector<char> kZeros(kPieceBytes);
  for (std::uint64_t done = 0; done < size;) {
    const std::size_t wanted = std::min<std::uint64_t>(kPieceBytes, size - done);
    const off_t data = lseek(fd, static_cast<off_t>(done), SEEK_DATA);
    const bool hole = data < 0 ? errno == ENXIO : static_cast<std::uint64_t>(data) >= done + wanted;
    for (std::size_t filled = 0; !hole && filled < wanted;) {
      const ssize_t got =
          pread(fd, buffer.data() + filled, wanted - filled, static_cast<off_t>(done + filled));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return AboutTree(path, std::strerror(errno));
      if (got == 0) return AboutTree(path, "became shorter while it was copied");
      filled += static_cast<std::size_t>(got);
    }
    if (Result<void> taken = take(std::string_view(hole ? kZeros.data() : buffer.data(), wanted)); !taken)
      return taken;
    done += wanted;
  }
  return {};
}

// Calls `take(path, name, info)` for `path` and all below it, sorted, a directory before what is in it.
template <typename Take>
Result<void> WalkTree(const std::string& path, const std::string& name, const Take& take) {
  struct stat info {};
  if (lstat(path.c_str(), &info) != 0) return AboutTree(path, std::strerror(errno));
  if (Result<void> taken = take(path, name, info); !taken) return taken;
  if (!S_ISDIR(info.st_mode)) return {};
  std::vector<std::string> below;
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
    below.push_back(it->path().filename());
  if (error) return AboutTree(path, error.message());
  std::ranges::sort(below);
  for (const std::string& part : below) {
    if (Result<void> walked = WalkTree(path + "/" + part, name + "/" + part, take); !walked) return walked;
  }
  return {};
}

// Under its last name; "a/." and "." under ".".
template <typename Take>
Result<void> WalkAll(const std::vector<std::string>& paths, const Take& take) {
  for (std::string path : paths) {
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    const std::string last = path.substr(path.rfind('/') + 1);
    if (last == "..") return BadInput(path + ": leads upwards");
    if (last.empty()) path = "/.";
    if (Result<void> walked = WalkTree(path, last.empty() ? "." : last, take); !walked) return walked;
  }
  return {};
}

class TreeSaver {
 public:
  ~TreeSaver() {
    if (links_ != nullptr) archive_entry_linkresolver_free(links_);
    if (disk_ != nullptr) archive_read_free(disk_);
    if (writer_ != nullptr) archive_write_free(writer_);
  }

  Result<void> Run(int out_fd, const std::string& pack, const std::vector<std::string>& paths) {
    writer_ = archive_write_new();
    disk_ = archive_read_disk_new();
    links_ = archive_entry_linkresolver_new();
    const bool ready = writer_ != nullptr && disk_ != nullptr && links_ != nullptr &&
                       archive_write_set_format_pax(writer_) == ARCHIVE_OK &&
                       archive_write_set_options(writer_, "pax:xattrheader=SCHILY") == ARCHIVE_OK &&
                       AddFilter(pack) && archive_read_disk_set_symlink_physical(disk_) == ARCHIVE_OK &&
                       archive_read_disk_set_behavior(disk_, ARCHIVE_READDISK_NO_FFLAGS) == ARCHIVE_OK &&
                       archive_write_set_bytes_in_last_block(writer_, 1) == ARCHIVE_OK &&
                       archive_write_open_fd(writer_, out_fd) == ARCHIVE_OK;
    if (!ready) return Broken("cannot begin the archive");
    archive_entry_linkresolver_set_strategy(links_, ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE);
    auto saved = WalkAll(paths, [this](const std::string& path, const std::string& name,
                                       const struct stat& info) { return Add(path, name, info); });
    if (!saved) return saved;
    if (archive_write_close(writer_) != ARCHIVE_OK) return Broken("cannot end the archive");
    return {};
  }

 private:
  bool AddFilter(const std::string& pack) {
    if (pack == "gzip") return archive_write_add_filter_gzip(writer_) == ARCHIVE_OK;
    if (pack == "zstd") return archive_write_add_filter_zstd(writer_) == ARCHIVE_OK;
    if (pack == "xz") return archive_write_add_filter_xz(writer_) == ARCHIVE_OK;
    return pack.empty();
  }

  Result<void> Add(const std::string& path, const std::string& name, const struct stat& info) {
    if (S_ISSOCK(info.st_mode)) return {};
    const std::unique_ptr<TreeFile> file = S_ISREG(info.st_mode) ? std::make_unique<TreeFile>(path) : nullptr;
    if (file && file->get() < 0) return AboutTree(path, std::strerror(errno));
    if (file && IsMadeByKernel(file->get()))
      return AboutTree(
          path, "the kernel makes this file while it is read, so it cannot be copied. Read it with cat");
    archive_entry* entry = archive_entry_new();
    archive_entry_copy_sourcepath(entry, path.c_str());
    archive_entry_copy_pathname(entry, name.c_str());
    const int looked = archive_read_disk_entry_from_file(disk_, entry, file ? file->get() : -1, &info);
    archive_entry_unset_atime(entry);
    archive_entry_unset_ctime(entry);
    if (looked < ARCHIVE_WARN) {
      archive_entry_free(entry);
      return AboutTree(path, archive_error_string(disk_));
    }
    archive_entry* spare = nullptr;
    archive_entry_linkify(links_, &entry, &spare);
    const bool has_data = file && archive_entry_size(entry) > 0;
    const int header = archive_write_header(writer_, entry);
    archive_entry_free(entry);
    if (header < ARCHIVE_WARN) return Broken(path);
    return has_data ? AddData(path, file->get(), static_cast<std::uint64_t>(info.st_size)) : Result<void>();
  }

  // Holes are handed over as zeros, and left out by the writer, which knows where they are.
  Result<void> AddData(const std::string& path, int fd, std::uint64_t size) {
    return ReadPieces(path, fd, size, buffer_, [&](std::string_view piece) -> Result<void> {
      while (!piece.empty()) {
        const la_ssize_t wrote = archive_write_data(writer_, piece.data(), piece.size());
        if (wrote < 0) return Broken(path);
        if (wrote == 0) break;  // a hole up to the end
        piece.remove_prefix(static_cast<std::size_t>(wrote));
      }
      return {};
    });
  }

  std::unexpected<Error> Broken(const std::string& what) {
    const char* why = writer_ != nullptr ? archive_error_string(writer_) : nullptr;
    return AboutTree(what, why != nullptr ? why : "unknown error");
  }

  archive* writer_ = nullptr;
  archive* disk_ = nullptr;
  archive_entry_linkresolver* links_ = nullptr;
  std::vector<char> buffer_ = std::vector<char>(kPieceBytes);
};

class TreePrinter {
 public:
  Result<void> Add(const std::string& path, const std::string& name, const struct stat& info) {
    if (S_ISSOCK(info.st_mode)) return {};
    Take(name);
    for (const std::uint64_t number :
         {std::uint64_t{info.st_mode}, std::uint64_t{info.st_uid}, std::uint64_t{info.st_gid}})
      print_ = CombineHash(print_, number);
    if (!S_ISDIR(info.st_mode)) {
      print_ = CombineHash(print_, static_cast<std::uint64_t>(info.st_mtim.tv_sec));
      print_ = CombineHash(print_, static_cast<std::uint64_t>(info.st_mtim.tv_nsec));
    }
    if (info.st_nlink > 1 && !S_ISDIR(info.st_mode)) {
      const auto [first, fresh] = linked_.try_emplace(info.st_ino, name);
      Take(first->second);
      if (!fresh) return {};
    }
    if (Result<void> added = AddAttributes(path); !added) return added;
    if (S_ISLNK(info.st_mode)) {
      std::error_code error;
      Take(fs::read_symlink(path, error).string());
      return {};
    }
    if (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) print_ = CombineHash(print_, info.st_rdev);
    return S_ISREG(info.st_mode) ? AddData(path, static_cast<std::uint64_t>(info.st_size)) : Result<void>();
  }
  std::uint64_t print() const { return print_; }

 private:
  void Take(std::string_view text) { print_ = CombineHash(print_, Hash64(text)); }

  Result<void> AddAttributes(const std::string& path) {
    std::string names(64 << 10, '\0');
    const ssize_t size = llistxattr(path.c_str(), names.data(), names.size());
    names.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    std::vector<std::string> sorted;
    for (std::size_t at = 0; at < names.size(); at += sorted.back().size() + 1)
      sorted.emplace_back(names.c_str() + at);
    std::ranges::sort(sorted);
    for (const std::string& name : sorted) {
      if (name == "security.selinux") continue;  // the box's own
      const ssize_t got = lgetxattr(path.c_str(), name.c_str(), buffer_.data(), buffer_.size());
      if (got < 0) return AboutTree(path, std::strerror(errno));
      Take(name);
      Take({buffer_.data(), static_cast<std::size_t>(got)});
    }
    return {};
  }

  Result<void> AddData(const std::string& path, std::uint64_t size) {
    const TreeFile file(path);
    if (file.get() < 0) return AboutTree(path, std::strerror(errno));
    return ReadPieces(path, file.get(), size, buffer_, [this](std::string_view piece) {
      Take(piece);
      return Result<void>();
    });
  }

  std::uint64_t print_ = 0;
  std::map<ino_t, std::string> linked_;
  std::vector<char> buffer_ = std::vector<char>(kPieceBytes);
};

}  // namespace

Result<void> SaveTree(int out_fd, const std::string& pack, const std::vector<std::string>& paths) {
  return TreeSaver().Run(out_fd, pack, paths);
}

Result<std::string> PrintOfTree(const std::vector<std::string>& paths) {
  TreePrinter printer;
  const auto walked = WalkAll(paths, [&](const std::string& path, const std::string& name,
                                         const struct stat& info) { return printer.Add(path, name, info); });
  if (!walked) return std::unexpected(walked.error());
  std::uint8_t bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(printer.print() >> (56 - 8 * i));
  return HexOf(bytes, sizeof bytes);
}

}  // namespace hs::bundle

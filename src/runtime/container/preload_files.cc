#include "runtime/container/preload_files.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <string_view>

#include "core/volumes/paths.h"
#include "runtime/bundle/bundle.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

// One name for each folder, so that a repeated merge removes what an interrupted one left.
constexpr const char* kIncomingName = ".homeostat-incoming";
constexpr std::size_t kSendBytesMax = 1 << 30;

// An O_PATH descriptor of the entry itself, also of a link.
Fd OpenBelow(const fs::path& root, const std::string& path) {
  Fd at(open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  for (const fs::path& part : fs::path(path)) {
    if (at) at = Fd(openat(at.get(), part.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  }
  return at;
}

// Leads to the opened entry, whatever has its name by then.
std::string NameOfOpen(const Fd& fd) { return fmt::format("/proc/self/fd/{}", fd.get()); }

PreloadFormat FormatOfFile(const std::string& file) {
  std::array<char, 4096> buffer{};
  std::ifstream in(file, std::ios::binary);
  in.read(buffer.data(), buffer.size());
  const std::string_view head(buffer.data(), static_cast<std::size_t>(in.gcount()));
  if (head.empty()) return PreloadFormat::kEmpty;
  if (head.starts_with("SQLite format 3")) return PreloadFormat::kSqlite;
  return head.find('\0') == std::string_view::npos ? PreloadFormat::kText : PreloadFormat::kBinary;
}

bool SetRights(const Fd& entry, const FileRights& rights) {
  struct stat info {};
  if (fstat(entry.get(), &info) != 0) return false;
  const bool same_owner = info.st_uid == rights.uid && info.st_gid == rights.gid;
  if (!same_owner && geteuid() == 0 && fchownat(entry.get(), "", rights.uid, rights.gid, AT_EMPTY_PATH) != 0)
    return false;
  return S_ISLNK(info.st_mode) || chmod(NameOfOpen(entry).c_str(), rights.mode) == 0;
}

// Makes a complete, synced copy of a file or a link under kIncomingName.
bool MakeIncoming(const Fd& folder, const fs::path& source, const FileRights& rights) {
  unlinkat(folder.get(), kIncomingName, 0);
  std::error_code no_link;
  const fs::path target = fs::read_symlink(source, no_link);
  if (!no_link) {
    return symlinkat(target.c_str(), folder.get(), kIncomingName) == 0 &&
           (geteuid() != 0 ||
            fchownat(folder.get(), kIncomingName, rights.uid, rights.gid, AT_SYMLINK_NOFOLLOW) == 0);
  }
  const Fd in(open(source.c_str(), O_RDONLY | O_CLOEXEC));
  if (!in) return false;
  const Fd out(openat(folder.get(), kIncomingName, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!out) return false;
  for (ssize_t sent = 1; sent != 0;) {
    sent = sendfile(out.get(), in.get(), nullptr, kSendBytesMax);
    if (sent < 0 && errno != EINTR) return false;
  }
  return SetRights(out, rights) && fsync(out.get()) == 0;
}

}  // namespace

Result<std::optional<PreloadEntry>> PreloadFiles::Read(
    const std::string& path, const std::function<bool(std::uint64_t)>& worth_reading) const {
  const Fd fd = OpenBelow(root_, path);
  if (!fd && (errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG))
    return std::optional<PreloadEntry>();
  struct stat info {};
  if (!fd || fstat(fd.get(), &info) != 0) return SystemError(root_ / path);
  PreloadEntry entry;
  entry.rights = {info.st_uid, info.st_gid, info.st_mode & 07777U};
  if (S_ISDIR(info.st_mode)) {
    entry.kind = PreloadKind::kFolder;
  } else if (S_ISLNK(info.st_mode)) {
    std::array<char, 4096> target{};
    const ssize_t length = readlinkat(fd.get(), "", target.data(), target.size());
    if (length < 0) return SystemError(root_ / path);
    entry.kind = PreloadKind::kLink;
    entry.content.assign(target.data(), static_cast<std::size_t>(length));
  } else if (!S_ISREG(info.st_mode)) {
    entry.kind = PreloadKind::kOther;
  } else {
    entry.bytes = static_cast<std::uint64_t>(info.st_size);
    if (!worth_reading(entry.bytes)) return std::optional(entry);
    const auto digest = DigestOfFile(NameOfOpen(fd));
    if (!digest) return SystemError(root_ / path);
    entry.content = digest->Hex();
    entry.format = FormatOfFile(NameOfOpen(fd));
  }
  return std::optional(entry);
}

Result<PreloadTree> PreloadFiles::ReadAll() const {
  std::vector<std::string> paths{""};
  std::error_code error;
  for (fs::recursive_directory_iterator it(root_, error), end; !error && it != end; it.increment(error))
    paths.push_back(it->path().lexically_relative(root_));
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", root_.string(), error.message()));
  PreloadTree tree;
  for (const std::string& path : paths) {
    const auto entry = Read(path, [](std::uint64_t) { return true; });
    if (!entry) return std::unexpected(entry.error());
    if (*entry) tree.emplace(path, **entry);
  }
  return tree;
}

Result<bool> PreloadFiles::Apply(const PreloadStep& step, const PreloadEntry* seen,
                                 const fs::path& from) const {
  const auto done = [&](bool worked) -> Result<bool> {
    if (worked) return true;
    if (errno == ENOENT || errno == ENOTDIR || errno == ENOTEMPTY || errno == EEXIST || errno == EISDIR)
      return false;
    return SystemError(root_ / step.path);
  };
  if (step.action == PreloadAction::kSetRights) {
    const Fd entry = OpenBelow(root_, step.path);
    return done(entry && SetRights(entry, step.rights));
  }
  const Fd folder = OpenBelow(root_, ParentPath(step.path));
  if (!folder) return done(false);
  const std::string name = fs::path(step.path).filename();
  std::error_code ignored;
  const bool puts = step.action == PreloadAction::kPut;
  const bool puts_folder = puts && fs::is_directory(fs::symlink_status(from / step.path, ignored));
  const auto replace = [&]() -> Result<bool> {
    if (puts && !puts_folder && !MakeIncoming(folder, from / step.path, step.rights)) return done(false);
    // As late as possible: another service of the volume may be running.
    const auto now =
        Read(step.path, [&](std::uint64_t bytes) { return seen != nullptr && seen->bytes == bytes; });
    if (!now) return std::unexpected(now.error());
    if (!HasSameContent(*now ? &**now : nullptr, seen)) return false;
    const bool was_folder = seen != nullptr && seen->kind == PreloadKind::kFolder;
    const bool clears = seen != nullptr && (!puts || puts_folder || was_folder);
    if (clears && unlinkat(folder.get(), name.c_str(), was_folder ? AT_REMOVEDIR : 0) != 0)
      return done(false);
    if (!puts) return true;
    if (!puts_folder) return done(renameat(folder.get(), kIncomingName, folder.get(), name.c_str()) == 0);
    if (mkdirat(folder.get(), name.c_str(), 0755) != 0) return done(false);
    const Fd made(openat(folder.get(), name.c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    return done(made && SetRights(made, step.rights));
  };
  Result<bool> replaced = replace();
  unlinkat(folder.get(), kIncomingName, 0);
  return replaced;
}

Result<void> PreloadFiles::Sync() const {
  const Fd root(open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root || syncfs(root.get()) != 0) return SystemError(root_);
  return {};
}

}  // namespace hs

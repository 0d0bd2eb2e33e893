#include "runtime/bundle/archive/file_entry.h"

#include <errno.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "base/hash.h"
#include "wire/names.h"

namespace hs::bundle {

Result<void> ForEachPiece(const FileEntry& entry,
                          const std::function<Result<void>(std::uint64_t, std::size_t)>& take) {
  for (const Extent& extent : entry.extents) {
    for (std::uint64_t done = 0; done < extent.bytes; done += kContentPieceBytes) {
      const std::size_t size = std::min<std::uint64_t>(kContentPieceBytes, extent.bytes - done);
      if (auto taken = take(extent.offset + done, size); !taken) return taken;
    }
  }
  return {};
}

Result<void> ReadExactly(const std::string& name, int fd, std::uint64_t offset, char* bytes,
                         std::size_t size) {
  for (std::size_t filled = 0; filled < size;) {
    const ssize_t got = pread(fd, bytes + filled, size - filled, static_cast<off_t>(offset + filled));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return FileErrno(name);
    if (got == 0) return FileError(name, "became shorter while it was copied");
    filled += static_cast<std::size_t>(got);
  }
  return {};
}

Result<void> WriteExactly(const std::string& name, int fd, std::uint64_t offset, std::string_view bytes) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t wrote =
        pwrite(fd, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (wrote < 0 && errno == EINTR) continue;
    if (wrote <= 0) return FileErrno(name);
    done += static_cast<std::size_t>(wrote);
  }
  return {};
}

Result<void> ReadContent(const FileEntry& entry, int fd, const TakePiece& take) {
  std::string piece;
  return ForEachPiece(entry, [&](std::uint64_t offset, std::size_t size) {
    piece.resize(size);
    const Result<void> filled = ReadExactly(entry.name, fd, offset, piece.data(), size);
    return filled ? take(offset, piece) : filled;
  });
}

void EntryDigest::Add(std::string_view piece) { value_ = CombineHash(value_, Hash64(piece)); }

void EntryDigest::Add(const FileEntry& entry) {
  const auto add = [this](auto... numbers) {
    ((value_ = CombineHash(value_, static_cast<std::uint64_t>(numbers))), ...);
  };
  const TreeOwner owner = entry.owner.value_or(TreeOwner{});
  const timespec mtime = entry.mtime.value_or(timespec{});
  Add(entry.name);
  Add(entry.target);
  add(entry.type, entry.mode, owner.uid, owner.gid, mtime.tv_sec, mtime.tv_nsec, entry.device, entry.size);
  for (const Extent& extent : entry.extents) add(extent.offset, extent.bytes);
  for (const auto& [key, bytes] : entry.attributes) {
    Add(key);
    Add(bytes);
  }
}

std::unexpected<Error> FileError(const std::string& name, const std::string& why) {
  constexpr std::size_t kShownMax = 1024;  // the reason must fit into a message of 4 KiB
  const std::string shown = name.size() > kShownMax ? "..." + name.substr(name.size() - kShownMax) : name;
  return Fail(Reaction::kRetryLater, CleanText(shown, shown.size()) + ": " + why);
}

std::unexpected<Error> FileErrno(const std::string& name) { return FileError(name, std::strerror(errno)); }

}  // namespace hs::bundle

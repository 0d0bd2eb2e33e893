#include <errno.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/hash.h"
#include "runtime/bundle/archive/tar_writer.h"
#include "runtime/bundle/archive/tree.h"
#include "runtime/bundle/archive/tree_walk.h"

namespace hs::bundle {
namespace {

// Boxes of different versions compare prints, so the way it is computed never changes.
class TreePrinter {
 public:
  Result<void> Add(const WalkedFile& file) {
    const struct stat& info = file.info;
    Take(file.name);
    for (const std::uint64_t number :
         {std::uint64_t{info.st_mode}, std::uint64_t{info.st_uid}, std::uint64_t{info.st_gid}})
      print_ = CombineHash(print_, number);
    if (!S_ISDIR(info.st_mode)) {
      print_ = CombineHash(print_, static_cast<std::uint64_t>(info.st_mtim.tv_sec));
      print_ = CombineHash(print_, static_cast<std::uint64_t>(info.st_mtim.tv_nsec));
    }
    if (info.st_nlink > 1 && !S_ISDIR(info.st_mode)) {
      const auto [first, fresh] = linked_.try_emplace({info.st_dev, info.st_ino}, file.name);
      Take(first->second);
      if (!fresh) return {};
    }
    const auto attributes = ReadAttributes(file);
    if (!attributes) return std::unexpected(attributes.error());
    for (const auto& [key, value] : *attributes) {
      Take(key);
      Take(value);
    }
    if (S_ISLNK(info.st_mode)) {
      const auto target = ReadLink(file);
      if (!target) return std::unexpected(target.error());
      Take(*target);
    }
    if (S_ISCHR(info.st_mode) || S_ISBLK(info.st_mode)) print_ = CombineHash(print_, info.st_rdev);
    return S_ISREG(info.st_mode) ? AddData(file) : Result<void>();
  }
  std::uint64_t print() const { return print_; }

 private:
  static constexpr std::size_t kPieceBytes = 1 << 20;

  void Take(std::string_view text) { print_ = CombineHash(print_, Hash64(text)); }

  // A piece that lies in a hole is not read.
  Result<void> AddData(const WalkedFile& file) {
    const Fd opened(open(file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
    if (!opened) return FileErrno(file.name);
    const auto size = static_cast<std::uint64_t>(file.info.st_size);
    for (std::uint64_t done = 0; done < size; done += kPieceBytes) {
      const std::size_t wanted = std::min<std::uint64_t>(kPieceBytes, size - done);
      const off_t data = lseek(opened.get(), static_cast<off_t>(done), SEEK_DATA);
      const bool hole = data < 0 ? errno == ENXIO : static_cast<std::uint64_t>(data) >= done + wanted;
      if (auto filled = ReadExactly(file.name, opened.get(), done, buffer_.data(), hole ? 0 : wanted);
          !filled)
        return filled;
      Take({hole ? zeros_.data() : buffer_.data(), wanted});
    }
    return {};
  }

  std::uint64_t print_ = 0;
  std::map<std::pair<dev_t, ino_t>, std::string> linked_;
  std::string buffer_ = std::string(kPieceBytes, '\0');
  std::string zeros_ = buffer_;
};

}  // namespace

Result<void> SaveTree(int out_fd, const std::string& pack, const std::vector<std::string>& paths) {
  TarWriter writer;
  EntryReader reader;
  const EntryReader::Take add = [&](const FileEntry& entry, const Content& content) {
    return writer.Add(entry, content);
  };
  Result<void> done = writer.Open(out_fd, pack);
  if (done) done = WalkAll(paths, [&](const WalkedFile& file) { return reader.Read(file, add); });
  return done ? writer.Close() : done;
}

Result<std::string> PrintOfTree(const std::vector<std::string>& paths) {
  TreePrinter printer;
  const auto walked = WalkAll(paths, [&](const WalkedFile& file) { return printer.Add(file); });
  if (!walked) return std::unexpected(walked.error());
  return fmt::format("{:016x}", printer.print());
}

}  // namespace hs::bundle

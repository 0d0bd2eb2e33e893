#include "runtime/process/log_reader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <functional>

#include "runtime/os/fd.h"

namespace hs {
namespace {

struct LogFile {
  Fd fd;
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
};

// Oldest first, each held open: a rotation in between renames them but takes none away.
std::vector<LogFile> OpenAll(const std::filesystem::path& dir) {
  std::vector<LogFile> files;
  for (const char* name : kRotatedLogs) {
    LogFile file{Fd(open((dir / name).c_str(), O_RDONLY | O_CLOEXEC))};
    struct stat info;
    if (!file.fd || fstat(file.fd.get(), &info) != 0) continue;
    file.inode = info.st_ino;
    file.size = static_cast<std::uint64_t>(info.st_size);
    const bool seen =
        std::any_of(files.begin(), files.end(), [&](const LogFile& f) { return f.inode == file.inode; });
    if (!seen) files.push_back(std::move(file));  // seen: it was renamed while we looked
  }
  std::reverse(files.begin(), files.end());
  return files;
}

std::string ReadAt(const LogFile& file, std::uint64_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  const ssize_t got = pread(file.fd.get(), bytes.data(), size, static_cast<off_t>(offset));
  bytes.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  return bytes;
}

// A file's whole lines from its end on, read piece by piece: of 30 MB mostly a few lines are wanted.
class BackwardReader {
 public:
  explicit BackwardReader(const LogFile& file) : file_(file), at_(file.size) {}

  // Those of the next piece, newest first: none where a line is longer. Nothing: the file was read.
  std::optional<std::vector<std::string>> NextPiece() {
    if (at_ == 0) return std::nullopt;
    constexpr std::size_t kPiece = 64 * 1024;
    const std::size_t size = static_cast<std::size_t>(std::min<std::uint64_t>(at_, kPiece));
    at_ -= size;
    std::string bytes = ReadAt(file_, at_, size);
    if (bytes.size() < size) {  // what comes before would not fit to what was read
      at_ = 0;
      return std::nullopt;
    }
    bytes += rest_;
    bytes.resize(bytes.rfind('\n') + 1);  // behind it somebody still writes
    std::vector<std::string> lines;
    while (!bytes.empty()) {
      const std::size_t end = bytes.size() - 1;
      const std::size_t before = end == 0 ? std::string::npos : bytes.rfind('\n', end - 1);
      if (before == std::string::npos && at_ > 0) break;  // it begins in the piece before
      lines.push_back(bytes.substr(before + 1, end - (before + 1)));
      bytes.resize(before + 1);
    }
    rest_ = std::move(bytes);
    return lines;
  }

 private:
  const LogFile& file_;
  std::uint64_t at_;  // what follows was read
  std::string rest_;  // of it, the line whose beginning was not
};

std::string TimeWords(WallMs at_ms) {
  const time_t seconds = static_cast<time_t>(at_ms / 1000);
  tm parts{};
  gmtime_r(&seconds, &parts);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", parts.tm_year + 1900, parts.tm_mon + 1,
                     parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec, at_ms % 1000);
}

}  // namespace

std::vector<std::string> ReadLog(const std::filesystem::path& dir, std::size_t n,
                                 std::optional<WallMs> since) {
  std::vector<std::string> newest_first;
  const std::string from = since ? TimeWords(*since) : "";
  std::vector<LogFile> files = OpenAll(dir);
  bool goes_on = n > 0;
  for (auto file = files.rbegin(); file != files.rend() && goes_on; ++file) {
    BackwardReader reader(*file);
    while (goes_on) {
      std::optional<std::vector<std::string>> lines = reader.NextPiece();
      if (!lines) break;
      std::size_t wanted = 0;
      for (std::string& line : *lines) {
        if (line < from) continue;
        ++wanted;
        newest_first.push_back(std::move(line));
        if (newest_first.size() == n) break;
      }
      // A whole piece is older than asked for: so is what comes before. Not one line: clocks are set back.
      goes_on = newest_first.size() < n && (lines->empty() || wanted > 0);
    }
  }
  std::reverse(newest_first.begin(), newest_first.end());
  return newest_first;
}

std::vector<std::string> SetAsideLogs(const std::filesystem::path& dir) {
  constexpr std::size_t kNameSize = 21;  // "out.log." and 13 digits
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(dir, error), end; !error && it != end; it.increment(error)) {
    std::string name = it->path().filename();
    if (name.size() == kNameSize && name.starts_with("out.log.")) names.push_back(std::move(name));
  }
  std::ranges::sort(names, std::greater());
  return names;
}

}  // namespace hs

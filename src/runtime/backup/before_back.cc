#include "runtime/backup/before_back.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "core/backup/server_wait.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr Duration kServerLookPause = 250ms;

fs::path ProcFolderOf(pid_t pid) { return fs::path("/proc") / std::to_string(pid); }

// Empty for a process that has ended.
std::vector<std::string> ProcParts(const fs::path& file, char separator) {
  std::ifstream input(file);
  std::vector<std::string> parts;
  for (std::string part; std::getline(input, part, separator);) parts.push_back(part);
  return parts;
}

std::vector<fs::path> ProcEntries(const fs::path& folder) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error))
    entries.push_back(it->path());
  return entries;
}

std::vector<pid_t> WithDescendants(pid_t root) {
  std::map<pid_t, std::vector<pid_t>> children;
  for (const fs::path& entry : ProcEntries("/proc")) {
    const pid_t pid = std::atoi(entry.filename().c_str());
    if (pid <= 0) continue;
    const std::vector<std::string> parts = ProcParts(entry / "stat", ')');  // PID (NAME) STATE PARENT
    char state = 0;
    pid_t parent = 0;
    std::istringstream fields(parts.empty() ? "" : parts.back());
    if (fields >> state >> parent && pid != root) children[parent].push_back(pid);
  }
  std::vector<pid_t> tree{root};
  for (std::size_t i = 0; i < tree.size(); ++i) {
    for (const pid_t child : children[tree[i]]) tree.push_back(child);
  }
  return tree;
}

// An address of /proc/net/tcp or tcp6: words of 32 bits in hexadecimal, little-endian.
bool IsProcLoopback(const std::string& address) {
  const bool four = address.size() == 8 || address.starts_with("0000000000000000FFFF0000");
  return four ? address.ends_with("7F") : address == "00000000000000000000000001000000";
}

ServerLook LookAtServer(pid_t root) {
  ServerLook look;
  std::set<std::string> open_files;
  for (const pid_t pid : WithDescendants(root)) {
    look.script = look.script || IsScriptRun(ProcParts(ProcFolderOf(pid) / "cmdline", '\0'));
    std::error_code ignored;
    for (const fs::path& link : ProcEntries(ProcFolderOf(pid) / "fd"))
      open_files.insert(fs::read_symlink(link, ignored).string());
  }
  for (const char* table : {"net/tcp", "net/tcp6"}) {
    for (const std::string& line : ProcParts(ProcFolderOf(root) / table, '\n')) {
      std::istringstream words(line);
      const std::vector<std::string> row(std::istream_iterator<std::string>{words}, {});
      // Columns: 1 local address, 3 state (0A: listens), 9 inode.
      if (row.size() < 10 || row[3] != "0A" || !open_files.contains("socket:[" + row[9] + "]")) continue;
      look.listens = true;
      if (!IsProcLoopback(row[1].substr(0, row[1].find(':')))) look.listens_widely = true;
    }
  }
  return look;
}

}  // namespace

bool AwaitRealServer(pid_t root, const std::stop_token& stop) {
  ServerWait wait;
  for (bool waited = false;; waited = true) {
    const Time now = MonotonicNow();
    const bool ended = access(ProcFolderOf(root).c_str(), F_OK) != 0;
    if (ended || stop.stop_requested() || wait.IsOver(now, LookAtServer(root))) return waited;
    std::this_thread::sleep_for(kServerLookPause);
  }
}

Result<DumpMeter> MeasureDump(int input, const std::stop_token& stop) {
  DumpMeter meter;
  std::string piece(1 << 16, '\0');
  while (!stop.stop_requested()) {
    const ssize_t got = read(input, piece.data(), piece.size());
    if (got == 0) return meter;
    if (got > 0) meter.Take({piece.data(), static_cast<std::size_t>(got)});
    if (got < 0 && errno != EINTR)
      return Fail(Reaction::kRetryLater, std::string("the dump cannot be read: ") + std::strerror(errno));
  }
  return Fail(Reaction::kRetryLater, "reading the dump was interrupted");
}

Result<DumpMeter> MeasureDump(const fs::path& file, const std::stop_token& stop) {
  const Fd input(open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input) return Fail(Reaction::kRetryLater, file.string() + ": " + std::strerror(errno));
  return MeasureDump(input.get(), stop);
}

}  // namespace hs

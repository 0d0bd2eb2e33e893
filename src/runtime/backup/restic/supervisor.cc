#include "runtime/backup/restic/supervisor.h"

#include <signal.h>
#include <unistd.h>

#include <optional>
#include <string>
#include <utility>

#include "base/text.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr Duration kResticMeasurePause = 10s;
constexpr Duration kResticExitWait = 5s;

// proc(5): the files `io` and `stat`.
std::optional<ProgramWork> WorkOfProcess(const std::filesystem::path& folder) {
  const auto io = ReadFile(folder / "io");
  const auto stat = ReadFile(folder / "stat");
  if (!io || !stat) return std::nullopt;
  ProgramWork work;
  for (std::string_view line : Split(*io, '\n')) {
    // Reading directories and inodes counts only in read_bytes.
    if (const std::string_view name = TakeWord(line);
        name == "rchar:" || name == "wchar:" || name == "read_bytes:")
      work.io_bytes += ParseInteger<std::uint64_t>(Trim(line)).value_or(0);
  }
  constexpr std::size_t kUserTicksField = 11;  // after the program's name; the system's ticks follow
  const std::vector<std::string> fields =
      SplitList(std::string_view(*stat).substr(stat->rfind(')') + 1), ' ');
  if (fields.size() <= kUserTicksField + 1) return std::nullopt;
  const std::int64_t ticks = ParseInteger<std::int64_t>(fields[kUserTicksField]).value_or(0) +
                             ParseInteger<std::int64_t>(fields[kUserTicksField + 1]).value_or(0);
  work.cpu = std::chrono::milliseconds(ticks * 1000 / sysconf(_SC_CLK_TCK));
  return work;
}

// The program that is called restic may be a script that starts the real one.
std::optional<ProgramWork> WorkOfProcessGroup(pid_t group) {
  std::optional<ProgramWork> sum;
  for (const std::filesystem::path& folder : PathsIn("/proc")) {
    const auto pid = ParseInteger<pid_t>(folder.filename().string());
    const auto work = pid && getpgid(*pid) == group ? WorkOfProcess(folder) : std::nullopt;
    if (!work) continue;
    const ProgramWork before = sum.value_or(ProgramWork{});
    sum = ProgramWork{before.io_bytes + work->io_bytes, before.cpu + work->cpu};
  }
  return sum;
}

}  // namespace

ResticSupervisor::ResticSupervisor(Duration timeout, Duration stall_max, std::stop_token stop)
    : stop_(std::move(stop)),
      measure_at_(MonotonicNow() + kResticMeasurePause),
      timeout_at_(timeout == 0s ? kNever : MonotonicNow() + timeout),
      progress_(MonotonicNow(), stall_max) {}

bool ResticSupervisor::operator()(pid_t pid) {
  const Time now = MonotonicNow();
  if (kill_at_ != kNever) return now < kill_at_;
  if (now >= measure_at_) {
    measure_at_ = now + kResticMeasurePause;
    has_stalled_ = progress_.HasStalled(now, WorkOfProcessGroup(pid));
  }
  has_timed_out_ = now >= timeout_at_;
  if (has_stalled_ || has_timed_out_ || stop_.stop_requested()) {
    kill(-pid, SIGINT);
    kill_at_ = now + kResticExitWait;
  }
  return true;
}

}  // namespace hs

#include "core/backup/progress_watch.h"

namespace hs {
namespace {

constexpr std::uint64_t kProgressBytes = 256 << 10;  // in 3 minutes, a link of 12 kbit/s carries that
constexpr Duration kProgressCpu = 5s;                // a scan of unchanged files may read nothing
constexpr Duration kUnmeasuredRunMax = 24h;

}  // namespace

bool ProgressWatch::HasStalled(Time now, const std::optional<ProgramWork>& work) {
  if (!work) return now - progress_at_ >= kUnmeasuredRunMax;
  // The counts fall when a child process ends.
  if (work->io_bytes < work_.io_bytes || work->cpu < work_.cpu) work_ = *work;
  if (work->io_bytes - work_.io_bytes >= kProgressBytes || work->cpu - work_.cpu >= kProgressCpu) {
    work_ = *work;
    progress_at_ = now;
  }
  return now - progress_at_ >= stall_max_;
}

}  // namespace hs

#include "runtime/backup/restic/upkeep.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <string>

#include "core/backup/repository_upkeep.h"
#include "core/backup/restic_errors.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr Duration kPruneTimeout = 2h;
constexpr const char* kRepackMax = "2G";  // limits how long a prune locks other boxes out
constexpr Duration kUpkeepLockWait = 1min;
constexpr std::uintmax_t kReserveBytesMin = 1 << 20;  // in addition to the size of the index

std::filesystem::path ReserveFileOf(const ResticSettings& settings) {
  return std::filesystem::path(settings.place.substr(kResticPrefix.size())) / "homeostat-reserve";
}

Result<void> UpkeepOutcomeOf(const ResticEnd& end) {
  if (end.ok()) return {};
  if (end.outcome == ResticOutcome::kLocked) return Fail(Reaction::kRefuse, end.why);
  return Fail(ReportsDamage(end.errors) ? Reaction::kFixInput : Reaction::kRetryLater, end.why);
}

ResticEnd CallPrune(const ResticSettings& settings, const char* repack_max, const char* unused_max,
                    Duration lock_wait, const std::stop_token& stop) {
  return settings.program.Call({.words = {"prune", "--quiet", "--cleanup-cache", "--max-repack-size",
                                          repack_max, "--max-unused", unused_max},
                                .timeout = kPruneTimeout,
                                .lock_wait = lock_wait},
                               stop);
}

// Repacking writes before it deletes. If that fills the store, a prune without it deletes what was written.
ResticEnd PruneAndRepack(const ResticSettings& settings, const char* unused_max, Duration lock_wait,
                         const std::stop_token& stop) {
  ResticEnd end = CallPrune(settings, kRepackMax, unused_max, lock_wait, stop);
  if (!end.ok() && ReportsNoSpace(end.errors)) {
    ReleaseSpaceReserve(settings);
    end = CallPrune(settings, "0", "unlimited", lock_wait, stop);
  }
  if (end.ok()) KeepSpaceReserve(settings);
  return end;
}

}  // namespace

void KeepSpaceReserve(const ResticSettings& settings) {
  if (!IsFolderOfBox(settings.place)) return;
  const std::filesystem::path path = ReserveFileOf(settings);
  std::uintmax_t bytes = kReserveBytesMin;
  for (const std::filesystem::path& index : PathsIn(path.parent_path() / "index")) {
    std::error_code error;
    if (const std::uintmax_t size = std::filesystem::file_size(index, error); !error) bytes += size;
  }
  const Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (file) (void)posix_fallocate(file.get(), 0, static_cast<off_t>(bytes));
}

void ReleaseSpaceReserve(const ResticSettings& settings) {
  if (IsFolderOfBox(settings.place)) unlink(ReserveFileOf(settings).c_str());
}

Result<void> PruneResticRepository(const ResticSettings& settings, const std::stop_token& stop) {
  return UpkeepOutcomeOf(PruneAndRepack(settings, "5%", 0s, stop));
}

Result<void> FreeUnusedData(const ResticSettings& settings, const std::stop_token& stop) {
  const ResticEnd end = CallPrune(settings, "0", "unlimited", kUpkeepLockWait, stop);
  return UpkeepOutcomeOf(end.ok() ? PruneAndRepack(settings, "0", kUpkeepLockWait, stop) : end);
}

// With its lock, a check would block the backups of all boxes. Without it, another box's deletions look like damage.
// So only damage is checked again, with the lock.
Result<void> CheckResticRepository(const ResticSettings& settings, std::uint32_t share,
                                   const std::stop_token& stop) {
  ResticCall call{.words = {"check", "--quiet",
                            fmt::format("--read-data-subset={}/{}", share, kRepositoryShares), "--no-lock"},
                  .timeout = 0s,
                  .lock_wait = kUpkeepLockWait};
  const ResticEnd first = settings.program.Call(call, stop);
  if (first.ok() || !ReportsDamage(first.errors)) return UpkeepOutcomeOf(first);
  call.words.pop_back();
  const ResticEnd second = settings.program.Call(call, stop);
  return UpkeepOutcomeOf(second.ok() || ReportsDamage(second.errors) ? second : first);
}

}  // namespace hs

#include "runtime/agent/disk_watch.h"

#include <fmt/format.h>

#include <boost/asio/post.hpp>

#include "core/health/disk_stall.h"
#include "core/model/patience.h"
#include "runtime/agent/disk_check.h"

namespace hs {

void DiskWatch::Start(NodeId self, Duration patience) {
  self_ = self;
  sentinel_ = std::make_unique<DiskSentinel>(std::vector{path_, path_ + "/mirrors", path_ + "/volumes"},
                                             WithPatience(kDiskHungAfter, patience));
  for (Decision& decision : std::exchange(room_made_, {})) box_.Feed(Happened{std::move(decision)});
  Check(true);
}

bool DiskWatch::LookForHang(SealedDatagram notice) {
  const DiskSentinel::Verdict verdict = sentinel_->Look(std::move(notice));
  if (verdict.folder.empty()) return false;
  box_.Feed(DiskChecked{
      .fault = verdict.hangs ? DiskFault::kHung : DiskFault::kRecovering,
      .reason = fmt::format("{} completed no write for {} s", verdict.folder, verdict.stalled / 1s)});
  return verdict.hangs;
}

// Something is written only when there is reason to doubt.
void DiskWatch::Check(bool test) {
  const bool doubted = box_.node().Members().at(self_).meta->roles.disk != DiskFault::kNone;
  if (!test && !doubted) return box_.Feed(LookAtDisk(path_));
  if (std::exchange(tests_disk_, true)) return;
  boost::asio::post(thread_, [this] {
    const DiskChecked check = TestDisk(path_);
    if (check.written) FillReserve(path_);
    if (check.fault == DiskFault::kFull) DrawOnReserve(path_);
    boost::asio::post(box_.loop(), [this, check] {
      tests_disk_ = false;
      box_.Feed(check);
    });
  });
}

// Before the failure itself is told: whoever hears of that should know that it is the disk's.
void DiskWatch::Doubt(const std::string& reason) {
  const DiskFault fault = FaultIn(reason);
  if (fault != DiskFault::kNone) box_.Feed(DiskChecked{.fault = fault, .reason = reason});
}

bool DiskWatch::Survey() {
  const bool changed = surveyor_.Look(ReadClocks().mono);
  log_pruner_.Look(ReadClocks().mono);
  return changed;
}

}  // namespace hs

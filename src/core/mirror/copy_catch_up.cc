// What keeps a catch-up short: it skips free space, takes half of the path, and resumes after a reboot or a stall.
#include <fmt/format.h>

#include <utility>

#include "core/mirror/copy_state.h"

namespace hs::mirror {
namespace {

constexpr Duration kCatchUpStallMax = 60s;

}  // namespace

void CopyState::WatchCatchUp() {
  if (std::exchange(unsent_bytes_, device_.out_of_sync_bytes) != device_.out_of_sync_bytes || !device_.sends)
    catch_up_moved_ = now_.mono;
  if (!device_.sends) {
    trimmed_bytes_ = 0;
    failures_.erase(Work::kTrim);
  }
  if (!IsConnected()) {
    pace_ = {};
    paced_.reset();
  }
  const bool runs = device_.primary && device_.link > Link::kConnected;
  pace_.Count(now_.mono, runs ? std::optional(device_.traffic) : std::nullopt);
}

// DRBD has no time limit for a catch-up. A new connection resumes it from the bitmap.
void CopyState::RestartStalledCatchUp() {
  if (!device_.sends || device_task_ || FollowerOf(record()) || IsOwnDiskStuck()) return;
  if (!Due(catch_up_moved_ + Patient(kCatchUpStallMax))) return;
  catch_up_moved_ = now_.mono;
  Tell("mirror.stalled", fmt::format("the catch-up of {} has made no progress for {} s, so {} connects again",
                                     Name(local_.peer), Patient(kCatchUpStallMax) / 1s, Name(self())));
  Do(Work::kDisconnect);
}

// DRBD counts a range as equal once both disks have discarded it.
void CopyState::SkipFreeSpace() {
  if (!device_.sends || !device_.mounted || device_.broken || trimmed_bytes_ >= device_.size_bytes) return;
  if (state_ == MirrorState::kYielding || IsGrowing() || failures_.contains(Work::kTrim)) return;
  const std::uint64_t unused_bytes = device_.size_bytes - std::min(device_.size_bytes, device_.used_bytes);
  if (device_.out_of_sync_bytes < unused_bytes / 8) return;
  // A discard gives reserved space away for a moment. On a disk that is nearly full, another writer could take it.
  constexpr std::uint64_t kFreeMinBytes = std::uint64_t{512} << 20;
  const MirrorStatus* const report = ReportOf(local_.peer);
  const bool tight_there = report != nullptr && report->free_bytes != 0 && report->free_bytes < kFreeMinBytes;
  if (device_.free_bytes >= kFreeMinBytes && !tight_there) Do({.work = Work::kTrim, .bytes = trimmed_bytes_});
}

void CopyState::KeepPace() {
  if (device_.link <= Link::kConnected || (!device_.primary && paced_)) return;
  // A box of an older release slows a catch-up down by itself.
  const std::uint64_t limit = IsPeerRecent() ? pace_.limit() : 0;
  if (paced_ != limit) Do({.work = Work::kPace, .bytes = limit});
}

bool CopyState::IsPeerRecent() const {
  const MirrorStatus* const report = ReportOf(local_.peer);
  return report != nullptr && report->free_bytes != 0;
}

// DRBD counts a block of a catch-up as equal before it is flushed. A loss of power then leaves a gap that no bitmap names.
bool CopyState::IsPeerUnproven() const {
  const MirrorStatus* const report = ReportOf(local_.peer);
  // A report from before the peer's restart does not ask for a comparison yet.
  return !FollowerOf(record()) && report != nullptr && report->copy == MirrorCopy::kUnusable &&
         (report->uncompared || IsHere(local_.peer));
}

void CopyState::NoteCatchUpMark() {
  if (IsInRecord()) {
    local_.catch_up_mark = 0;
    local_.unproven = false;
  } else if (local_.trusted && device_.peer_primary && IsPeerRecent()) {
    local_.catch_up_mark = record().mark;
  }
}

std::optional<bool> CopyState::MayKeepBitmap() {
  const std::uint64_t used_bytes = std::max<std::uint64_t>(ReportOf(record().writer)->used_bytes, 1);
  if (!device_.exists || used_bytes <= settings_.reset_max_bytes || local_.peer != record().writer ||
      refusals_ >= 2 || failures_.contains(Work::kOpen))
    return false;
  const auto fits = [&](std::uint64_t mark) {
    return mark + kMarksBehind >= std::max(record().left_mark, kFirstMark);
  };
  if (fits(local_.mark)) return true;
  if (!fits(local_.catch_up_mark) || !IsPeerRecent()) return false;
  // `left_mark` rises within an epoch during a catch-up, so the stored record proves nothing.
  if (CanSwap()) return true;
  return Due(agent_since_ + kHearingPatience) ? std::optional(false) : std::nullopt;
}

}  // namespace hs::mirror

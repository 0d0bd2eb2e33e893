#include "core/backup/cluster_saver.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/backoff.h"
#include "base/check.h"
#include "core/backup/repository_upkeep.h"
#include "core/backup/restic_place.h"
#include "core/model/format.h"
#include "core/model/host_paths.h"

namespace hs {
namespace {

constexpr Duration kChangesSettle = 2s;
constexpr Duration kChangesSettleMax = 15s;
constexpr Duration kClusterSavePause = 5s;
constexpr Duration kClusterSavePauseMax = 5min;
constexpr Duration kVolumeInitWait = 1min;  // the first backup of a volume creates a shared repository
constexpr Duration kClusterSaveWaitMax = 10min;
constexpr Duration kClusterTidyRetry = 1h;

// A date in the future comes from a wrong clock, and proves nothing.
bool IsOlderThanRefresh(WallMs at_ms, WallMs now_ms) {
  return std::abs(now_ms - at_ms) >= ToMs(kClusterBackupRefresh);
}

}  // namespace

NodeId ClusterBackupBox(const ClusterBackupOrder& order, const MemberTable& members) {
  NodeId first;
  for (const auto& [id, member] : members) {
    if (!IsPresent(member.state) || FormatOfVersion(member.meta->version) <= kFormatFifth) continue;
    if (id == order.box) return id;
    const bool may_open = !NeedsHostPaths(order.repository) || member.meta->labels.contains(kHostPathsLabel);
    if (!first && may_open) first = id;
  }
  return first;
}

ClusterSaver::Task ClusterSaver::Poll(Now now, const Input& input) {
  if (IsBusy()) return Task::kNone;
  if (input.stored != stored_) state_ = stored_ = input.stored;
  if (input.content != input_.content) changed_ = now.mono;
  if (input.order != input_.order) {
    save_not_before_ = {};
    waits_since_ = kNever;
    failures_ = 0;
  }
  input_ = input;
  began_ms_ = now.wall_ms;
  if (state_.content != input.content || !state_.error.empty() ||
      IsOlderThanRefresh(state_.saved_ms, now.wall_ms)) {
    due_since_ = std::min(due_since_, now.mono);
    return task_ = ChooseSave(now.mono, input);
  }
  due_since_ = waits_since_ = kNever;
  const bool tidies = now.mono >= tidy_not_before_ && IsOlderThanRefresh(state_.tidied_ms, now.wall_ms);
  return task_ = tidies ? Task::kTidy : Task::kNone;
}

std::uint32_t ClusterSaver::ShareToCheck() const {
  return static_cast<std::uint32_t>(state_.tidied_ms / ToMs(kClusterBackupRefresh) % kRepositoryShares) + 1;
}

ClusterSaver::Task ClusterSaver::ChooseSave(Time now, const Input& input) const {
  if (now < save_not_before_ || now < std::min(changed_ + kChangesSettle, due_since_ + kChangesSettleMax))
    return Task::kNone;
  const bool has_waited = waits_since_ != kNever && now >= waits_since_ + kVolumeInitWait;
  const bool creates =
      input.creates && state_.repository != input.repository && (!input.shared || has_waited);
  return creates ? Task::kSaveOrCreate : Task::kSave;
}

std::optional<ClusterBackupState> ClusterSaver::RecordResult(Now now, const ClusterBackupResult& result) {
  HS_CHECK(IsBusy());
  const ClusterBackupState before = state_;
  const bool done = result.outcome == ClusterBackupResult::Outcome::kDone;
  if (std::exchange(task_, Task::kNone) == Task::kTidy) {
    tidy_not_before_ = now.mono + kClusterTidyRetry;
    state_.tidy_error = done ? "" : result.text;
    if (done) state_.tidied_ms = now.wall_ms;
  } else if (done) {
    const bool is_first = state_.repository != input_.repository;
    state_ = {.content = input_.content,
              .saved_ms = began_ms_,
              .repository = input_.repository,
              .snapshot = result.text,
              .tidied_ms = is_first ? now.wall_ms : state_.tidied_ms,
              .tidy_error = is_first ? "" : state_.tidy_error};
    save_not_before_ = now.mono + kClusterSavePause;
    due_since_ = waits_since_ = kNever;
    failures_ = 0;
  } else {
    RecordFailure(now, result);
  }
  return state_ == before ? std::nullopt : std::optional(state_);
}

void ClusterSaver::RecordFailure(Now now, const ClusterBackupResult& result) {
  if (result.outcome == ClusterBackupResult::Outcome::kWaits) {
    waits_since_ = std::min(waits_since_, now.mono);
    save_not_before_ = now.mono + kClusterSavePause;
    if (now.mono < waits_since_ + kClusterSaveWaitMax) return;
  }
  save_not_before_ = now.mono + BackoffDelay(kClusterSavePause, kClusterSavePauseMax, failures_++);
  if (state_.error.empty()) state_.failing_since_ms = now.wall_ms;
  state_.failed_order = input_.order;
  state_.error = result.text;
}

}  // namespace hs

#include "core/backup/repository_upkeep.h"

#include <cstdlib>

#include "base/hash.h"
#include "base/quote.h"
#include "base/text.h"
#include "core/backup/backup_tests.h"
#include "core/backup/restic_place.h"
#include "core/model/text_form.h"

namespace hs {
namespace {

constexpr Duration kPruneInterval = 24h;
constexpr Duration kCheckInterval = 7 * 24h;
constexpr Duration kCheckRetry = 1h;
constexpr Duration kDamagedCheckRetry = 24h;  // damage does not pass by itself, and downloads cost money

// A date far in the future comes from a wrong clock, and delays nothing.
bool IsUpkeepOlderThan(const UpkeepResult& last, Duration age, WallMs now_ms) {
  return last.at_ms == 0 || std::abs(now_ms - last.at_ms) >= ToMs(age);
}

UpkeepResult UpkeepResultOf(const BackupResult& result, std::uint32_t share, WallMs now_ms) {
  if (result) return {now_ms, UpkeepOutcome::kDone, share};
  const bool is_damaged = result.error().reaction == Reaction::kFixInput;
  return {now_ms, is_damaged ? UpkeepOutcome::kDamaged : UpkeepOutcome::kFailed, share,
          result.error().message};
}

}  // namespace

std::string UpkeepNoteOf(UpkeepKind kind, const BackupPlan& plan, NodeId box) {
  std::string place(Trim(plan.outside, "/"));
  if (IsFolderOfBox(plan.outside)) place += box.Hex();
  return (kind == UpkeepKind::kCheck ? "..-check." : "..-prune.") + std::to_string(Hash64(place));
}

UpkeepResult UpkeepInNote(const VolumeDoc& note) {
  UpkeepResult result{.at_ms = note.copied_ms};
  std::uint32_t outcome = 0;
  TextForm form(note.copy);
  form("{} {} {*}", outcome, result.share, result.cause);
  const bool is_known = outcome <= static_cast<std::uint32_t>(UpkeepOutcome::kDamaged);
  result.outcome = is_known ? static_cast<UpkeepOutcome>(outcome) : UpkeepOutcome::kFailed;
  return result;
}

UpkeepResult RepositoryUpkeep::LastResult(const VolumeDoc& note, WallMs now_ms) const {
  const auto own = own_.find(note.name);
  const bool is_note_newer =
      own == own_.end() || (note.copied_ms > own->second.at_ms && note.copied_ms <= now_ms);
  return is_note_newer ? UpkeepInNote(note) : own->second;
}

bool RepositoryUpkeep::IsPruneDue(const VolumeDoc& note, bool has_deleted, WallMs now_ms) const {
  const UpkeepResult last = LastResult(note, now_ms);
  return last.outcome != UpkeepOutcome::kDone ||
         (has_deleted && IsUpkeepOlderThan(last, kPruneInterval, now_ms));
}

std::optional<CheckRepository> RepositoryUpkeep::DueCheck(const VolumeDoc& note, WallMs now_ms) const {
  const UpkeepResult last = LastResult(note, now_ms);
  if (!last.HasFailed()) {
    if (!IsUpkeepOlderThan(last, kCheckInterval, now_ms)) return std::nullopt;
    return CheckRepository{last.share % kRepositoryShares + 1};
  }
  const Duration pause = last.outcome == UpkeepOutcome::kDamaged ? kDamagedCheckRetry : kCheckRetry;
  if (!repeats_.contains(note.name) && !IsUpkeepOlderThan(last, pause, now_ms)) return std::nullopt;
  return CheckRepository{(last.share + kRepositoryShares - 1) % kRepositoryShares + 1};
}

void RepositoryUpkeep::RepeatFailedCheck(const VolumeDoc& note) { repeats_.insert(note.name); }

VolumeDoc RepositoryUpkeep::RecordPrune(const VolumeDoc& note, const BackupResult& result, NodeId self,
                                        WallMs now_ms) {
  if (result || result.error().reaction != Reaction::kRefuse)
    return Record(note.name, UpkeepResultOf(result, 0, now_ms), self);
  // A lock is no failure, and does not end one.
  const UpkeepResult last = LastResult(note, now_ms);
  return Record(note.name, last.HasFailed() ? last : UpkeepResult{now_ms, UpkeepOutcome::kPostponed}, self);
}

VolumeDoc RepositoryUpkeep::RecordCheck(const VolumeDoc& note, CheckRepository check,
                                        const BackupResult& result, NodeId self, WallMs now_ms) {
  repeats_.erase(note.name);
  return Record(note.name, UpkeepResultOf(result, check.share, now_ms), self);
}

VolumeDoc RepositoryUpkeep::Record(const std::string& name, const UpkeepResult& result, NodeId self) {
  own_[name] = result;
  const std::string head =
      std::to_string(static_cast<int>(result.outcome)) + " " + std::to_string(result.share) + " ";
  return {.name = name,
          .box = self,
          .copy = NoteTextWithCause(head, RevealQuotes(result.cause)),
          .copied_ms = result.at_ms};
}

}  // namespace hs

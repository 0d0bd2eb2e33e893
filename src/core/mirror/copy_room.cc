// A change between plain and mirrored that lacks room (core/model/mirror_postponed.h).
#include <utility>

#include "core/mirror/copy_state.h"
#include "core/model/mirror_postponed.h"

namespace hs::mirror {

void CopyState::Postpone(MirrorState state, ReasonCode code, const std::string& lack) {
  const std::string place = code == ReasonCode::kStaysPlain ? "its plain folder" : "the mirror";
  Say(state, "the data stays in " + place + " for now: " + lack);
  why_code_ = code;
}

// A person may make room by deleting files of the volume.
std::optional<std::uint64_t> CopyState::MeasureInUse(const std::vector<std::string>& volumes) {
  if (Due(measure_due_)) {
    measured_.clear();
    measure_due_ = now_.mono + 1min;
  }
  if (const auto measured = measured_.find(volumes); measured != measured_.end()) return measured->second;
  Do({.work = Work::kMeasure, .volumes = volumes});
  return std::nullopt;
}

bool CopyState::HasRoomToImport(const std::string& volume) {
  if (!stays_plain_) return true;
  why_ = "the mirror has not grown yet";
  const MirrorStatus* const heard = ReportOf(self());
  if (const auto bytes = MeasureInUse({volume})) {
    const std::uint64_t needed_bytes = device_.used_bytes + *bytes;
    if (needed_bytes > spanned_bytes_ / 4 * 3) {
      Grow(needed_bytes);
    } else if (heard != nullptr && StaysPlain(*heard)) {
      stays_plain_ = false;
      return true;
    }
  }
  Postpone(device_.volumes.empty() ? MirrorState::kUnable : state_, ReasonCode::kStaysPlain, why_);
  return false;
}

bool CopyState::HasRoomToEnd() {
  const bool exports = file_task_ && file_task_->work == Work::kExport;
  if (exports || local_.admitted == self() || device_.volumes.empty()) return true;
  const MirrorStatus* const heard = ReportOf(self());
  if (room_to_end_ && (end_lacks_.empty() || (heard != nullptr && StaysMirrored(*heard)))) {
    end_lacks_.clear();
    return true;
  }
  const auto failed = failures_.find(Work::kExport);
  if (!room_to_end_) {
    GiveUpExports();
    if (!local_.imported.empty()) {
      Do({.work = Work::kDropPlain, .volumes = {local_.imported.front()}});
    } else if (failed == failures_.end() || Due(failed->second.retry)) {
      Do({.work = Work::kFindRoom, .bytes = device_.used_bytes});
    }
  }
  for (const Work work : {Work::kExport, Work::kFindRoom})
    if (failures_.contains(work)) end_lacks_ = "on " + Name(self()) + ", " + failures_[work].error;
  if (end_lacks_.empty()) return false;
  KeepSpare();
  Postpone(state_, ReasonCode::kStaysMirrored, end_lacks_);
  return false;
}

// The services write to the mirror again, so these plain folders become stale.
void CopyState::GiveUpExports() {
  for (std::string& volume : std::exchange(exported_, {}))
    if (!Has(local_.imported, volume)) local_.imported.push_back(std::move(volume));
}

}  // namespace hs::mirror

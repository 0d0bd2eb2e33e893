// A change between plain and mirrored that lacks room (core/model/mirror_postponed.h).
#include <fmt/format.h>

#include <utility>

#include "core/mirror/copy_state.h"
#include "core/model/mirror_postponed.h"

namespace hs::mirror {

void CopyState::Postpone(MirrorState state, ReasonCode code, const std::string& lack) {
  const std::string place = code == ReasonCode::kStaysPlain ? "its plain folder" : "the mirror";
  Say(state, "the data stays in " + place + " for now: " + lack);
  why_code_ = code;
}

std::optional<std::uint64_t> CopyState::MeasureInUse(const std::vector<std::string>& volumes) {
  if (Due(measure_due_)) {
    measured_.clear();
    measure_due_ = now_.mono + kMeasureInterval;
  }
  if (const auto measured = measured_.find(volumes); measured != measured_.end()) return measured->second;
  Do({.work = Work::kMeasure, .volumes = volumes});
  return std::nullopt;
}

bool CopyState::HasRoomToImport() {
  const auto postpone = [this](const std::string& lack) {
    change_.plain_open = true;
    Postpone(device_.volumes.empty() ? MirrorState::kUnable : state_, ReasonCode::kStaysPlain, lack);
    return false;
  };
  if (const auto failed = failures_.find(Work::kImport);
      failed != failures_.end() && !Due(failed->second.retry)) {
    KeepSpare();
    return postpone(fmt::format("on {}, {}", Name(self()), failed->second.error));
  }
  why_ = "the mirror has not grown yet";
  const auto bytes = MeasureInUse(change_.volumes);
  change_.bytes = bytes.value_or(change_.bytes);
  const auto is_used = [this](const std::string& volume) { return Has(world_.in_use, volume); };
  if (change_.bytes > kPrecopyMinBytes || std::ranges::any_of(change_.volumes, is_used))
    change_.plain_open = true;
  const std::uint64_t needed_bytes = device_.used_bytes + change_.bytes;
  if (needed_bytes <= spanned_bytes_ / 4 * 3) return bytes.has_value();
  Grow(needed_bytes);
  change_.growing_since = std::min(change_.growing_since, now_.mono);
  const bool refused = needed_bytes > device_.size_bytes / 4 * 3 && failures_.contains(Work::kReserve);
  return (refused || Due(change_.growing_since + kGrowthPatience)) && postpone(why_);
}

bool CopyState::HasRoomToEnd() {
  const bool exports = file_task_ && file_task_->work == Work::kExport;
  if (exports || local_.admitted == self() || device_.volumes.empty()) return true;
  if (room_to_end_) {
    end_lacks_.clear();
    return PrepareExport();
  }
  const auto failed = failures_.find(Work::kExport);
  GiveUpExports();
  if (!local_.imported.empty()) {
    Do({.work = Work::kDropPlain, .volumes = {local_.imported.front()}});
  } else if (failed == failures_.end() || Due(failed->second.retry)) {
    Do({.work = Work::kFindRoom, .bytes = device_.used_bytes});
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

#include "api/volumes/restore_progress.h"

#include <algorithm>

#include "api/find.h"
#include "api/stacks/stack_history.h"
#include "core/backup/restore.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"

namespace hs {

// The service whose plan restores the volume may be another one than the service that waits for it.
PendingRestore LastFailureOfRestore(const NodeView& view, const std::string& volume, const Stamp& written) {
  for (const DesiredService& owner : view.services) {
    const auto plan = std::ranges::find(owner.spec.copies, volume, &BackupPlan::volume);
    if (plan == owner.spec.copies.end()) continue;
    for (const Event* event : EventsAbout(view, {owner.spec.name}, view.events.size())) {
      if (!event->reason.Is(ReasonCode::kVolumeBackup, volume)) continue;
      if (event->kind != "volume.waits") return {};
      // A restore that continues writes the volume's document.
      const bool is_stuck =
          event->reason.other == StuckRestoreMark(owner.hash, *plan) && event->at_ms >= written.wall_ms;
      return {owner.spec.name + ": " + event->cause, is_stuck};
    }
  }
  return {};
}

std::optional<PendingRestore> PendingRestoreOf(const NodeView& view, const DesiredService& service) {
  std::optional<PendingRestore> worst;
  if (service.replicas == 0 || service.done) return worst;
  for (const std::string& name : BindingVolumes(service.spec)) {
    const Document* document = DocumentAt(view, VolumeKey(name));
    const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
    if (volume == nullptr || volume->state == VolumeState::kHere) continue;
    PendingRestore restore = LastFailureOfRestore(view, name, document->stamp);
    if (!worst || worst->failure.empty() || restore.is_stuck) worst = std::move(restore);
  }
  return worst;
}

}  // namespace hs

#include "core/worker/lease.h"

#include <algorithm>
#include <utility>

#include "core/intent/affinity_groups.h"
#include "core/intent/folder_notes.h"

namespace hs {
namespace {

constexpr Duration kDocumentsTime = 3s;  // in which members that have met compare their documents

}  // namespace

Time VolumeLease::Until(Time now, const SteadyView::Presence& presence) {
  if (presence.counted <= 1) {  // nobody else could have the volume
    agrees_ = true;
    return until_ = now + kLeaseTime;
  }
  // Nobody asked for so long: the box slept, or there was nothing to hold.
  if (now > std::exchange(asked_, now) + kLeaseTime) until_ = Time{}, agrees_ = false;
  // Others may have taken over meanwhile: their documents say so.
  if (until_ != Time{} && until_ < now && !std::exchange(lapsed_, true)) agrees_ = false;
  if (until_ <= now) held_since_ = now;
  if (agrees_ && presence.Majority()) until_ = std::max(until_, answered_ + kLeaseTime);
  lapsed_ = lapsed_ && until_ < now;
  return until_;
}

bool VolumeLease::AllowsStart(Time now) const { return now < until_ && now >= held_since_ + kDocumentsTime; }

std::string WhyNotStart(const Documents& documents, NodeId self, const ServiceSpec& spec, bool agrees) {
  for (const std::string& volume : BindingVolumes(spec)) {
    const VolumeDoc* place = FindVolume(documents, volume);
    if (place != nullptr && place->box == self && place->state == VolumeState::kComing) {
      if (place->before == self && place->copy.empty())
        return "the folder of its volume " + volume +
               " is gone from this box: its newest backup will be restored unless the folder reappears "
               "within the time set by return_after";
      if (place->copy.empty())
        return "the newest backup of its volume " + volume +
               " has not been found yet; homeostat status shows what blocks the restore";
      return "its volume " + volume + " is being restored from the backup " + place->copy;
    }
    if (place != nullptr && place->box != self) return "its volume " + volume + " is on another box";
    const bool may_return = FindVolume(documents, BackupNoteOf(volume)) != nullptr ||
                            FindVolume(documents, FolderNoteOf(volume)) != nullptr;
    if (!agrees && may_return)
      return "its volume " + volume +
             " may be in use on another box, and this box has not reached any other box since it started; "
             "homeostat nodes rm removes boxes that will not come back";
  }
  return {};
}

std::string WhyNotReady(const Documents& documents, NodeId self, const ServiceSpec& spec) {
  for (const std::string& volume : BindingVolumes(spec)) {
    const VolumeDoc* place = FindVolume(documents, volume);
    if (place == nullptr || place->box != self) continue;
    if (place->state == VolumeState::kReading) {
      if (std::ranges::count(spec.copies, volume, &BackupPlan::volume) > 0)
        return std::string(kReadsCopy) + volume + ": " + place->copy;
      return "its volume " + volume + " waits until the service that backs it up runs and has loaded " +
             place->copy;
    }
    // After a failed load, the replica runs on the partial data until the restorer has killed it.
    if (place->state == VolumeState::kComing && !place->copy.empty())
      return "its volume " + volume + " is being restored from the backup " + place->copy;
  }
  return {};
}

}  // namespace hs

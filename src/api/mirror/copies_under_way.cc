#include "api/mirror/copies_under_way.h"

#include <algorithm>
#include <set>

#include "api/find.h"
#include "api/mirror/mirror_remarks.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/mirror_notes.h"
#include "core/model/mirror_lookup.h"
#include "core/model/mirror_postponed.h"

namespace hs {

std::vector<std::string> CopiesUnderWay(const NodeView& view, std::string_view stack) {
  const std::vector<MirrorOrder> orders = MirrorOrdersAmong(view.documents);
  if (orders.empty() && std::ranges::none_of(view.services, &AffinityGroup::survives, &DesiredService::group))
    return {};
  const std::vector<std::string> asked = VolumesToCopy(view, view.services, stack);
  std::set<std::string> volumes;
  for (const DesiredService& service : view.services) {
    const NodeReport* const report = ReportOf(view, service.group.box);
    if (service.stack != stack || report == nullptr) continue;
    for (const std::string& volume : BindingVolumes(service.spec)) {
      const MirrorOrder* const order = MirrorOfVolume(orders, volume);
      const MirrorStatus* const status =
          order == nullptr ? nullptr : FindMirrorStatus(report->mirrors, order->id);
      if (status != nullptr && (IsPostponed(*status) || status->state == MirrorState::kUnable)) continue;
      const bool arrives =
          order != nullptr && (status == nullptr || std::ranges::count(status->volumes, volume) == 0);
      if (arrives || std::ranges::count(asked, volume) > 0) volumes.insert(volume);
    }
  }
  return {volumes.begin(), volumes.end()};
}

}  // namespace hs

#include "core/intent/mirror_notes.h"

#include <algorithm>

#include "core/intent/desired.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_ends.h"

namespace hs {

std::vector<MirrorOrder> MirrorOrders(const Documents& documents) {
  const auto ends = MirrorEnds(documents);
  std::vector<MirrorOrder> orders = TypedNote<MirrorOrder>::All(documents);
  std::erase_if(orders, [&](const MirrorOrder& order) { return ends.contains(order.id); });
  return orders;
}

bool IsPlaceOutdated(const Documents& documents, const std::string& volume, NodeId box) {
  const auto place = documents.find(VolumeKey(volume));
  const auto* body = place == documents.end() ? nullptr : std::get_if<VolumeDoc>(&place->second.body);
  if (body == nullptr || body->box != box) return false;
  const auto ends = MirrorEnds(documents);
  return std::ranges::any_of(
      DocumentsUnder(documents, TypedNote<EndedMirror>::Keys()), [&](const auto& entry) {
        const auto ended = TypedNote<EndedMirror>::Read(&entry.second);
        if (!ended) return false;
        if (const auto end = ends.find(ended->id); end != ends.end() && end->second.note != &entry.second)
          return false;
        // A box that has not heard of the end may claim the volume after it.
        const bool claimed = body->copied_ms != 0 && *body == MirrorClaim(ended->id, volume, box);
        return (claimed || entry.second.stamp > place->second.stamp) && ended->box != box &&
               std::ranges::count(ended->volumes, volume) > 0;
      });
}

std::vector<std::string> RemovedMirrors(const Documents& documents) {
  std::vector<std::string> ids;
  for (const auto& [key, document] : DocumentsUnder(documents, TypedNote<MirrorOrder>::Keys())) {
    const auto ended = TypedNote<EndedMirror>::Read(&document);
    if (!ended && !document.IsTombstone()) continue;
    const auto order = TypedNote<MirrorOrder>::About(ended ? MirrorKey(ended->id) : key);
    if (order && (ids.empty() || ids.back() != order->id)) ids.push_back(order->id);
  }
  return ids;
}

const MirrorOrder* MirrorOfVolume(const std::vector<MirrorOrder>& orders, std::string_view volume) {
  const auto found = std::ranges::find_if(
      orders, [volume](const MirrorOrder& order) { return std::ranges::count(order.volumes, volume) > 0; });
  return found == orders.end() ? nullptr : &*found;
}

NodeId MirrorMoveIn(const Document* note) {
  return TypedNote<WantedWriter>::Read(note).value_or(WantedWriter{}).box;
}

}  // namespace hs

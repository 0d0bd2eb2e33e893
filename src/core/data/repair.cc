#include "core/data/repair.h"

#include <algorithm>

namespace hs {
namespace {

constexpr std::uint64_t kRemovalAgeUs =
    30 * 86'400'000'000;  // a box that was away for longer may bring it back

}  // namespace

RepairPlan PlanRepair(const ObjectRecord& record, bool cached, const CopyCare& care,
                      const std::vector<HolderAnswer>& answers, std::uint64_t now_us) {
  std::vector<bool> has;
  bool replaced = false;
  for (const HolderAnswer& answer : answers) {
    if (!answer.answered) return {};
    has.push_back(answer.record && !answer.cached && !Replaces(record, *answer.record));
    replaced = replaced || (answer.record && Replaces(*answer.record, record));
  }
  // An old removal goes, and to nobody: boxes that gave it to each other in turn would never be rid of it.
  if (record.kind == ObjectKind::kRemoved && PutTime(record.version) + kRemovalAgeUs < now_us)
    return {{}, true};
  // A cached copy stays while there is room, since it may be the last one. It goes once it is replaced, because the
  // removal of its object is forgotten one day.
  const bool surplus = cached ? replaced : care.surplus;
  return {Lacking(care, has), surplus && std::find(has.begin(), has.end(), false) == has.end()};
}

bool IsOrphan(const ObjectRecord& part, const ObjectRecord* object, const ObjectRecord* mark,
              std::uint64_t now_us) {
  if (PutTime(part.version) + kOrphanAgeUs > now_us) return false;
  if (object != nullptr && object->kind == ObjectKind::kParts && object->upload == UploadOf(part.name))
    return false;
  return mark == nullptr ||
         (mark->kind == ObjectKind::kRemoved && PutTime(mark->version) + kOrphanAgeUs <= now_us);
}

}  // namespace hs

#include "core/worker/mirror_cluster.h"

#include <algorithm>

namespace hs {

const MirrorStatus* StatusOn(const MirrorCluster& cluster, NodeId box, const std::string& id) {
  const Member* member = cluster.members.Find(box);
  const auto seen = cluster.reports.find(box);
  if (member == nullptr || !IsPresent(member->state) || seen == cluster.reports.end()) return nullptr;
  return FindMirrorStatus(seen->second.report->mirrors, id);
}

bool HasLaterWriter(const MirrorCluster& cluster, NodeId self, const MirrorStatus& own) {
  return std::ranges::any_of(cluster.reports, [&](const auto& entry) {
    const MirrorStatus* other = entry.first == self ? nullptr : StatusOn(cluster, entry.first, own.id);
    if (other != nullptr && other->record.ended && !own.record.ended)
      return IsNewer(other->record, own.record);
    if (other == nullptr || other->state != MirrorState::kWriting) return false;
    return IsNewer(other->record, own.record) || (!IsNewer(own.record, other->record) && entry.first > self);
  });
}

bool MayTakeOver(const MirrorCluster& cluster, const MirrorStatus& own, NodeId box,
                 const MirrorServices& services) {
  const Member* member = cluster.members.Find(box);
  return member != nullptr && member->state == MemberState::kAlive &&
         std::ranges::count(own.record.in_step, box) > 0 && member->meta->roles.disk == DiskFault::kNone &&
         WhyUnfitForMirror(*member, cluster.closed, services).empty();
}

SecondBox FindSecondBox(const MirrorFacts& facts, const MirrorCluster& cluster, NodeId writer,
                        const MirrorServices& services, const std::set<NodeId>& avoided) {
  const auto among = [&](const MemberTable& members) {
    return ChooseSecondBox({cluster.now, writer, members, cluster.closed, avoided, services, facts.services,
                            cluster.specs, cluster.reports, cluster.summaries});
  };
  SecondBox near = among(cluster.region);
  return near.box || cluster.summaries.empty() ? near : among(cluster.members);
}

std::set<std::string> ServicesToHandOver(const MirrorFacts& facts, const MirrorCluster& cluster) {
  std::set<std::string> names;
  for (const MirrorOrder& order : facts.orders) {
    const MirrorStatus* status = facts.StatusOf(order.id);
    if (status == nullptr || order.ends) continue;
    // After the unmount it still has to swap the record. Without that the other box must first find this one lost.
    const bool unmounted = status->state == MirrorState::kWaiting && status->copy == MirrorCopy::kOpen &&
                           status->record.writer == facts.self;
    if (!unmounted && !IsMountedWriter(*status, facts.self)) continue;
    const MirrorServices services = facts.ServicesOf(order);
    if (!MayTakeOver(cluster, *status, OtherBoxOf(order, facts.self), services)) continue;
    for (const DesiredService* service : services) names.insert(service->spec.name);
  }
  return names;
}

bool IsMirrorCopyNeeded(const MirrorFacts& facts, const MirrorCluster& cluster) {
  return std::ranges::any_of(facts.orders, [&](const MirrorOrder& order) {
    if (std::ranges::count(order.boxes, facts.self) == 0) return false;
    const NodeId other = OtherBoxOf(order, facts.self);
    const MirrorStatus* there = StatusOn(cluster, other, order.id);
    if (other && (there == nullptr || there->state != MirrorState::kWriting)) return true;
    const NodeId writer = other ? other : facts.self;
    return static_cast<bool>(
        FindSecondBox(facts, cluster, writer, facts.ServicesOf(order), {facts.self}).box);
  });
}

}  // namespace hs

#include "core/placement/outlook.h"

#include <algorithm>
#include <optional>

#include "core/model/in_place.h"
#include "core/placement/fleet.h"
#include "core/placement/followed_path.h"
#include "core/placement/gathering.h"

namespace hs {
namespace {

class Map {
 public:
  explicit Map(const OutlookInput& input) : input_(input), fleet_(input.now, input.members, input.drained) {}

  // Work that goes on where it is: on boxes that are there, or whose agent may be back in a moment.
  bool Counts(BoxIndex box) const {
    const Member& member = fleet_.MemberOf(box);
    if (fleet_.Drained(box)) return false;
    return IsPresent(member.state) ||
           (member.state == MemberState::kAgentDown && input_.now < member.state_since + input_.patience);
  }

  void ReserveAll() {
    for (const DesiredService& service : input_.services) {
      const auto occupied = input_.occupied.find(service.spec.name);
      if (occupied == input_.occupied.end()) continue;
      for (const auto& [node, count] : occupied->second) {
        const BoxIndex box = fleet_.Find(node);
        if (box == kNoBox) continue;
        for (std::uint32_t i = 0; i < count; ++i) Reserve(service, box);
      }
    }
  }

  CountByNode Pins(const DesiredService& service) {
    const ServiceSpec& spec = service.spec;
    Spread spread = fleet_.NewSpread();
    std::uint32_t total = 0;
    if (const auto occupied = input_.occupied.find(spec.name); occupied != input_.occupied.end()) {
      for (const auto& [node, count] : occupied->second) {
        const BoxIndex box = fleet_.Find(node);
        if (box == kNoBox || !Counts(box) || MustLeave(service, box)) continue;
        for (std::uint32_t i = 0; i < count; ++i, ++total) fleet_.Add(spread, box);
      }
    }
    // Replicas do not leave their region for a single box: that region would end up with all of them.
    const Pull* const pull = PullInForce(service);
    const Gathering gathering(fleet_, service, pull != nullptr && !pull->zone.empty() ? pull : nullptr);
    for (; total > service.replicas; --total) Take(service, spread, MostCrowded(spread));
    const std::optional<ServiceSpec> at_path = AtItsPath(service, spread, total);
    const ServiceSpec& place = at_path ? *at_path : spec;
    for (; total < service.replicas; ++total) {
      BoxIndex box = gathering.PlaceNear(place, spread);
      if (box == kNoBox) box = fleet_.Place(place, spread);
      if (box == kNoBox) break;
      Put(service, spread, box);
    }
    for (std::uint32_t moves = 0; MayMove(spec) && !at_path && moves < service.replicas; ++moves) {
      const auto move = gathering.FindMove(spec, spread, input_.settled);
      if (!move) break;
      Take(service, spread, move->from);
      Put(service, spread, move->to);
    }
    CountByNode pins;
    for (BoxIndex box = 0; box < fleet_.size(); ++box) {
      if (spread.boxes[box] > 0) pins[fleet_.MemberOf(box).id] = spread.boxes[box];
    }
    return pins;
  }

 private:
  // Its volume or its constraints name other boxes, and one of these takes work.
  bool MustLeave(const DesiredService& service, BoxIndex box) const {
    const ServiceSpec& spec = service.spec;
    if (service.done || fleet_.Fits(box, spec)) return false;
    // A single replica that stops first counts until its region has stopped it, or its successor would start beside it.
    const bool stops_first = !service.group.box && spec.replicas <= 1 && StopsFirst(spec, service.replicas);
    return !stops_first && fleet_.AnyOpen(spec);
  }
  // As ServicePlan::FindBoxOfPaths: the spec, bound to the box that has its path. Nothing: no record draws it.
  std::optional<ServiceSpec> AtItsPath(const DesiredService& service, const Spread& spread,
                                       std::uint32_t total) const {
    if (service.spec.global || service.group.box) return std::nullopt;
    std::vector<DataPlace> paths;
    AddBoxPaths(service.spec, paths);
    if (paths.empty()) return std::nullopt;
    const auto runs_on = [&](BoxIndex box) { return spread.boxes[box] > 0; };
    const PathRecord* record = RecordToFollow(input_.paths, paths, service.spec, fleet_, runs_on);
    if (record == nullptr) return std::nullopt;
    const BoxIndex home = fleet_.Find(record->box);
    const bool runs_elsewhere = total > (home == kNoBox ? 0 : spread.boxes[home]);
    if (service.replicas > 1 && runs_elsewhere && WrittenPlace(service.spec, PlaceKind::kBoxPath))
      return std::nullopt;
    ServiceSpec bound = service.spec;
    bound.constraints.push_back({"node.id", record->box.Hex(), true});
    return bound;
  }
  BoxIndex MostCrowded(const Spread& spread) const {
    BoxIndex most = kNoBox;
    for (BoxIndex box = 0; box < fleet_.size(); ++box) {
      if (spread.boxes[box] == 0) continue;
      if (most == kNoBox || fleet_.Crowding(spread, box) > fleet_.Crowding(spread, most)) most = box;
    }
    return most;
  }
  // As in Reconcile: what has ended holds nothing, and what ends by itself makes no box look full.
  static bool Passes(const DesiredService& service) { return service.done || service.spec.cron; }
  void Reserve(const DesiredService& service, BoxIndex box) {
    const Resources reserve = service.done ? Resources{} : service.spec.reserve;
    fleet_.Reserve(box, reserve);
    if (Passes(service)) fleet_.MarkGoing(box, reserve);
  }
  void Take(const DesiredService& service, Spread& spread, BoxIndex box) {
    fleet_.Remove(spread, box);
    if (!Passes(service)) fleet_.MarkGoing(box, service.spec.reserve);
  }
  void Put(const DesiredService& service, Spread& spread, BoxIndex box) {
    fleet_.Add(spread, box);
    Reserve(service, box);
  }

  const OutlookInput& input_;
  Fleet fleet_;
};

}  // namespace

std::map<std::string, CountByNode> Outlook(const OutlookInput& input) {
  Map map(input);
  map.ReserveAll();
  std::vector<const DesiredService*> in_order;
  for (const DesiredService& service : input.services) in_order.push_back(&service);
  std::ranges::stable_sort(in_order, std::ranges::greater{},
                           [](const DesiredService* service) { return service->spec.priority; });
  std::map<std::string, CountByNode> pins;
  for (const DesiredService* service : in_order) pins[service->spec.name] = map.Pins(*service);
  return pins;
}

}  // namespace hs

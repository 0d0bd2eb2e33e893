#include <algorithm>
#include <utility>

#include "core/controller/counts.h"
#include "core/node/node_impl.h"

namespace hs {
namespace {

std::vector<LinkView> LinksOf(const Sight& sight, const Routing& routing) {
  std::vector<LinkView> links;
  for (const auto& [id, member] : sight.members) {
    if (!IsPresent(member.state)) continue;
    for (const NodeId& relay : member.meta->relays) {
      if (relay != sight.self) links.push_back({.from = relay, .to = id, .line = true});
    }
    if (id == sight.self) continue;
    const PathView path = routing.View(id);
    const bool line = path.relays.empty() && std::ranges::binary_search(member.meta->relays, sight.self);
    links.push_back({sight.self, id, path.relays, path.heard, line, path.round_trip});
  }
  const auto& records = sight.board.records();
  for (const auto& [key, record] : sight.board.RecordsOf(RecordKind::kReach)) {
    const NodeId teller = key.owner;
    if (teller == sight.self) continue;
    const auto* report = &std::get<ReachReport>(*record.body);
    const bool by_name = static_cast<bool>(report->same_as);
    if (by_name) {
      const auto other = records.find({RecordKind::kReach, report->same_as, 0});
      if (other == records.end()) continue;
      const auto* named = &std::get<ReachReport>(*other->second.body);
      if (HashOfPeers(named->exceptions) != report->peers_hash) continue;
      report = named;
    }
    for (const ReachException& exception : report->exceptions) {
      LinkView link{teller, exception.peer, exception.relays, exception.heard, false, {}};
      if (!by_name) link.round_trip = exception.round_trip_us * Duration(1us);
      links.push_back(std::move(link));
    }
  }
  return links;
}

std::vector<RegionSeen> RegionsSeen(const Sight& sight) {
  std::vector<RegionSeen> seen;
  for (const RegionId leaf : sight.map.leaves()) seen.push_back({.region = leaf});
  for (const RegionReport* summary : sight.summaries) {
    const auto of = std::ranges::find(seen, summary->region, &RegionSeen::region);
    if (of == seen.end()) continue;
    of->controller = summary->stamp.controller;
    of->summary = sight.board.Region(of->controller);
  }
  // Its controller, its stand-by, a monitor, anybody: the first there is.
  std::map<RegionId, int> best;
  for (const auto& [id, member] : sight.members) {
    if (!IsPresent(member.state)) continue;
    const auto of = std::ranges::find(seen, sight.map.Of(sight.members, id), &RegionSeen::region);
    if (of == seen.end()) continue;
    ++of->members;
    const RoleClaim& roles = member.meta->roles;
    const int rank = (roles.controller ? 4
                      : roles.standby  ? 3
                      : roles.monitor  ? 2
                                       : 1) +
                     (member.state == MemberState::kAlive ? 10 : 0);
    if (std::exchange(best[of->region], std::max(best[of->region], rank)) < rank) of->ask = id;
  }
  return seen;
}

}  // namespace

NodeView Node::Impl::View(Now now, DocumentsSeen* seen) const {
  const Sight sight = See();
  NodeView view;
  view.now = now.mono;
  view.wall_ms = intent_.MedianNow(now.wall_ms);
  view.cluster = cluster_;
  view.self = self_;
  view.controller = roles_.region().controller;
  view.term = roles_.region().term;
  view.tunables = tunables_;
  view.region = regions_.map().own();
  view.region_leader = regions_.region_leader();
  if (regions_.map().Several()) view.regions = RegionsSeen(sight);
  for (const auto& [id, member] : membership_.members()) view.members.push_back(member);
  const bool known =
      seen != nullptr && seen->digest == intent_.digest() && seen->list.size() == intent_.documents().size();
  if (known) {
    view.documents = seen->list;
  } else {
    std::vector<Document> all;
    all.reserve(intent_.documents().size());
    for (const auto& [key, document] : intent_.documents()) all.push_back(document);
    view.documents = std::move(all);
    if (seen != nullptr) *seen = {intent_.digest(), view.documents};
  }
  view.conflicts.assign(intent_.conflicts().begin(), intent_.conflicts().end());
  view.services = wanted_.asked();
  const auto levels = LevelsNow(sight);
  for (std::size_t i = 0; i < view.services.size(); ++i) {
    DesiredService& service = view.services[i];
    if (service.spec.global) service.replicas = wanted_.services()[i].replicas;
    if (i < wanted_.services().size()) service.sleep = wanted_.services()[i].sleep;
    if (service.fixed) continue;
    const auto level = levels.find(service.spec.name);
    service.replicas = level == levels.end() ? wanted_.services()[i].replicas : level->second.wanted;
  }
  view.reports = board_.Reports();
  view.slices = board_.Slices(roles_.region().controller);
  if (orders_.slice())
    view.slices[self_] = orders_.slice();  // a new controller may not have written ours yet
  view.events = board_.Events();
  view.steady = steady_.Fresh(sight, share_.Knows(regions_.map().own()));
  // The cluster is steady meanwhile, as it is while a version is compared.
  for (const auto& [name, level] : levels) {
    if (level.reason.code == ReasonCode::kScalingFutile)
      view.steady.pending.emplace_back(level.cause, level.reason);
  }
  view.intent_digest = intent_.digest();
  view.links = LinksOf(sight, router_.routing());
  LoadReport load = loads_.table().Sum(now.mono);
  view.calls = std::move(load.calls);
  for (NodeLoad& node : load.nodes) view.loads.emplace(node.node, node);
  for (ServiceLoad& service : load.services) {
    std::string name = service.service;
    view.service_loads.emplace(std::move(name), std::move(service));
  }
  return view;
}

const Document* Node::Impl::FindDocument(const std::string& key) const {
  const auto found = intent_.documents().find(key);
  return found == intent_.documents().end() ? nullptr : &found->second;
}

}  // namespace hs

#include "sim/bus/bus_service.h"

#include <algorithm>

#include "core/engines/life_cycle_status.h"
#include "core/intent/desired.h"
#include "core/model/pool_label.h"

namespace hs::sim {
namespace {

constexpr const char* kBusStack = "post";
constexpr Duration kBusLook = 1s;
constexpr Duration kBusQuiet = 30s;

}  // namespace

BusService::BusService(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts), boxes_(world.size()) {
  world.Watch(this);
  Write(0, true);
}

void BusService::OnEffect(Time /*now*/, const Host& host, const BoxOutput& output) {
  const auto* follow = std::get_if<FollowEngine>(&output);
  if (follow != nullptr && follow->engine == Engine::kBus)
    world_.Answer(host.index, EngineFollowed{Engine::kBus, Follow(host.index)});
}

void BusService::Write(HostIndex host, bool deploys) {
  Documents documents;
  for (const Document& document : world_.host(host).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  ServiceSpec spec{.name = "post-sorter", .command = {"sort"}, .replicas = 1};
  spec.bus = true;
  auto writes = deploys ? DeployWrites(documents, {kBusStack, {spec}}, world_.tunables().revisions_kept)
                        : RemoveStackWrites(documents, kBusStack);
  if (!writes.empty()) ledger_.Write(host, std::move(writes));
}

void BusService::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(1s, 20s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    const double draw = prng_.Unit();
    const HostIndex host = prng_.Below(world_.size());
    if (draw < 0.3) {
      boxes_[host].server.reset();
    } else if (draw < 0.7) {
      boxes_[host].unrouted_until = std::min(end, world_.now() + prng_.Between(1s, 60s));
    } else if (world_.host(host).Thinking()) {
      Write(host, draw < 0.9);
    }
    Schedule(end);
  });
}

bool BusService::Calls(HostIndex from, HostIndex to) const {
  const BoxPart& box = boxes_[from];
  if (!box.server || !world_.host(from).Thinking() || world_.now() < box.unrouted_until) return false;
  const EngineBox* other = BoxOf(FactsOf(from), world_.host(to).disk.node);
  return other != nullptr && other->present &&
         MemberOn(*LiveMemberList(FactsOf(from).member_lists), other->id) != nullptr;
}

EngineStatus BusService::Follow(HostIndex host) {
  BoxPart& box = boxes_[host];
  const EngineFacts& facts = FactsOf(host);
  EngineStatus status{.state = EngineState::kIdle};
  const MemberList* live = LiveMemberList(facts.member_lists);
  const EngineMember* member = live == nullptr ? nullptr : MemberOn(*live, facts.self);
  if (member == nullptr) {
    box.server.reset();
    return status;
  }
  if (!box.server) box.server.emplace();
  std::size_t routes = 0;
  for (HostIndex other = 0; other < world_.size(); ++other)
    routes += other != host && Calls(host, other) && Calls(other, host);
  status.generation = live->generation;
  status.member = member->number;
  status.state = box.server->Step(world_.now(), facts, routes);
  if (status.state == EngineState::kStalled) ++counts_["bus: looks at a stalled server"];
  return status;
}

std::string BusService::WhyUnwell(HostIndex host) const {
  const EngineHealth health = HealthOfEngine(kBusRules, FactsOf(host));
  const auto running =
      std::ranges::count_if(boxes_, [](const BoxPart& box) { return box.server.has_value(); });
  const auto serving = std::ranges::count(health.members, true, &EngineHealth::Place::serves);
  if (!health.serves) return "the bus does not serve: " + health.why;
  if (running != serving || std::cmp_not_equal(serving, health.members.size()) ||
      std::cmp_not_equal(serving, std::min<std::size_t>(kBusRules.members, world_.size())))
    return "the bus has " + std::to_string(running) + " servers, of which " + std::to_string(serving) +
           " serve";
  for (HostIndex other = 0; other < world_.size(); ++other) {
    if (IsPoolBox(world_.host(other).meta) || !world_.host(other).exists) continue;  // it comes and goes
    if (const std::string why = HealthOfEngine(kBusRules, FactsOf(other)).why; !why.empty())
      return "a box says that " + why;
    if (BusReporter(FactsOf(other)) != BusReporter(FactsOf(host))) return "boxes name different reporters";
    if (std::ranges::count(health.members, BusServersFor(FactsOf(other)).front(),
                           &EngineHealth::Place::box) == 0)
      return "a box tries a server that is gone";
  }
  return "";
}

void BusService::Settle(HostIndex host, Duration limit) {
  Write(host, true);
  // A member list may be whole for a moment on its way to a better one.
  const auto rests = [&] {
    const std::vector<MemberList> member_lists = FactsOf(host).member_lists;
    const auto moves = [&] { return FactsOf(host).member_lists != member_lists || !WhyUnwell(host).empty(); };
    return !world_.RunUntilTrue(kBusQuiet, moves, kBusLook);
  };
  for (const Time end = world_.now() + limit; !rests(); world_.RunFor(kBusLook)) {
    if (world_.now() < end) continue;
    violations_.push_back("after the faults the bus does not come to rest: " + WhyUnwell(host));
    break;
  }
  Write(host, false);
  const auto is_gone = [this] {
    for (HostIndex i = 0; i < world_.size(); ++i) {
      if (world_.host(i).exists && (boxes_[i].server || IsAtWork(FactsOf(i)))) return false;
    }
    return true;
  };
  if (!world_.RunUntilTrue(limit, is_gone, kBusLook))
    violations_.emplace_back("the bus has servers though nothing needs it");
}

}  // namespace hs::sim

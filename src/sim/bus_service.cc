#include "sim/bus_service.h"

#include <algorithm>

#include "core/engines/life_cycle_status.h"
#include "core/intent/desired.h"
#include "core/intent/engine_notes.h"

namespace hs::sim {
namespace {

constexpr const char* kBusStack = "post";
constexpr Duration kBusLook = 1s;
constexpr Duration kBusQuiet = 30s;

}  // namespace

BusService::BusService(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts), boxes_(world.size()) {
  Write(0, true);
  EachLook();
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

void BusService::EachLook() {
  for (HostIndex host = 0; host < world_.size(); ++host) {
    const Host& at = world_.host(host);
    if (!at.Thinking()) continue;
    if (!boxes_[host].cycle || boxes_[host].life != at.life)
      boxes_[host] = {.life = at.life, .cycle = LifeCycle(kBusRules)};
    if (!boxes_[host].writing) Govern(host);
  }
  world_.At(world_.now() + kBusLook, [this] { EachLook(); });
}

void BusService::Govern(HostIndex host) {
  const Host& at = world_.host(host);
  BoxPart& box = boxes_[host];
  box.facts = at.node->FactsOf(Engine::kBus);
  const Now now{world_.now(), at.node->MedianWall({world_.now(), world_.TrueWall() + ToMs(at.wall_skew)})};
  LifeCycle::Actions actions = box.cycle->Step(now, box.facts);
  if (auto documents = RosterWrites(Engine::kBus, actions.write, actions.forget); !documents.empty()) {
    box.writing = true;
    world_.Write(host, std::move(documents), [&box, life = at.life](const Result<Stamp>&) {
      if (box.life == life) box.writing = false;
    });
  }
  for (Decision& decision : actions.decisions) {
    ++counts_["bus: " + decision.kind];
    world_.Feed(host, Happened{std::move(decision)});
  }
  std::vector<EngineStatus> statuses = {Follow(host)};
  if (!IsAtWork(box.facts)) statuses.clear();
  if (statuses != box.told) world_.Feed(host, EnginesSeen{box.told = std::move(statuses)});
}

bool BusService::Calls(HostIndex from, HostIndex to) const {
  const BoxPart& box = boxes_[from];
  if (!box.server || !world_.host(from).Thinking() || world_.now() < box.unrouted_until) return false;
  const EngineBox* other = BoxOf(box.facts, boxes_[to].facts.self);
  return other != nullptr && other->present && SeatOf(*LiveRoster(box.facts.rosters), other->id) != nullptr;
}

EngineStatus BusService::Follow(HostIndex host) {
  BoxPart& box = boxes_[host];
  EngineStatus status{
      .engine = Engine::kBus, .state = EngineState::kIdle, .knows = RostersMark(box.facts.rosters)};
  const Roster* live = LiveRoster(box.facts.rosters);
  const Seat* seat = live == nullptr ? nullptr : SeatOf(*live, box.facts.self);
  if (seat == nullptr) {
    box.server.reset();
    return status;
  }
  if (!box.server) box.server.emplace();
  std::size_t routes = 0;
  for (HostIndex other = 0; other < world_.size(); ++other)
    routes += other != host && Calls(host, other) && Calls(other, host);
  status.generation = live->generation;
  status.seat = seat->number;
  status.state = box.server->Step(world_.now(), box.facts, routes);
  if (status.state == EngineState::kStalled) ++counts_["bus: looks at a stalled server"];
  return status;
}

std::string BusService::WhyUnwell(HostIndex host) const {
  const EngineHealth standing = StandingOf(kBusRules, boxes_[host].facts);
  const auto running =
      std::ranges::count_if(boxes_, [](const BoxPart& box) { return box.server.has_value(); });
  const auto serving = std::ranges::count(standing.members, true, &EngineHealth::Place::serves);
  if (!standing.serves) return "the bus does not serve: " + standing.why;
  if (running != serving || std::cmp_not_equal(serving, standing.members.size()) ||
      std::cmp_not_equal(serving, std::min<std::size_t>(kBusRules.members, world_.size())))
    return "the bus has " + std::to_string(running) + " servers, of which " + std::to_string(serving) +
           " serve";
  for (const BoxPart& box : boxes_) {
    if (BusReporter(box.facts) != BusReporter(boxes_[host].facts)) return "boxes name different reporters";
    if (std::ranges::count(standing.members, BusServersFor(box.facts).front(), &EngineHealth::Place::box) ==
        0)
      return "a box tries a server that is gone";
  }
  return "";
}

void BusService::Settle(HostIndex host, Duration limit) {
  Write(host, true);
  // A roster may be whole for a moment on its way to a better one.
  const auto rests = [&] {
    const std::vector<Roster> rosters = boxes_[host].facts.rosters;
    const auto moves = [&] { return boxes_[host].facts.rosters != rosters || !WhyUnwell(host).empty(); };
    return !world_.RunUntilTrue(kBusQuiet, moves, kBusLook);
  };
  for (const Time end = world_.now() + limit; !rests(); world_.RunFor(kBusLook)) {
    if (world_.now() < end) continue;
    violations_.push_back("after the faults the bus does not come to rest: " + WhyUnwell(host));
    break;
  }
  Write(host, false);
  const auto is_gone = [](const BoxPart& box) { return !box.server && !IsAtWork(box.facts); };
  if (!world_.RunUntilTrue(
          limit, [&] { return std::ranges::all_of(boxes_, is_gone); }, kBusLook))
    violations_.emplace_back("the bus has servers though nothing needs it");
}

}  // namespace hs::sim

#include "runtime/bus/nats_driver.h"

#include <algorithm>

#include "runtime/os/spawn.h"
#include "runtime/tunnel/files/tunnel_files.h"

namespace hs {
namespace {

constexpr std::string_view kServerNames = "bus.server.";
constexpr const char* kRouteOffer = "bus.server.routes";

Time SteadyNow() {
  return Time(std::chrono::duration_cast<Duration>(tunnel::Clock::now().time_since_epoch()));
}

bool IsOffered(const std::string& data_dir) {
  const auto files = ReadTunnelFiles(data_dir);
  return files && std::ranges::count(files->offers, kBusClientOffer, &TunnelOffer::name) > 0;
}

}  // namespace

NatsDriver::NatsDriver(std::string data_dir, NodeId self, std::shared_ptr<BusShared> shared)
    : data_dir_(std::move(data_dir)),
      self_(self),
      shared_(std::move(shared)),
      server_(data_dir_ + "/bus", self),
      offered_(IsOffered(data_dir_)),
      judge_(offered_) {}

EngineDriver::Seen NatsDriver::Follow(const EngineFacts& facts, const std::optional<EngineChange>&) {
  Seen seen;
  // A front that cannot be written keeps the one before, and the next look tries again.
  (void)(IsAtWork(facts) ? shared_->fronts.Follow(BusServersFor(facts)) : shared_->fronts.RemoveAll());
  const MemberList* live = LiveMemberList(facts.member_lists);
  const EngineMember* member = live == nullptr ? nullptr : MemberOn(*live, self_);
  if (member == nullptr) {
    Remove();
    seen.status.state = EngineState::kIdle;
    if (FindProgram("nats-server").empty())
      seen.status = {
          .state = EngineState::kUnable, .why = kNatsMissing, .why_code = ReasonCode::kProgramMissing};
    return seen;
  }
  std::vector<NodeId> peers;
  for (const EngineMember& other : live->members) {
    if (other.box != self_) peers.push_back(other.box);
  }
  seen.status = {.generation = live->generation, .state = EngineState::kUnable, .member = member->number};
  Result<void> carried = KeepTunnels(peers);
  Keep(facts, peers, seen);
  if (carried) carried = KeepTunnels(peers);
  if (!carried) {
    seen.status.state = EngineState::kUnable;
    seen.status.why = carried.error().message;
    seen.status.why_code = carried.error().code;
  }
  return seen;
}

Result<void> NatsDriver::KeepTunnels(const std::vector<NodeId>& peers) const {
  const BusAddresses addresses = BusAddressesOf(self_);
  std::vector<TunnelOffer> offers;
  if (offered_) offers.push_back({kBusClientOffer, addresses.clients, {}});
  std::vector<NodeId> allowed = peers;
  allowed.push_back(self_);  // an empty list would allow all
  offers.push_back({kRouteOffer, addresses.routes, std::move(allowed)});
  std::vector<TunnelReach> reaches;
  for (const NodeId& peer : peers)
    reaches.push_back(
        {std::string(kServerNames) + peer.Hex(), BusRouteAddress(self_, peer), peer, kRouteOffer});
  return SetTunnels(data_dir_, kServerNames, offers, reaches);
}

Result<void> NatsDriver::KeepRunning(const BusSettings& settings, const std::vector<NodeId>& peers) {
  Helper& process = server_.process();
  if (process.Pid() != 0) return {};
  const HelperStep step = process.Look(HelperState::kAbsent);
  if (step.ended) failure_ = "nats-server ended: " + process.LastLine();
  offered_ = false;
  judge_ = BusRouteJudge();
  const std::string program = FindProgram("nats-server");
  if (program.empty()) return BadInput(kNatsMissing, ReasonCode::kProgramMissing);
  if (!step.start) return Fail(Reaction::kRetryLater, failure_);
  Result<void> started = KeepTunnels(peers);
  if (started) started = server_.Start(program, settings, peers);
  if (!started) failure_ = "nats-server does not start: " + started.error().message;
  return started;
}

void NatsDriver::Keep(const EngineFacts& facts, const std::vector<NodeId>& peers, Seen& seen) {
  EngineStatus& status = seen.status;
  const std::optional<BusSettings> settings = [this] {
    const std::lock_guard lock(shared_->mutex);
    return shared_->settings;
  }();
  if (!settings) {
    status.state = EngineState::kStarting;
    status.why = "this box has not received the credentials of the message bus yet";
    return;
  }
  const Time now = SteadyNow();
  if (auto running = KeepRunning(*settings, peers); !running) {
    status.why = running.error().message;
    status.why_code = running.error().code;
    return;
  }
  const Result<std::size_t> routed = server_.Follow(*settings, peers);
  Helper& process = server_.process();
  if (routed) {
    process.Look(HelperState::kServing);
    status.state = judge_.Step(now, facts, *routed);
    offered_ = status.state == EngineState::kServing;
    if (!offered_) status.why = "nats-server is not connected to the nats-server on the other box";
    return;
  }
  const bool runs = process.Pid() != 0;
  status.why = runs ? "nats-server: " + routed.error().message : "nats-server ended: " + process.LastLine();
  const bool unfit = routed.error().reaction == Reaction::kReconnect;
  if (!runs || !process.Look(unfit ? HelperState::kUnfit : HelperState::kSilent).stop) return;
  failure_ = status.why;
  seen.decisions.push_back(
      {"engine.restarted", ToString(Engine::kBus), status.why + "; it is started again"});
}

void NatsDriver::Remove() {
  (void)SetTunnels(data_dir_, kServerNames, {}, {});
  server_.Remove();
  offered_ = false;
}

void NatsDriver::Leave() {
  Remove();
  (void)shared_->fronts.RemoveAll();
}

}  // namespace hs

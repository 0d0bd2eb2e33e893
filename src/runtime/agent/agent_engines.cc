// Connects the governed engines and the fences of this box (runtime/engines) to the node.
#include <filesystem>
#include <utility>

#include "runtime/agent/agent_impl.h"
#include "runtime/bus/bus_host.h"
#include "runtime/engines/engine_host.h"
#include "runtime/engines/etcd_driver.h"

namespace hs {
namespace {

// After an input of the node, which may have brought a need or a roster.
constexpr Duration kEngineNewsPause = 200ms;

}  // namespace

void Agent::StartEngines() {
  EngineHost::Hands hands;
  hands.facts = [this](Engine engine) {
    EngineFacts facts = node_->FactsOf(engine);
    if (engine == Engine::kBus && facts.need.empty()) facts.need = bus_->Need();
    return facts;
  };
  hands.now = [this] {
    const Now now = ReadClocks();
    return Now{now.mono, node_->MedianWall(now)};
  };
  // After a failure the next round decides the same again.
  hands.write = [this](auto documents, std::function<void()> done) {
    Write(std::move(documents), "", [done = std::move(done)](const Result<Stamp>&) { done(); });
  };
  hands.feed = [this](Input input) { Feed(std::move(input)); };
  hands.fenced = [this] { return node_->FencedServices(); };
  hands.say_fences = [this](std::vector<FenceHold> holds) {
    if (node_->SayFences(std::move(holds))) Feed(Tick{});
  };
  const std::string data = std::filesystem::absolute(directory_.path());
  engines_ =
      std::make_shared<EngineHost>(std::move(hands), FenceHost(data, identity_.node, identity_.boot_id));
  engines_->Add(kEtcdRules, std::make_unique<EtcdDriver>(data));
  engines_->Add(kBusRules, bus_->MakeDriver());
}

// A node without engines is looked at only when its documents have changed.
void Agent::ArmEngines() {
  if (!engines_) return;  // the agent starts or ends
  if (std::exchange(engines_digest_, node_->IntentDigest()) != node_->IntentDigest() ||
      engines_->NextDeadline() != kNever)
    SetEngineTimer(ReadClocks().mono + kEngineNewsPause);
}

void Agent::SetEngineTimer(Time due) {
  if (due >= engines_at_) return;
  engines_at_ = due;
  engines_timer_.expires_at(ToSteady(due));
  engines_timer_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    engines_at_ = kNever;
    engines_->Step();
    SetEngineTimer(engines_->NextDeadline());
  });
}

void Agent::CloseEngines() { engines_->Close(); }

}  // namespace hs

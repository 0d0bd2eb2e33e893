#include "sim/fence/fenced_service.h"

#include <algorithm>
#include <csignal>
#include <utility>

namespace hs::sim {
namespace {

constexpr const char* kFencedStack = "ledger";
constexpr const char* kFencedName = "ledger-writer";
constexpr Duration kFencedLook = 250ms;
constexpr Duration kFencedWriteTime = 5s;  // until a write is in force on all boxes

}  // namespace

FencedService::FencedService(World& world, Ledger& ledger, EtcdCluster& etcd, Prng prng)
    : world_(world), ledger_(ledger), etcd_(etcd), prng_(prng), boxes_(world.size()) {
  world.Watch(this);
  if (prng_.Chance(0.6)) Write(0, true);
  EachLook();
}

void FencedService::Report(const std::string& what) {
  if (violations_.size() < 5)
    violations_.push_back(std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) + " s: " + what);
}

void FencedService::Write(HostIndex host, bool deploys) {
  Documents documents;
  for (const Document& document : world_.host(host).node->View({world_.now(), 0}).documents)
    documents[document.key] = document;
  ServiceSpec spec{.name = kFencedName, .command = {"write"}, .replicas = 1};
  spec.singleton = Singleton::kFence;
  spec.environment = {{"VERSION", std::to_string(++version_)}};
  auto writes = deploys ? DeployWrites(documents, {kFencedStack, {spec}}, world_.tunables().revisions_kept)
                        : RemoveStackWrites(documents, kFencedStack);
  if (!writes.empty()) ledger_.Write(host, std::move(writes));
}

void FencedService::Schedule(Time end) {
  lost_answers_ = prng_.Chance(0.5) ? 0.3 * prng_.Unit() : 0;
  Act(end);
}

void FencedService::Act(Time end) {
  const Time next = world_.now() + prng_.Between(1s, 25s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    if (const HostIndex host = prng_.Below(world_.size()); world_.host(host).Thinking())
      Write(host, prng_.Chance(0.8));
    Act(end);
  });
}

void FencedService::EachLook() {
  running_ = 0;
  for (HostIndex host = 0; host < world_.size(); ++host) running_ += EndExpired(host);
  if (running_ > 1) Report(std::string(kFencedName) + " runs " + std::to_string(running_) + " times");
  world_.At(world_.now() + kFencedLook, [this] { EachLook(); });
}

// A shim reads the file before the start, and again at the time that it has read.
std::size_t FencedService::EndExpired(HostIndex host) {
  BoxPart& box = boxes_[host];
  std::map<std::uint32_t, Time> watched;
  std::vector<ReplicaId> ending;
  for (const auto& [id, process] : world_.host(host).processes) {
    if (!process.alive || process.spec.singleton != Singleton::kFence) continue;
    const Time until = box.watched[process.pid] > world_.now() ? box.watched[process.pid] : box.until;
    if (until > world_.now()) {
      watched[process.pid] = until;
    } else {
      ending.push_back(id);
    }
  }
  box.watched = std::move(watched);
  for (const ReplicaId id : ending) world_.EndProcess(host, id, 0, SIGKILL);
  return box.watched.size();
}

void FencedService::OnEffect(Time now, const Host& host, const BoxOutput& output) {
  const HostIndex index = host.index;
  if (const auto* write = std::get_if<WriteFence>(&output)) {
    boxes_[index].until = write->until;
    world_.Answer(index, FenceWritten{write->service, ""});
  }
  if (std::holds_alternative<ForgetFence>(output)) boxes_[index].until = {};
  const auto* call = std::get_if<CallFence>(&output);
  if (call == nullptr) return;
  const Duration there = prng_.Chance(lost_answers_) ? prng_.Between(1ms, 2s) : Duration(2ms);
  const Duration back = prng_.Chance(lost_answers_) ? prng_.Between(1ms, 2s) : Duration(2ms);
  world_.At(now + there,
            [this, index, life = host.life, back, ask = call->ask, generation = etcd_.model().Known(index)] {
              std::optional<FenceKey> key = etcd_.model().Call(index, generation, ask);
              if (prng_.Chance(lost_answers_)) key.reset();
              world_.At(world_.now() + back, [this, index, life, key] {
                if (world_.host(index).life == life) world_.Feed(index, FenceCalled{kFencedName, key});
              });
            });
}

std::string FencedService::WhyUnwell(HostIndex host) const {
  if (std::string why = etcd_.WhyNotWhole(host); !why.empty()) return why;
  return running_ == 1 ? "" : std::string(kFencedName) + " does not run";
}

void FencedService::Settle(HostIndex host, Duration limit) {
  lost_answers_ = 0;
  Write(host, true);
  world_.RunFor(kFencedWriteTime);
  if (!world_.RunUntilTrue(
          limit, [&] { return WhyUnwell(host).empty(); }, 500ms))
    Report("after the faults " + WhyUnwell(host));
  Write(host, false);
}

}  // namespace hs::sim

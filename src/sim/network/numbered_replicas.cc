#include "sim/network/numbered_replicas.h"

#include "core/intent/desired.h"

namespace hs::sim {
namespace {

constexpr const char* kRingService = "ring-node";
constexpr std::uint32_t kRingNumbers = 3;
constexpr std::uint32_t kRingRange = 172U << 24 | 17U << 16;

}  // namespace

NumberedReplicas::NumberedReplicas(World& world, Ledger& ledger, Prng prng,
                                   std::map<std::string, std::uint64_t>& counts)
    : world_(world), ledger_(ledger), prng_(prng), counts_(counts) {
  world_.Watch(this);
  Deploy(0);
}

void NumberedReplicas::Deploy(HostIndex host) {
  ServiceSpec spec{
      .name = kRingService, .command = {"work", std::to_string(++version_)}, .replicas = kRingNumbers};
  spec.container.emplace();
  spec.networks = {{"ring_default", {}}};
  spec.numbering = Numbering::kFromOne;
  ledger_.Write(host, DeployWrites(world_.host(host).node->AllDocuments(), {"ring", {spec}},
                                   world_.tunables().revisions_kept));
}

void NumberedReplicas::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(10s, 50s);
  if (next >= end) return;
  world_.At(next, [this, end] {
    if (const HostIndex host = prng_.Below(world_.size()); world_.host(host).Thinking()) Deploy(host);
    Schedule(end);
  });
}

std::map<std::string, IpAddress> NumberedReplicas::Answering(bool newest) const {
  std::map<std::string, IpAddress> found;
  for (HostIndex i = 0; i < world_.size(); ++i) {
    for (const auto& [id, process] : world_.host(i).processes) {
      if (process.spec.set.name == kRingService && process.Answers(world_.now()) &&
          (!newest || process.spec.command.back() == std::to_string(version_)))
        found[process.spec.name] = process.address.ip;
    }
  }
  return found;
}

// The world starts a process at the address that it finds for it.
void NumberedReplicas::OnOutput(Time, const Host& host, const Output& output) {
  const auto* start = std::get_if<StartReplica>(&output);
  if (start == nullptr || start->spec->set.name != kRingService || host.processes.contains(start->id)) return;
  if (calm_ && Answering(false).size() + 1 < kRingNumbers)
    violations_.push_back(start->spec->name + " is replaced while another number is down");
  std::uint32_t number = start->spec->identity.address;
  if (number == 0) number = kRingRange + ++addresses_given_;
  Host& own = world_.host(host.index);
  Process& process = own.processes[start->id];
  process.spec = *start->spec;
  process.address = {IpAddress::V4(number >> 24, number >> 16 & 255, number >> 8 & 255, number & 255),
                     own.next_port++};
}

bool NumberedReplicas::RollOut(Duration limit) {
  Deploy(0);
  if (world_.RunUntilTrue(
          limit, [&] { return Answering(true).size() == kRingNumbers; }, 1s))
    return true;
  violations_.emplace_back("after the faults a deploy does not reach all numbers");
  return false;
}

void NumberedReplicas::Settle(Duration limit) {
  // A cluster that does not converge is reported by the swarm.
  const auto converges = [&] {
    return world_.RunUntilTrue(
        limit, [&] { return Converged(world_, true); }, 1s);
  };
  if (!converges() || !world_.host(0).Thinking() || Answering(false).size() < kRingNumbers) return;
  // Both sides of a cut may have given a number its first address. The next replica gets the one that won.
  if (!RollOut(limit) || !converges()) return;
  const auto before = Answering(true);
  calm_ = true;
  if (RollOut(limit) && Answering(true) != before)
    violations_.emplace_back("a number has another address after a deploy");
  calm_ = false;
  converges();
  ++counts_["deploys that kept the addresses of all numbers"];
}

}  // namespace hs::sim

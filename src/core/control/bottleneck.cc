#include "core/control/bottleneck.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr double kBoxFull = 0.85;           // share of a box's cores in use
constexpr double kPartOfBox = 0.1;          // share of that use from which replicas compete for CPU
constexpr double kBottleneckCores = 0.5;    // of a replica, or half of its limit if that is less
constexpr double kBottleneckRefused = 0.1;  // share of the arrivals

ServiceLoad LoadOfService(const BottleneckFacts& facts, const std::string& service) {
  const auto found = std::ranges::lower_bound(facts.loads, service, {}, &ServiceLoad::service);
  return found == facts.loads.end() || found->service != service ? ServiceLoad{} : *found;
}

// Direct calls come first, and among them those with the most open connections.
std::vector<const DesiredService*> ServicesBehind(const DesiredService& service,
                                                  const BottleneckFacts& facts) {
  std::vector<CallLoad> calls(facts.calls.begin(), facts.calls.end());
  std::ranges::stable_sort(calls, std::greater{}, &CallLoad::open);
  std::vector<const DesiredService*> found{&service};
  const auto add = [&](const std::string& name) {
    const auto other = std::ranges::lower_bound(facts.services, name, {},
                                                [](const DesiredService& of) { return of.spec.name; });
    if (other != facts.services.end() && other->spec.name == name && !other->done && !other->spec.cron &&
        std::ranges::count(found, &*other) == 0)
      found.push_back(&*other);
  };
  for (std::size_t i = 0; i < found.size(); ++i) {
    const ServiceSpec& caller = found[i]->spec;
    for (const CallLoad& call : calls) {
      if (call.from == caller.name) add(call.to);
    }
    for (const Dependency& dependency : caller.depends_on) add(dependency.service);
  }
  found.erase(found.begin());
  return found;
}

bool UsesMuchCpu(const ServiceSpec& spec, const ServiceLoad& load) {
  return load.replicas > 0 && ShareOfThread(load.cpu, spec.limits) >= kBottleneckCores * load.replicas;
}

std::set<std::string> ComputingServices(const NodeReports& reports, const MemberTable& members) {
  std::set<std::string> found;
  for (const auto& [node, observed] : reports) {
    const Member* member = members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& status : observed.report->replicas) {
      const ReplicaUse* use = observed.report->use.Find(status.id);
      if (use != nullptr && use->is_computing && status.state == ReplicaState::kRunning)
        found.insert(status.service);
    }
  }
  return found;
}

}  // namespace

bool IsShortOfCpu(const NodeLoad& box, double replicas, double cores_each) {
  return box.cores > 0 && box.cpu >= kBoxFull * box.cores && replicas * cores_each >= kPartOfBox * box.cpu;
}

std::set<std::string> CallersOfComputingServices(const std::vector<DesiredService>& services,
                                                 std::span<const CallLoad> calls, const NodeReports& reports,
                                                 const MemberTable& members) {
  std::set<std::string> callers;
  for (std::set<std::string> called = ComputingServices(reports, members); !called.empty();) {
    std::set<std::string> next;
    const auto follow = [&](const std::string& from, const std::string& to) {
      if (!from.empty() && from != to && called.contains(to) && callers.insert(from).second)
        next.insert(from);
    };
    for (const CallLoad& call : calls) follow(call.from, call.to);
    for (const DesiredService& service : services) {
      for (const Dependency& dependency : service.spec.depends_on)
        follow(service.spec.name, dependency.service);
    }
    called = std::move(next);
  }
  return callers;
}

Bottleneck FindBottleneck(const DesiredService& service, const BottleneckFacts& facts) {
  const std::vector<const DesiredService*> behind = ServicesBehind(service, facts);
  ServiceLoad busiest;
  std::string refusing;
  for (const DesiredService* other : behind) {
    const ServiceLoad load = LoadOfService(facts, other->spec.name);
    if (UsesMuchCpu(other->spec, load) && load.cpu > busiest.cpu) busiest = load;
    if (load.refused_s > kBottleneckRefused * load.arrivals_s) refusing = other->spec.name;
  }
  if (facts.has_full_boxes && LoadOfService(facts, service.spec.name).cpu >= busiest.cpu)
    return {service.spec.name, "It waits for CPU, which its boxes have used up"};
  if (!busiest.service.empty()) {
    return {busiest.service,
            fmt::format("It waits for {}, which uses {:.1f} CPU cores", busiest.service, busiest.cpu)};
  }
  if (!refusing.empty()) return {refusing, fmt::format("It waits for {}, which refuses requests", refusing)};
  if (behind.empty())
    return {"", "It calls no other service that is known, so it waits for something outside the cluster"};
  const std::string& first = behind.front()->spec.name;
  return {first, fmt::format("It probably waits for {}, which is not short of CPU, or for something outside "
                             "the cluster",
                             first)};
}

}  // namespace hs

#include "core/node/bus_facts.h"

#include <algorithm>

#include "core/intent/desired.h"
#include "core/model/numbered.h"

namespace hs {
namespace {

// The versions that run, are not the wanted ones, and may use the bus; with their stacks.
std::map<SpecHash, std::string> FormerBusVersions(const NodeView& view) {
  std::map<std::string, std::string> stacks;  // by service
  for (const Document& document : view.documents) {
    const auto* revision = std::get_if<StackSpec>(&document.body);
    if (revision == nullptr) continue;
    for (const ServiceSpec& spec : revision->services) {
      if (spec.bus) stacks[spec.name] = revision->name;
    }
  }
  // Earlier revisions of another stack may have had the name, and NATS refuses a user that is in two accounts.
  for (const DesiredService& service : view.services) {
    if (stacks.contains(StoredNameOf(service.spec))) stacks[service.spec.name] = service.stack;
  }
  std::map<SpecHash, std::string> versions;
  for (const auto& [node, report] : view.reports) {
    for (const ReplicaStatus& replica : std::get<NodeReport>(*report).replicas) {
      const auto stack = stacks.find(replica.service);
      if (stack != stacks.end() && replica.state != ReplicaState::kDone)
        versions[replica.spec] = stack->second;
    }
  }
  for (const DesiredService& service : view.services) versions.erase(service.hash);
  return versions;
}

BusUser& AddBusUser(BusStack& stack, const ServiceSpec& spec) {
  auto user = std::ranges::lower_bound(stack.users, spec.name, {}, &BusUser::service);
  if (user == stack.users.end() || user->service != spec.name) user = stack.users.insert(user, {spec.name});
  user->events = user->events || spec.bus_events;
  return *user;
}

}  // namespace

std::vector<BusStack> BusStacksOf(const NodeView& view) {
  std::map<std::string, BusStack> stacks;
  for (const DesiredService& service : view.services) {
    const ServiceSpec& spec = service.spec;
    BusStack& stack = stacks[service.stack];
    for (const NetworkUse& network : spec.networks) stack.networks.insert(network.name);
    if (!spec.bus) continue;
    BusUser& user = AddBusUser(stack, spec);
    if (spec.scale && spec.scale->target == ScaleTarget::kSubject) user.counted = spec.scale->metric;
  }
  if (const auto former = FormerBusVersions(view); !former.empty()) {
    Documents documents;
    for (const Document& document : view.documents) documents.emplace(document.key, document);
    for (const auto& [hash, spec] : WhatIsAsked(documents).specs) {
      if (spec.bus && former.contains(hash)) AddBusUser(stacks[former.at(hash)], spec);
    }
  }
  std::vector<BusStack> all;
  for (auto& [name, stack] : stacks) {
    stack.name = name;
    if (!stack.users.empty()) all.push_back(std::move(stack));
  }
  return all;
}

}  // namespace hs

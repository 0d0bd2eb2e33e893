#include "core/engines/kept_addresses.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/hash.h"
#include "core/engines/peers.h"
#include "core/model/members.h"

namespace hs {
namespace {

constexpr std::uint32_t kHalf = 1U << (31 - kKeptBits);

IpAddress FreeAddress(const ServiceSpec& spec, std::set<std::uint32_t>& taken) {
  const bool closed = std::ranges::all_of(spec.networks, &NetworkUse::internal);
  const std::uint32_t first = kKeptFirst + (closed ? kHalf : 0);
  auto place = static_cast<std::uint32_t>(Hash64(spec.name) % kHalf);
  while (place % 256 == 0 || place % 256 == 255 || !taken.insert(first + place).second)
    place = (place + 1) % kHalf;
  const std::uint32_t number = first + place;
  return IpAddress::V4(number >> 24, number >> 16 & 255, number >> 8 & 255, number & 255);
}

const std::string& NameInFile(const ServiceSpec& spec) {
  return spec.short_name.empty() ? spec.name : spec.short_name;
}

}  // namespace

void GiveKeptAddresses(const std::vector<DesiredService>& wanted,
                       const std::function<bool(const std::string&)>& keeps,
                       std::vector<DoorService>& services) {
  using Candidate = std::pair<const ServiceSpec*, DoorService*>;
  std::map<std::pair<std::string_view, std::string_view>, std::vector<Candidate>>
      groups;  // by stack and network
  for (const DesiredService& one : wanted) {
    if (!CanKeepAddress(one.spec, one.replicas) || !keeps(one.stack)) continue;
    const auto service = std::ranges::lower_bound(services, one.spec.name, {}, &DoorService::name);
    if (service == services.end() || service->name != one.spec.name) continue;
    for (const NetworkUse& use : service->networks)
      if (IsOfPeers(use)) groups[{one.stack, use.name}].emplace_back(&one.spec, &*service);
  }
  std::map<std::string_view, Candidate> members;  // by name: the same order on all boxes
  for (const auto& [key, group] : groups) {
    for (const Candidate& member : group)
      if (group.size() > 1) members.emplace(member.first->name, member);
  }
  std::set<std::uint32_t> taken;
  for (const auto& [name, member] : members) {
    if (taken.size() == kHalf / 2) break;  // the rest reach each other by name alone
    const std::string address = FreeAddress(*member.first, taken).ToString();
    for (NetworkUse& use : member.second->networks)
      if (IsOfPeers(use)) use.aliases = {address};
  }
}

IpAddress KeptBy(const DoorService& service) {
  const auto found = std::ranges::find_if(service.networks, IsOfPeers);
  if (found == service.networks.end() || found->aliases.empty()) return {};
  return IpAddress::Parse(found->aliases.front()).value_or(IpAddress{});
}

std::uint32_t KeptNumberOf(const DoorService& service) {
  const IpAddress kept = KeptBy(service);
  std::uint32_t number = 0;
  for (std::size_t i = 12; i < kept.bytes.size(); ++i) number = number << 8 | kept.bytes[i];
  return number;
}

std::string KeepUpdatePolicy(ServiceSpec& spec, const StackSpec& deployed) {
  const auto image_of = [](const ServiceSpec& one) { return one.container ? ImageOf(*one.container) : 0; };
  const auto before = std::ranges::find(deployed.services, NameInFile(spec), NameInFile);
  if (before == deployed.services.end() || spec.replicas != 1 || spec.global || spec.scale || spec.cron ||
      std::ranges::count(deployed.services, image_of(*before), image_of) < 3)
    return {};
  const UpdatePolicy& had = before->update;
  UpdatePolicy& update = spec.update;
  std::string kept;
  if (update.order == UpdateOrder::kAutomatic && had.order == UpdateOrder::kStopFirst && !spec.http) {
    update.order = had.order;
    kept = "order: stop-first";
  }
  if (spec.health.kind == HealthKind::kNone && update.monitor + update.delay == 0s &&
      (had.monitor == 10s || had.monitor == 30s)) {
    update.monitor = had.monitor;
    kept += std::string(kept.empty() ? "" : ", ") + (had.monitor == 10s ? "monitor: 10s" : "monitor: 30s");
  }
  if (kept.empty()) return {};
  return spec.name + " keeps update_config: {" + kept +
         "} of its deployed revision. Write that or other values into the file";
}

}  // namespace hs

#include "core/engines/peers.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/hash.h"

namespace hs {
namespace {

constexpr std::string_view kPeers = "peers:";  // no network of people has a colon
constexpr std::uint32_t kHalf = 1U << (31 - kKeptBits);
constexpr std::size_t kMembersMin = 3;
// A member without a health check says nothing of when it has joined the others. Without a volume it starts empty, and gets
// all data from them: Consul takes it for a full member after 20 s.
constexpr Duration kTimeToJoin = 10s;
constexpr Duration kTimeToJoinEmpty = 30s;

// Some programs take an address that ends with 0 or 255 for that of a whole network.
bool EndsLikeAHost(std::uint32_t number) { return (number & 255) != 0 && (number & 255) != 255; }

// Its command names the other as host of a URL: nats://user:password@nats-1:6222.
bool LeadsTo(const ServiceSpec& spec, const ServiceSpec& other) {
  const std::string& name = other.short_name.empty() ? other.name : other.short_name;
  return std::ranges::any_of(spec.command, [&](const std::string& word) {
    for (std::size_t at = word.find("://"); at != word.npos; at = word.find("://", at + 1)) {
      if (word.substr(0, at).ends_with("http") || word.substr(0, at).ends_with("https")) continue;
      const std::string rest = word.substr(at + 3, word.find_first_of(", \n'\"", at) - at - 3);
      const std::size_t sign = rest.find('@');
      const std::string host = sign == rest.npos ? rest : rest.substr(sign + 1);
      if (host.substr(0, host.find_first_of(":/")) == name) return true;
    }
    return false;
  });
}

bool HasVolume(const ServiceSpec& spec) {
  return std::ranges::find(spec.mounts, MountKind::kVolume, &Mount::kind) != spec.mounts.end();
}

IpAddress FreeAddress(const ServiceSpec& spec, std::set<std::uint32_t>& taken) {
  const bool closed = std::ranges::all_of(spec.networks, &NetworkUse::internal);
  const std::uint32_t first = kKeptFirst + (closed ? kHalf : 0);
  auto place = static_cast<std::uint32_t>(Hash64(spec.name) % kHalf);
  while (!EndsLikeAHost(place) || !taken.insert(first + place).second) place = (place + 1) % kHalf;
  const std::uint32_t number = first + place;
  return IpAddress::V4(number >> 24, number >> 16 & 255, number >> 8 & 255, number & 255);
}

}  // namespace

void ConnectPeers(const std::vector<DesiredService>& wanted, std::vector<DoorService>& services) {
  std::map<std::pair<std::string_view, std::uint64_t>, std::vector<std::size_t>> alike;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (const auto& container = wanted[i].spec.container)
      alike[{wanted[i].stack, ImageOf(*container)}].push_back(i);
  }
  std::map<std::string_view, std::size_t> keepers;  // by name: the same order on all boxes
  for (const auto& [key, group] : alike) {
    struct Users {
      int all = 0;
      int keepers = 0;
    };
    std::map<std::string_view, Users> networks;
    const auto can_keep = [&](std::size_t i) { return CanKeepAddress(wanted[i].spec, wanted[i].replicas); };
    for (const std::size_t i : group) {
      for (const NetworkUse& use : wanted[i].spec.networks) {
        ++networks[use.name].all;
        networks[use.name].keepers += can_keep(i);
      }
    }
    for (const std::size_t i : group) {
      for (const NetworkUse& use : wanted[i].spec.networks) {
        const Users& users = networks[use.name];
        if (users.all < 2) continue;
        const std::string name = std::string(kPeers) + std::to_string(key.second) + ":" + use.name;
        services[i].networks.push_back({name, {}, use.internal});
        if (users.keepers > 1 && can_keep(i)) keepers.emplace(wanted[i].spec.name, i);
      }
      std::ranges::sort(services[i].networks, {}, &NetworkUse::name);
    }
  }
  std::set<std::uint32_t> taken;
  for (const auto& [name, i] : keepers) {
    if (taken.size() == kHalf / 2) break;  // the rest reach each other by name alone
    const std::string address = FreeAddress(wanted[i].spec, taken).ToString();
    for (NetworkUse& use : services[i].networks)
      if (IsOfPeers(use)) use.aliases = {address};
  }
}

void StopMembersFirst(std::vector<ServiceSpec>& services, const std::set<std::string>& keeping) {
  std::map<std::uint64_t, std::vector<ServiceSpec*>> alike;
  for (ServiceSpec& spec : services) {
    ServiceSpec in_place = spec;
    in_place.update.order = UpdateOrder::kStopFirst;
    if (CanKeepAddress(in_place, spec.replicas)) alike[ImageOf(*spec.container)].push_back(&spec);
  }
  for (const auto& [image, group] : alike) {
    const auto is_member = [&](const ServiceSpec* one) {
      return keeping.contains(one->name) || std::ranges::any_of(group, [&](const ServiceSpec* other) {
               return other != one && LeadsTo(*one, *other);
             });
    };
    if (group.size() < kMembersMin || std::ranges::none_of(group, is_member)) continue;
    for (ServiceSpec* const spec : group) {
      UpdatePolicy& update = spec->update;
      if (update.order == UpdateOrder::kAutomatic && !spec->http) update.order = UpdateOrder::kStopFirst;
      if (spec->health.kind == HealthKind::kNone && update.monitor + update.delay == 0s)
        update.monitor = HasVolume(*spec) ? kTimeToJoin : kTimeToJoinEmpty;
    }
  }
}

bool IsOfPeers(const NetworkUse& use) { return use.name.starts_with(kPeers); }

bool ArePeers(const DoorService& a, const DoorService& b) {
  return std::ranges::any_of(a.networks, [&](const NetworkUse& use) {
    return IsOfPeers(use) && std::ranges::find(b.networks, use.name, &NetworkUse::name) != b.networks.end();
  });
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

}  // namespace hs

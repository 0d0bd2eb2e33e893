#include "core/network/peers.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>

#include "core/model/members.h"

namespace hs {
namespace {

constexpr std::string_view kPeers = "peers:";  // no network of people has a colon
constexpr std::size_t kMembersMin = 3;
// A member without a health check says nothing of when it has joined the others. Without a volume it starts empty, and gets
// all data from them: Consul takes it for a full member after 20 s.
constexpr Duration kTimeToJoin = 10s;
constexpr Duration kTimeToJoinEmpty = 30s;

// Its command names the other as host of a URL: nats://user:password@nats-1:6222.
bool LeadsTo(const ServiceSpec& spec, const ServiceSpec& other) {
  const std::string& name = NameInFile(other);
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

}  // namespace

void ConnectPeers(const std::vector<DesiredService>& wanted, std::vector<DoorService>& services) {
  using Group = std::tuple<std::string_view, std::uint64_t, std::string_view>;  // stack, image, network
  struct Users {
    int all = 0;
    int members = 0;
  };
  std::map<Group, Users> users;
  for (const DesiredService& one : wanted) {
    if (!one.spec.container) continue;
    for (const NetworkUse& use : one.spec.networks) {
      Users& there = users[{one.stack, ImageOf(*one.spec.container), use.name}];
      ++there.all;
      there.members += CanKeepAddress(one.spec, one.replicas);
    }
  }
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto& container = wanted[i].spec.container;
    if (!container) continue;
    const std::uint64_t image = ImageOf(*container);
    const auto users_of = [&](const NetworkUse& use) { return users[{wanted[i].stack, image, use.name}]; };
    const auto has_members = [&](const NetworkUse& use) { return users_of(use).members > 1; };
    std::vector<std::string> aliases;
    if (CanKeepAddress(wanted[i].spec, wanted[i].replicas) &&
        std::ranges::any_of(wanted[i].spec.networks, has_members))
      aliases.push_back("tasks." + services[i].short_name);
    for (const NetworkUse& use : wanted[i].spec.networks) {
      if (users_of(use).all < 2) continue;
      services[i].networks.push_back(
          {std::string(kPeers) + std::to_string(image) + ":" + use.name, aliases, use.internal});
    }
    std::ranges::sort(services[i].networks, {}, &NetworkUse::name);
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

bool IsClusterMember(const DoorService& service) {
  const auto found = std::ranges::find_if(service.networks, IsOfPeers);
  return found != service.networks.end() && !found->aliases.empty();
}

bool ArePeers(const DoorService& a, const DoorService& b) {
  return std::ranges::any_of(a.networks, [&](const NetworkUse& use) {
    return IsOfPeers(use) && std::ranges::find(b.networks, use.name, &NetworkUse::name) != b.networks.end();
  });
}

}  // namespace hs

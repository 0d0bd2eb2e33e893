#include "core/engines/peers.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>

#include "core/model/members.h"

namespace hs {
namespace {

constexpr std::string_view kPeers = "peers:";  // no network of people has a colon

}  // namespace

void ConnectPeers(const std::vector<DesiredService>& wanted, std::vector<DoorService>& services) {
  using Group = std::tuple<std::string_view, std::uint64_t, std::string_view>;  // stack, image, network
  std::map<Group, int> users;
  for (const DesiredService& one : wanted) {
    if (!one.spec.container) continue;
    for (const NetworkUse& use : one.spec.networks)
      ++users[{one.stack, ImageOf(*one.spec.container), use.name}];
  }
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto& container = wanted[i].spec.container;
    if (!container) continue;
    const std::uint64_t image = ImageOf(*container);
    for (const NetworkUse& use : wanted[i].spec.networks) {
      if (users[{wanted[i].stack, image, use.name}] < 2) continue;
      services[i].networks.push_back(
          {std::string(kPeers) + std::to_string(image) + ":" + use.name, {}, use.internal});
    }
    std::ranges::sort(services[i].networks, {}, &NetworkUse::name);
  }
}

bool IsOfPeers(const NetworkUse& use) { return use.name.starts_with(kPeers); }

bool ArePeers(const DoorService& a, const DoorService& b) {
  return std::ranges::any_of(a.networks, [&](const NetworkUse& use) {
    return IsOfPeers(use) && std::ranges::find(b.networks, use.name, &NetworkUse::name) != b.networks.end();
  });
}

}  // namespace hs

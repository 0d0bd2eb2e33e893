#include "core/network/kept_addresses.h"

#include <algorithm>
#include <set>

#include "base/hash.h"
#include "core/network/peers.h"

namespace hs {
namespace {

constexpr std::uint32_t kHalf = 1U << (31 - kKeptBits);

IpAddress FreeAddress(const DoorService& service, std::set<std::uint32_t>& taken) {
  const bool closed = std::ranges::all_of(service.networks, &NetworkUse::internal);
  const std::uint32_t first = kKeptFirst + (closed ? kHalf : 0);
  auto place = static_cast<std::uint32_t>(Hash64(service.name) % kHalf);
  while (place % 256 == 0 || place % 256 == 255 || !taken.insert(first + place).second)
    place = (place + 1) % kHalf;
  const std::uint32_t number = first + place;
  return IpAddress::V4(number >> 24, number >> 16 & 255, number >> 8 & 255, number & 255);
}

}  // namespace

void GiveKeptAddresses(const std::function<bool(const std::string&)>& keeps,
                       std::vector<DoorService>& services) {
  std::set<std::uint32_t> taken;
  for (DoorService& service : services) {
    if (!IsClusterMember(service) || !keeps(service.stack) || !service.set.empty()) continue;
    if (taken.size() == kHalf / 2) break;  // the rest have the addresses of their replicas
    const std::string address = FreeAddress(service, taken).ToString();
    for (NetworkUse& use : service.networks)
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

}  // namespace hs

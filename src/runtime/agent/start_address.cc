#include "runtime/agent/start_address.h"

#include <algorithm>
#include <thread>

#include "runtime/address/interfaces.h"
#include "runtime/agent/log.h"
#include "runtime/transport/sockets.h"

namespace hs {
namespace {

constexpr std::string_view kAddressFile = "last-address";
constexpr Duration kNetworkPatience = 20s;  // The systemd unit allows a start 30 s.
constexpr Duration kNetworkPoll = 200ms;

Result<IpAddress> LastAddress(const DataDir& directory) {
  return IpAddress::Parse(directory.Read(kAddressFile).value_or(""));
}

// A DHCP client takes one of these while its server is late.
bool IsSelfAssigned(const IpAddress& ip) { return ip.IsV4() && ip.bytes[12] == 169 && ip.bytes[13] == 254; }

// A new lease is in the same /16 or /64. Any other address may be a second uplink that came up first.
bool IsInSameNetwork(const IpAddress& one, const IpAddress& other) {
  const std::ptrdiff_t bytes = one.IsV4() || other.IsV4() ? 14 : 8;
  return std::equal(one.bytes.begin(), one.bytes.begin() + bytes, other.bytes.begin());
}

}  // namespace

std::optional<IpAddress> AwaitNetwork(const DataDir& directory) {
  const Result<IpAddress> last = LastAddress(directory);
  if (!last || HasAddress(*last)) return std::nullopt;
  for (Duration waited{}; !IsInSameNetwork(StartEndpointFor(directory, {}).ip, *last);
       waited += kNetworkPoll) {
    if (HasAddress(*last)) return *last;
    if (waited >= kNetworkPatience) {
      Log("this box still lacks that network, and starts without it");
      break;
    }
    if (waited == Duration{}) Log("waiting for the network: this box had the address {}", last->ToString());
    std::this_thread::sleep_for(kNetworkPoll);
  }
  return std::nullopt;
}

Endpoint StartEndpointFor(const DataDir& directory, const Endpoint& listen) {
  const Endpoint found = OwnEndpointFor(listen);
  const Result<IpAddress> last = LastAddress(directory);
  if (!listen.ip.IsUnspecified() || !last) return found;
  if (!found.ip.IsLoopback() && (!IsSelfAssigned(found.ip) || IsSelfAssigned(*last))) return found;
  return {HasAddress(*last) ? *last : IpAddress::V4(127, 0, 0, 1), listen.port};
}

void RememberAddress(const DataDir& directory, const IpAddress& ip) {
  if (ip.IsLoopback() || LastAddress(directory).value_or(IpAddress{}) == ip) return;
  if (const auto kept = directory.Write(kAddressFile, ip.ToString()); !kept)
    Log("this box's address could not be saved: {}", kept.error().message);
}

}  // namespace hs

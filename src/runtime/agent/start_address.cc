#include "runtime/agent/start_address.h"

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

}  // namespace

void AwaitNetwork(const DataDir& directory) {
  const Result<IpAddress> last = LastAddress(directory);
  if (!last) return;
  for (Duration waited{}; StartEndpointFor(directory, {}).ip.IsLoopback(); waited += kNetworkPoll) {
    if (waited >= kNetworkPatience) return Log("this box still has no network, and starts without one");
    if (waited == Duration{}) Log("waiting for the network: this box had the address {}", last->ToString());
    std::this_thread::sleep_for(kNetworkPoll);
  }
}

Endpoint StartEndpointFor(const DataDir& directory, const Endpoint& listen) {
  const Endpoint found = OwnEndpointFor(listen);
  if (!listen.ip.IsUnspecified() || !found.ip.IsLoopback()) return found;
  const Result<IpAddress> last = LastAddress(directory);
  return last && HasAddress(*last) ? Endpoint{*last, listen.port} : found;
}

void RememberAddress(const DataDir& directory, const IpAddress& ip) {
  if (ip.IsLoopback() || LastAddress(directory).value_or(IpAddress{}) == ip) return;
  if (const auto kept = directory.Write(kAddressFile, ip.ToString()); !kept)
    Log("this box's address could not be saved: {}", kept.error().message);
}

}  // namespace hs

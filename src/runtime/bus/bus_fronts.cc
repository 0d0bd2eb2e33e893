#include "runtime/bus/bus_fronts.h"

#include <fmt/format.h>

#include <cerrno>

#include "base/hash.h"
#include "runtime/bus/nats_config.h"
#include "runtime/tunnel/files/tunnel_files.h"

namespace hs {
namespace {

constexpr std::string_view kFrontNames = "bus.front.";

void LeadTo(TunnelReach& reach, const std::vector<NodeId>& servers) {
  reach.node = servers.front();
  reach.others.assign(servers.begin() + 1, servers.end());
}

}  // namespace

Result<void> BusFronts::Follow(std::vector<NodeId> servers) {
  const std::lock_guard lock(mutex_);
  servers_ = std::move(servers);
  auto files = ReadTunnelFiles(data_dir_);
  if (!files) return std::unexpected(files.error());
  std::erase_if(files->reaches, [](const TunnelReach& reach) {
    return !reach.name.starts_with(kFrontNames) ||
           (!reach.netns.empty() && ::access(reach.netns.c_str(), F_OK) != 0 && errno == ENOENT);
  });
  for (TunnelReach& reach : files->reaches) {
    if (!servers_.empty()) LeadTo(reach, servers_);
  }
  return SetTunnels(data_dir_, kFrontNames, {}, files->reaches);
}

Result<void> BusFronts::Open(const std::filesystem::path& netns) {
  const std::lock_guard lock(mutex_);
  const BusAddresses addresses = BusAddressesOf(self_);
  const std::string path = netns.empty() ? "" : std::filesystem::absolute(netns).string();
  Result<void> outcome;
  for (const std::string& address : {addresses.front, addresses.second_front}) {
    TunnelReach reach{.name = fmt::format("{}{:016x}", kFrontNames, Hash64(path + address)),
                      .listen = address,
                      .offer = kBusClientOffer,
                      .netns = path,
                      .greeting = "INFO {",
                      .greeting_shown = fmt::format(R"(INFO {{"connect_urls":["{}","{}"],)", addresses.front,
                                                    addresses.second_front)};
    // Without a server this box is named, so that the address is there for the first one.
    LeadTo(reach, servers_.empty() ? std::vector{self_} : servers_);
    if (auto written = WriteReach(data_dir_, reach); !written) return written;
    if (outcome) outcome = CheckReach(data_dir_, reach.name);
  }
  return outcome;
}

Result<void> BusFronts::RemoveAll() {
  const std::lock_guard lock(mutex_);
  servers_.clear();
  return SetTunnels(data_dir_, kFrontNames, {}, {});
}

}  // namespace hs

#include "runtime/address/renewer.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <sstream>
#include <utility>

#include "runtime/address/door_probe.h"
#include "runtime/address/neighbours.h"
#include "runtime/os/unix_socket.h"

namespace hs {
namespace {

constexpr int kOrderSocket = 3;
// Rounds are counted instead of time, so a box that was suspended does not take its agent for gone.
constexpr int kRoundMs = 250;
constexpr int kRoundsWithAgent = 4;  // after its last order
constexpr int kRefusalsMax = 2;

// A renewer outlives upgrades, so this text must stay readable: PORT, then IP INTERFACE TERM for each address.
struct RenewerOrder {
  std::uint16_t door_port = 0;
  std::vector<HeldAddress> held;
};

std::string OrderText(const RenewerOrder& order) {
  std::string text = std::to_string(order.door_port);
  for (const HeldAddress& held : order.held)
    text += fmt::format(" {} {} {}", held.ip.ToString(), held.interface, held.term);
  return text;
}

// The newest one that waits.
std::optional<RenewerOrder> ReceiveOrder() {
  std::optional<RenewerOrder> order;
  std::array<char, 4096> buffer{};
  for (ssize_t size = 0; (size = ::recv(kOrderSocket, buffer.data(), buffer.size(), MSG_DONTWAIT)) > 0;) {
    std::istringstream words(std::string(buffer.data(), static_cast<std::size_t>(size)));
    words >> order.emplace().door_port;
    HeldAddress held;
    for (std::string text; words >> text >> held.interface >> held.term;) {
      const auto ip = IpAddress::Parse(text);
      if (ip) order->held.push_back({*ip, held.interface, held.term});
    }
  }
  return order;
}

ino_t InodeAt(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

// An address that cannot be removed expires.
template <typename Condition>
void GiveUpWhere(RenewerOrder& order, Condition condition) {
  std::erase_if(order.held, [&](const HeldAddress& held) {
    if (!condition(held)) return false;
    (void)RemoveFloating(held.ip);
    return true;
  });
}

}  // namespace

int RunAddressRenewer(const std::string& socket_path) {
  const ino_t own_socket = InodeAt(socket_path);
  const auto neighbours = Neighbours::Open();
  if (!neighbours) return 1;
  RenewerOrder order;
  int silent_rounds = 0;
  int refusals = 0;
  std::vector<NeighbourClaim> announced;  // by other machines, since the agent's last order
  // No agent can reach a renewer whose socket was removed.
  while (InodeAt(socket_path) == own_socket) {
    bool changed = false;
    if (auto next = ReceiveOrder()) {
      changed = next->held != order.held;
      GiveUpWhere(order, [&](const HeldAddress& held) {
        return std::ranges::find(next->held, held.ip, &HeldAddress::ip) == next->held.end();
      });
      order = *std::move(next);
      silent_rounds = refusals = 0;
      announced.clear();
    }
    for (const NeighbourClaim& claim : neighbours->Hear({})) {
      if (claim.announces && std::ranges::count(order.held, claim.ip, &HeldAddress::ip) > 0)
        announced.push_back(claim);
    }
    if (silent_rounds < kRoundsWithAgent) {
      ++silent_rounds;
    } else if (!order.held.empty()) {
      if (!announced.empty()) {
        for (const BoxInterface& own : ListInterfaces().value_or(std::vector<BoxInterface>()))
          std::erase_if(announced,
                        [&](const NeighbourClaim& claim) { return claim.hardware == own.hardware; });
      }
      const bool refused =
          order.door_port != 0 && IsRefusedHere(order.door_port, order.held.front().ip.IsV4());
      refusals = refused ? refusals + 1 : 0;
      GiveUpWhere(order, [&](const HeldAddress& held) {
        return refusals >= kRefusalsMax || std::ranges::count(announced, held.ip, &NeighbourClaim::ip) > 0;
      });
      announced.clear();
    }
    if (order.held.empty()) break;
    if (changed || silent_rounds == kRoundsWithAgent) {
      for (const HeldAddress& held : order.held) (void)PutFloating(held);  // the agent reports errors
    }
    pollfd orders{kOrderSocket, POLLIN, 0};
    ::poll(&orders, 1, kRoundMs);
  }
  return 0;
}

RenewerLink::RenewerLink(std::string program, std::string socket_path)
    : program_(std::move(program)),
      socket_path_(std::move(socket_path)),
      socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {}

Result<void> RenewerLink::Tell(const std::vector<HeldAddress>& held, std::uint16_t door_port) {
  const std::string text = OrderText({door_port, held});
  const bool unread = HasUnreadDatagram(socket_);
  const bool sent = SendUnix(socket_.get(), socket_path_, text);
  if (held.empty()) {
    helper_.Reset();
    return {};
  }
  if (!helper_.Look(unread ? HelperState::kSilent
                    : sent ? HelperState::kServing
                           : HelperState::kAbsent)
           .start)
    return sent || unread ? Result<void>{}
                          : Fail(Reaction::kRetryLater,
                                 "the process that renews the address exited, and is being restarted");
  // The first order waits in the socket before the process starts.
  const Fd orders = BindUnix(socket_path_, SOCK_DGRAM);
  if (!orders || !SendUnix(socket_.get(), socket_path_, text))
    return Fail(Reaction::kRetryLater, fmt::format("{}: {}", socket_path_, std::strerror(errno)));
  return helper_.Start({.argv = {program_, std::string(kRenewerFlag), socket_path_}, .fd3 = orders.get()});
}

}  // namespace hs

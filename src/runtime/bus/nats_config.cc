#include "runtime/bus/nats_config.h"

#include <fmt/format.h>

#include <sstream>

#include "base/hash.h"
#include "core/model/bus_subject.h"
#include "runtime/crypto/primitives.h"

namespace hs {
namespace {

// Below the ports of replicas, and apart from NATS's usual ones, which a service may publish.
constexpr int kFrontPort = 7742;
constexpr int kSecondFrontPort = 7743;
constexpr int kClientPort = 7744;
constexpr int kRoutePort = 7745;
constexpr int kPeerPort = 7746;

constexpr std::string_view kAccountLine = "  # stack ";
constexpr const char* kOnlyListens = R"(publish: {deny: ">"})";

std::string LoopbackAt(std::uint64_t draw, int port) {
  return fmt::format("127.{}.{}.{}:{}", 128 + draw % 127, draw >> 8 & 0xff, 1 + (draw >> 16) % 254, port);
}

// Names of services have no dot, and those of the cluster's own users have one.
BusLogin LoginFrom(const std::string& secret, std::string user) {
  const std::string bytes = HkdfSha256(secret, "homeostat bus", user, 16);
  // The letter keeps every reader of a configuration from taking it for a number.
  return {std::move(user), "p" + HexOf(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size())};
}

std::string UserLine(const BusLogin& login, const std::string& permissions = {}) {
  return fmt::format("    {{user: \"{}\", password: \"{}\"{}}}\n", login.user, login.password,
                     permissions.empty() ? "" : ", permissions: {" + permissions + "}");
}

// Events never enter these accounts: NATS 2.9 applies a denied subject only to some of the wildcards that match it. The
// denial tells a listener that it uses the wrong login. A rule for publishing would cost time for each message.
std::string StackAccounts(const BusSettings& settings, const std::set<std::string>& closed) {
  const std::string no_events = fmt::format(R"(subscribe: {{deny: "{}>"}})", kEventSubjects);
  const std::map<std::string, std::string> accounts = BusAccounts(settings.stacks);
  std::map<std::string, std::string> users;
  for (const BusStack& stack : settings.stacks) {
    const std::string& account = accounts.at(stack.name);
    if (closed.contains(account)) continue;
    users[account] += UserLine(LoginOfCounter(stack), kOnlyListens);
    for (const BusUser& user : stack.users)
      users[account] += UserLine(LoginOfService(stack, user.service), no_events);
  }
  std::string text;
  for (const BusStack& stack : settings.stacks)
    text +=
        fmt::format("{0}{1}\n  \"{1}\": {{users: [\n{2}  ]}}\n", kAccountLine, stack.name, users[stack.name]);
  return text;
}

// A server that accepts a listener also accepts the service's other login.
std::string EventUsers(const BusSettings& settings, const std::set<std::string>& closed) {
  const std::map<std::string, std::string> accounts = BusAccounts(settings.stacks);
  std::string users = UserLine(LoginOfReporter(settings));
  for (const BusStack& stack : settings.stacks) {
    if (closed.contains(accounts.at(stack.name))) continue;
    for (const BusUser& user : stack.users) {
      if (user.events) users += UserLine(LoginOfListener(stack, user.service), kOnlyListens);
    }
  }
  return users;
}

}  // namespace

BusAddresses BusAddressesOf(NodeId self) {
  const std::uint64_t draw = self.Prefix64();
  return {LoopbackAt(draw, kFrontPort), LoopbackAt(draw, kSecondFrontPort), LoopbackAt(draw, kClientPort),
          LoopbackAt(draw, kRoutePort)};
}

std::string BusRouteAddress(NodeId self, NodeId peer) {
  return LoopbackAt(Hash64(self.Hex() + peer.Hex()), kPeerPort);
}

BusLogin LoginOfService(const BusStack& stack, const std::string& service) {
  return LoginFrom(stack.secret, service);
}
BusLogin LoginOfListener(const BusStack& stack, const std::string& service) {
  return LoginFrom(stack.secret, "events." + service);
}
BusLogin LoginOfCounter(const BusStack& stack) { return LoginFrom(stack.secret, "counter." + stack.name); }
BusLogin LoginOfReporter(const BusSettings& settings) {
  return LoginFrom(settings.secret, "homeostat.events");
}

NatsConfig RenderNatsConfig(const BusSettings& settings, NodeId self, const std::vector<NodeId>& peers,
                            const std::set<std::string>& closed) {
  const BusAddresses addresses = BusAddressesOf(self);
  const BusLogin route = LoginFrom(settings.secret, "homeostat.route");
  std::string routes;
  for (const NodeId& peer : peers)
    routes +=
        fmt::format("    \"nats://{}:{}@{}\"\n", route.user, route.password, BusRouteAddress(self, peer));
  // Servers tell each other of further servers, and call them once. The advertised port leads that call nowhere.
  std::string text = fmt::format(
      R"(# The agent writes this file.
listen: "{}"
write_deadline: "2s"
cluster {{
  name: homeostat
  listen: "{}"
  advertise: "{}"
  no_advertise: true
  authorization {{user: "{}", password: "{}", timeout: 5}}
  routes: [
{}  ]
}}
system_account: SYSTEM
accounts {{
{}  EVENTS: {{users: [
{}  ]}}
)",
      addresses.clients, addresses.routes, LoopbackAt(self.Prefix64(), 1), route.user, route.password, routes,
      StackAccounts(settings, closed), EventUsers(settings, closed));
  BusLogin system = LoginFrom(settings.secret, "homeostat." + Sha256(text).Hex().substr(0, 16));
  text += "  SYSTEM: {users: [\n" + UserLine(system) + "  ]}\n}\n";
  return {std::move(text), std::move(system)};
}

std::set<std::string> AccountsIn(const std::string& text) {
  std::set<std::string> accounts;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(kAccountLine)) accounts.insert(line.substr(kAccountLine.size()));
  }
  return accounts;
}

}  // namespace hs

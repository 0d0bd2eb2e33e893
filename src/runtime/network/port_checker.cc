#include "runtime/network/port_checker.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cerrno>
#include <list>
#include <utility>

#include "base/hash.h"
#include "runtime/network/rules.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::size_t kPortChecksAtOnce = 32;  // Further handshakes wait in the socket's buffer.
constexpr int kPortCheckTickMs = 20;
constexpr Duration kRefusalReportPause = 500ms;
// The proxy retries a refused call for 3 s, and reports nothing if its caller leaves earlier.
constexpr Duration kRefusalReportLasts = 4s;

// TCP_DEFER_ACCEPT delays the handshake's last ACK by 200 ms, and closing the socket sends a reset instead.
Fd OpenPortProbe(std::uint32_t address, std::uint16_t port) {
  Fd probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!probe) return {};
  const int on = 1;
  const linger reset{1, 0};
  setsockopt(probe.get(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &on, sizeof on);
  setsockopt(probe.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  setsockopt(probe.get(), IPPROTO_IP, IP_RECVERR, &on, sizeof on);
  const sockaddr_in to{AF_INET, htons(port), {htonl(address)}, {}};
  if (connect(probe.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 && errno != EINPROGRESS)
    return {};
  return probe;
}

// Closes the probe once it has ended.
PortAnswer ReadPortProbe(Fd& probe) {
  pollfd state{probe.get(), POLLOUT, 0};
  if (!probe || poll(&state, 1, 0) <= 0) return PortAnswer::kNone;
  const Fd ended = std::move(probe);
  if (state.revents == POLLOUT) return PortAnswer::kAccepts;
  int error = 0;
  socklen_t size = sizeof error;
  getsockopt(ended.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  // A firewall's ICMP message gives the same error as the replica's reset, but says nothing about the port.
  msghdr icmp{};
  const bool by_icmp = recvmsg(ended.get(), &icmp, MSG_ERRQUEUE) >= 0;
  return error == ECONNREFUSED && !by_icmp ? PortAnswer::kRefuses : PortAnswer::kNone;
}

PortProbePlan PortProbePlanIn(const PortChecker::View& view, const Endpoint& service) {
  const auto found = view.plans.find(service.ip);
  return found == view.plans.end() ? PortProbePlan{} : found->second;
}

}  // namespace

Result<std::unique_ptr<PortChecker>> PortChecker::Start(const std::string& table, const Endpoint& proxy) {
  // People choose low numbers for their own log groups.
  Result<HeldHandshakes> handshakes =
      HeldHandshakes::Open(static_cast<std::uint16_t>(Hash64(table) % 30000 + 30000));
  if (!handshakes) return std::unexpected(handshakes.error());
  Fd stop(eventfd(0, EFD_CLOEXEC));
  if (!stop) return SystemError("cannot create an eventfd");
  OwnTable own;
  if (auto loaded = own.Load(table, handshakes->RenderTable(table, proxy)); !loaded)
    return std::unexpected(loaded.error());
  return std::unique_ptr<PortChecker>(
      new PortChecker(std::move(own), proxy, std::move(*handshakes), std::move(stop)));
}

PortChecker::PortChecker(OwnTable table, const Endpoint& proxy, HeldHandshakes handshakes, Fd stop)
    : table_(std::move(table)),
      proxy_(proxy),
      handshakes_(std::move(handshakes)),
      stop_(std::move(stop)),
      thread_([this] { Run(); }) {}

PortChecker::~PortChecker() {
  RemoveRules(table_.name());
  eventfd_write(stop_.get(), 1);
  thread_.join();
}

void PortChecker::Update(View view) {
  const std::lock_guard lock(mutex_);
  std::erase_if(accepted_, [&](const Endpoint& service) {
    if (PortProbePlanIn(view, service) == PortProbePlanIn(view_, service)) return false;
    handshakes_.Forget(service);
    return true;
  });
  view_ = std::move(view);
}

void PortChecker::Repair() {
  if (!table_.IsIntact()) (void)table_.Load(table_.name(), handshakes_.RenderTable(table_.name(), proxy_));
}

void PortChecker::Run() {
  std::list<Check> checks;
  while (true) {
    std::vector<pollfd> awaited{{stop_.get(), POLLIN, 0},
                                {checks.size() < kPortChecksAtOnce ? handshakes_.fd() : -1, POLLIN, 0}};
    for (const Check& check : checks)
      for (const Probe& probe : check.probes) awaited.push_back({probe.socket.get(), POLLOUT, 0});
    (void)poll(awaited.data(), awaited.size(), checks.empty() && reports_.empty() ? -1 : kPortCheckTickMs);
    if (awaited[0].revents != 0) return;
    reports_.erase(reports_.begin(), reports_.upper_bound(std::chrono::steady_clock::now()));
    if (awaited[1].revents != 0) {
      if (std::optional<HeldHandshake> held = handshakes_.Next())
        checks.push_back(BeginCheck(std::move(*held)));
    }
    for (auto check = checks.begin(); check != checks.end();)
      check = Advance(*check) ? checks.erase(check) : std::next(check);
  }
}

PortChecker::Check PortChecker::BeginCheck(HeldHandshake held) {
  const std::lock_guard lock(mutex_);
  Check check;
  if (!accepted_.contains(held.service)) check.plan = PortProbePlanIn(view_, held.service);
  if (const auto netns = view_.namespaces.find(held.caller); netns != view_.namespaces.end())
    check.netns = netns->second;
  if (check.netns.empty() && !check.plan.far.empty()) check.plan = {};
  check.answers.resize(check.plan.here.size() + check.plan.far.size());
  check.held = std::move(held);
  check.began = std::chrono::steady_clock::now();
  return check;
}

void PortChecker::SendProbes(Check& check) {
  std::size_t replica = 0;
  const auto ask = [&](std::uint32_t address) {
    if (check.answers[replica] == PortAnswer::kNone)
      check.probes.push_back({replica, OpenPortProbe(address, check.plan.TargetOf(check.held.service.port))});
    ++replica;
  };
  for (const IpAddress& address : check.plan.here) ask(NumberOf(address));
  if (check.plan.far.empty()) return;
  (void)InNamespaceOf(check.netns, [&]() -> Result<void> {
    for (const DoorReplica& far : check.plan.far) ask(far.address.number);
    return {};
  });
}

bool PortChecker::Advance(Check& check) {
  const auto waited = std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - check.began);
  if (waited >= check.next_round) {
    check.next_round = waited + kPortProbeInterval;
    SendProbes(check);
  }
  for (Probe& probe : check.probes) {
    const PortAnswer answer = ReadPortProbe(probe.socket);
    if (answer != PortAnswer::kNone) check.answers[probe.replica] = answer;
  }
  const PortAnswer answer = AnswerForCaller(check.answers, waited);
  if (answer == PortAnswer::kNone) return false;
  check.probes.clear();
  std::unique_lock lock(mutex_);
  if (answer == PortAnswer::kAccepts) {
    accepted_.insert(check.held.service);
    handshakes_.Accept(check.held);
    if (std::ranges::count(check.answers, PortAnswer::kAccepts) > 0)
      once_open_.try_emplace(check.held.service);
    return true;
  }
  if (check.plan == PortProbePlanIn(view_, check.held.service)) {
    handshakes_.Refuse(check.held);
    lock.unlock();
    ReportRefusal(check.held.service);
    return true;
  }
  lock.unlock();
  check = BeginCheck(check.held);  // A replica that came meanwhile may listen.
  return false;
}

// A replica's box counts refusals as errors only if its proxy meets them. So the agent calls in the caller's place.
void PortChecker::ReportRefusal(const Endpoint& service) {
  const auto now = std::chrono::steady_clock::now();
  const auto port = once_open_.find(service);
  if (port == once_open_.end() || now < port->second) return;
  port->second = now + kRefusalReportPause;
  reports_.emplace(now + kRefusalReportLasts, handshakes_.CallUnchecked(service));
}

}  // namespace hs

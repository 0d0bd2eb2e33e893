// The agent's pulse: once a second it measures the load, and looks at each of its parts.

#include "core/observation/load_table.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"

namespace hs {
namespace {

// Each node has its own moment within the second, so that many agents on a box do not measure each other
// measuring. It lies in the first half: one that runs late still falls into its own second of the history.
Time NextMoment(Time now, NodeId node) {
  const Duration phase(node.Prefix64() % static_cast<std::uint64_t>(Duration(kLoadInterval / 2).count()));
  return std::chrono::floor<std::chrono::seconds>(now - phase) + kLoadInterval + phase;
}

}  // namespace

void Agent::ArmSense() {
  const Time due = NextMoment(ReadClocks().mono, identity_.node);
  sense_timer_.expires_at(ToSteady(due));
  sense_timer_.async_wait([this, due](const boost::system::error_code& failure) {
    if (failure) return;
    const Time now = ReadClocks().mono;
    driver_.lag().Ran(due, due, now);
    if (!disk_.LookForHang(transport_->SealHungDiskNotice())) disk_.Check(false);
    meter_->Measure(now, processes_->Running(), *bus_);
    processes_->CountMemoryKills();
    volumes_->Look();
    audit_->Look();
    notify_->Look(ReadClocks().mono, node_->following().controller == identity_.node);
    GuardPorts();
    proxies_->TellWays();
    proxies_->MeasureUse();
    if (disk_.Survey()) labels_.MakeDue();  // its trouble is told with them
    if (fills_.Look(now, *processes_)) labels_.MakeDue();
    meter_->SetFills(fills_.Measures());
    if (labels_.TakeDue(*node_)) TellBox();
    copies_->Beat();
    Feed(Pulse{});
    LookAtOneOffs();
    LookAtBackupTests();
    KeepSocket();
    if (!KeepsAddress()) return;
    ArmSense();
  });
}

// False: the agent starts again, with the address that the box has now. Its work stays.
bool Agent::KeepsAddress() {
  if (options_.advertise || !sockets_.endpoint.ip.IsUnspecified() || ends_soon_) return true;
  const bool kept = !advertised_.ip.IsLoopback() && HasAddress(advertised_.ip);
  const IpAddress other = kept ? advertised_.ip : OwnEndpointFor(sockets_.endpoint).ip;
  if (!address_watch_.Step(ReadClocks().mono, kept, other)) return true;
  outcome_ = Fail(Reaction::kReconnect, "this box has the address " + other.ToString() + " in place of " +
                                            advertised_.ip.ToString());
  loop_.stop();
  return false;
}

void Agent::KeepSocket() {
  const auto made = http_->KeepUnix();
  if (made && *made) Log("{} was removed, and is made again", directory_.PathOf("api.sock"));
  if (!made && !socket_lost_) Log("its API socket was removed: {}", made.error().message);
  socket_lost_ = !made;
}

}  // namespace hs

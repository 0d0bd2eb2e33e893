// Once a second the agent measures for its Box, hands it the Pulse, and renews what it keeps in the kernel and on disk.

#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/agent/memory_watch.h"
#include "runtime/agent/start_address.h"
#include "runtime/process/file_tree.h"

namespace hs {

void Agent::ArmPulse() {
  const Time due = NextPulse(ReadClocks().mono, identity_.node);
  sense_timer_.expires_at(ToSteady(due));
  sense_timer_.async_wait([this, due](const boost::system::error_code& failure) {
    if (failure) return;
    const Time now = ReadClocks().mono;
    driver_.lag().Ran(due, due, now);
    MeasureForBox(now);
    Feed(Pulse{RoomAt(directory_.path())});
    DoHousekeeping(now);
    ArmPulse();
  });
}

// Each measurement becomes an input of Box::Step, which decides what follows from it.
void Agent::MeasureForBox(Time now) {
  disk_.Probe(transport_->SealHungDiskNotice());
  meter_->Measure(now, processes_->Running(), *bus_);
  processes_->CountMemoryKills();
  ReportPorts();
  proxies_->MeasureUse();
  fills_.Poll();
  if (labels_.TakeDue(*node_)) TellBox();
  if (const BackupTest* test = backup_tests_->Running())
    Feed(BackupTestSeen{test->version, test->places.plan});
  LookAtOneOffs();
  processes_->ContinueShims();
  ReadOwnAddress();
}

// The clock of the agent's own files and connections: retention, heartbeats and transfers. No reflex belongs here.
void Agent::DoHousekeeping(Time now) {
  volumes_->Look();
  audit_->Look();
  record_->Poll();
  proxies_->FollowMembers();
  disk_.PruneLogs(now);
  PollSyslog();
  copies_->Beat();
  KeepSocket();
}

void Agent::PollSyslog() {
  if (!syslog_) return;
  syslog_->SetServices(node_->Services());
  syslog_->SetTable(proxies_->table());
  const std::string trouble = syslog_->Trouble();
  for (Decision& event : syslog_->Poll()) Feed(Happened{std::move(event)});
  if (syslog_->Trouble() != trouble) TellBox();
}

void Agent::ReadOwnAddress() {
  if (options_.advertise || !sockets_.endpoint.ip.IsUnspecified() || ends_soon_) return;
  const bool kept = !advertised_.ip.IsLoopback() && HasAddress(advertised_.ip);
  Feed(OwnAddressSeen{kept, kept ? advertised_.ip : StartEndpointFor(directory_, sockets_.endpoint).ip});
}

void Agent::Do(RestartAgent& output) {
  // The next start must not wait for an address that was seen to go.
  if (!options_.advertise && sockets_.endpoint.ip.IsUnspecified() && !HasAddress(advertised_.ip))
    RememberAddress(directory_, StartEndpointFor(directory_, sockets_.endpoint).ip);
  outcome_ = Fail(Reaction::kReconnect, output.why);
  loop_.stop();
}

void Agent::Do(ReadMemoryLevels&) { memory_->ReadLevels(); }
void Agent::Do(MeasureWorkMemory& output) { memory_->Measure(output.with_usage); }
void Agent::Do(EvictWork& output) { memory_->Evict(output.eviction); }
void Agent::Do(SetKernelScores& output) { memory_->Score(output.scores); }

void Agent::KeepSocket() {
  const auto made = http_->KeepUnix();
  if (made && *made) Log("{} was removed, and is being recreated", directory_.PathOf("api.sock"));
  if (!made && !socket_lost_)
    Log("the agent's API socket was removed, and cannot be recreated: {}", made.error().message);
  socket_lost_ = !made;
}

}  // namespace hs

#include "runtime/data/data_audit.h"

#include "core/audit/actions.h"
#include "runtime/crypto/primitives.h"
#include "runtime/os/clock.h"
#include "wire/jobs/job_words.h"

namespace hs {

DataAudit::DataAudit(const std::string& data_dir, const WorldBoard& world, std::function<void()> tell)
    : world_(world), tell_(std::move(tell)), folder_(data_dir), serial_(RandomU64() >> 16) {}

void DataAudit::Record(AuditEntry entry, const std::vector<std::string>& subjects, SocketPeer& peer) {
  const auto world = world_.Get();
  if (peer.pid != 0 && peer.pid == world->agent_pid) return;
  SetCaller(entry, entry.who, peer, world->agent_pid);
  if (const WorldBox* self = FindBox(*world, world->self)) entry.box = self->name;
  const std::lock_guard lock(mutex_);
  for (const std::string& subject : subjects) {
    entry.id = {WallNow(), ++serial_};
    entry.subject = subject;
    folder_.Add(entry);
  }
  (void)folder_.Flush();  // after a failure, the next request tries again
  if (const Time now = MonotonicNow(); now >= tell_at_) {
    tell_at_ = now + 1s;
    tell_();
  }
}

ConnectionAudit::ConnectionAudit(DataAudit& audit, HttpConnection& http)
    : audit_(audit), http_(http), peer_(PeerOfSocket(http.stream().descriptor())) {
  http_.Observe(this);
}

ConnectionAudit::~ConnectionAudit() {
  Answers(500);  // a request that ended without an answer
  http_.Observe(nullptr);
}

void ConnectionAudit::Expect(std::optional<AuditEntry> entry, const std::string& who) {
  entry_ = std::move(entry);
  if (entry_) entry_->who = who;
}

void ConnectionAudit::ExpectPage(const HttpHead& head, const std::string& who) {
  if (const auto target = SplitTarget(head.target)) Expect(AuditOfDataPage(head.method, target->path), who);
}

void ConnectionAudit::Concerns(std::string name) {
  if (entry_) subjects_.push_back(std::move(name));
}

void ConnectionAudit::Answers(int status) {
  if (!entry_) return;
  SetOutcome(*entry_, status);
  if (subjects_.empty()) subjects_.push_back(entry_->subject);
  audit_.Record(*std::exchange(entry_, std::nullopt), std::exchange(subjects_, {}), peer_);
}

std::string JobForAudit(std::string_view path, std::string_view body, std::string_view answer) {
  constexpr std::size_t kIdBytesMax = 40;
  if (path != "/jobs/submit") return body.size() <= kIdBytesMax ? NameForAudit(body) : "";
  const auto jobs = ReadShown(answer);
  if (!jobs || jobs->empty()) return {};
  const JobSpec& job = jobs->front().spec;
  return job.id + " " + ProgramForAudit(job.command) + (job.glob.empty() ? "" : " over " + job.glob) +
         " to " + job.to + (job.service.empty() ? "" : " for the service " + job.service);
}

}  // namespace hs

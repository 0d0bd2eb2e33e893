// Records requests for objects and jobs in the audit log, also while no agent runs.
//
// An entry is appended to a file before the answer's first byte. The agent syncs and copies it, so no request waits for that.
#pragma once

#include <functional>
#include <mutex>
#include <optional>

#include "runtime/audit/audit_folder.h"
#include "runtime/audit/socket_peer.h"
#include "runtime/data/talk/http.h"
#include "runtime/data/world_board.h"

namespace hs {

// For any number of threads.
class DataAudit {
 public:
  // `tell` sends kAuditNews to the agent. It is called at most once a second.
  DataAudit(const std::string& data_dir, const WorldBoard& world, std::function<void()> tell);

  // One entry for each subject. The agent's own requests are left out: it records those that it makes for people.
  void Record(AuditEntry entry, const std::vector<std::string>& subjects, SocketPeer& peer);

 private:
  const WorldBoard& world_;
  const std::function<void()> tell_;
  std::mutex mutex_;
  AuditFolder folder_;
  std::uint64_t serial_;
  Time tell_at_{};
};

// Observes a connection for as long as it lives.
class ConnectionAudit final : public RequestObserver {
 public:
  ConnectionAudit(DataAudit& audit, HttpConnection& http);
  ~ConnectionAudit() override;
  ConnectionAudit(const ConnectionAudit&) = delete;
  ConnectionAudit& operator=(const ConnectionAudit&) = delete;

  // The next answer is recorded under `entry`, if there is one.
  void Expect(std::optional<AuditEntry> entry, const std::string& who);
  void ExpectPage(const HttpHead& head, const std::string& who);

  void Concerns(std::string name) override;
  void Answers(int status) override;

 private:
  DataAudit& audit_;
  HttpConnection& http_;
  SocketPeer peer_;
  std::optional<AuditEntry> entry_;
  std::vector<std::string> subjects_;
};

// The job of a request under /jobs/. A new one has its program, inputs and results too. `answer` is empty after an error.
std::string JobForAudit(std::string_view path, std::string_view body, std::string_view answer);

}  // namespace hs

// Keeps the audit log for the agent: appends to it, copies it as core/audit decides, and searches it on several boxes.
//
// Calls and callbacks are on the agent's loop. The disk is touched only by a thread of its own.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include "core/audit/copier.h"
#include "runtime/agent/box_driver.h"
#include "runtime/agent/transport.h"
#include "runtime/audit/audit_folder.h"

namespace hs {

class AuditHost {
 public:
  AuditHost(BoxDriver& box, Transport& transport, NodeId self, const std::string& data_dir);
  ~AuditHost();

  // As ApiBackend describes them.
  AuditId Record(AuditEntry entry, std::function<void()> copied);
  void Read(const ReadAuditCommand& command, std::function<void(ApiResponse)> done);
  void Copy(const CopyAuditCommand& command, std::function<void(ApiResponse)> done);

  // Once a second.
  void Look();
  // homeostat-data has appended, and does not tell so again for a second.
  void NoteDataEntries();

 private:
  void OnDisk(std::function<void()> work);
  void OnLoop(std::function<void()> work);
  std::vector<AuditSegment> FlushAndPrune();
  void Step();
  void Send(AuditCopier::Send send);
  // `done` gets an empty text after a failure.
  void Call(NodeId node, HttpCall call, std::function<void(std::string)> done);

  BoxDriver& box_;
  Transport& transport_;
  const NodeId self_;
  AuditCopier copier_;
  std::uint64_t serial_;
  std::vector<std::pair<AuditSegment, std::function<void()>>> awaited_;
  Time scan_at_{};
  Time scans_until_{};
  bool scanning_ = false;

  AuditFolder folder_;  // these two belong to `disk_`
  bool disk_fails_ = false;
  boost::asio::thread_pool disk_{1};
};

}  // namespace hs

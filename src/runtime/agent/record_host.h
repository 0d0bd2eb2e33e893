// Writes the record for the agent, and copies it to the holders (core/record).
//
// Calls and callbacks are on the agent's loop. Only a thread of its own touches the disk, and nothing waits for it.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include "core/record/holders.h"
#include "runtime/agent/box_driver.h"
#include "runtime/agent/transport.h"
#include "runtime/record/writer.h"

namespace hs {

class RecordHost {
 public:
  RecordHost(BoxDriver& box, Transport& transport, record::Recorder& recorder, NodeId self,
             const std::string& data_dir);
  ~RecordHost();

  void AddOwnEvent(const Event& event);
  void Store(const CopyRecordCommand& command, std::function<void(ApiResponse)> done);
  // Once a second.
  void Poll();

 private:
  void OnDisk(std::function<void()> work);
  void OnLoop(std::function<void()> work);
  WallMs WallNow() const { return box_.node().MedianWall(ReadClocks()); }
  void Report(const std::string& kind, const std::string& cause, Reason reason = {});
  void ReportRestart(const std::vector<AuditSegment>& segments);
  void Write(std::vector<record::Entry> entries);
  void Trim();
  void StartCopies();
  void Send(record::Replicator::Sends sends);

  BoxDriver& box_;
  Transport& transport_;
  record::Recorder& recorder_;
  const NodeId self_;
  const record::Folder folder_;
  record::Replicator replicator_{self_};
  record::Witness witness_;
  record::EventOrder orders_;
  bool write_posted_ = false;
  std::size_t writes_waiting_ = 0;
  bool round_awaits_write_ = false;
  bool write_fails_ = false;
  Time trim_at_{};
  Time shortage_report_at_{};

  record::Writer writer_{folder_};  // belongs to `disk_`
  boost::asio::thread_pool disk_{1};
};

}  // namespace hs

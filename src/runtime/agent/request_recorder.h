// Keeps the requests that failed or were slow at this box's door, and its access logs, for `logs --requests`.
// No decision reads them.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/door/request_quota.h"
#include "runtime/logs/request_files.h"

namespace hs {

class Node;

class RequestRecorder {
 public:
  RequestRecorder(const std::filesystem::path& data_dir, NodeId self)
      : self_(self), files_(data_dir), access_files_(data_dir, kRequestFileBytes, true) {}

  // `line`: any line of the door's log. `node` gives the names of the replica and the box.
  void RecordLine(const Node& node, std::string_view line);
  void RecordAccessLine(const Node& node, std::string_view line);
  void RecordCounts(const std::vector<WorkerStats>& workers);  // once a second

 private:
  void Store(const Node& node, FailedRequest logged, RequestFiles& files);
  std::string ReplicaNameOf(const Node& node, const FailedRequest& failed) const;

  const NodeId self_;
  RequestQuota quota_;
  RequestFiles files_, access_files_;
  // By service, the lines of its access log that the quota has not yet made up for.
  std::map<std::string, int, std::less<>> access_lines_;
  std::map<std::string, std::uint64_t, std::less<>> access_left_out_;
  int lines_this_second_ = 0;
};

}  // namespace hs

// Searches the record for the agent: first on this box, and then on the holders, one after another.
//
// Calls and callbacks are on the agent's loop. A thread of its own reads the disk and makes the answers.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include "runtime/agent/box_driver.h"
#include "runtime/agent/transport.h"
#include "runtime/record/folder.h"

namespace hs {

class RecordSearcher {
 public:
  RecordSearcher(BoxDriver& box, Transport& transport, NodeId self, const std::string& data_dir)
      : box_(box), transport_(transport), self_(self), folder_(data_dir) {}

  void Answer(const ReadRecordCommand& command, std::function<void(ApiResponse)> done);
  void SearchForPeer(const SearchRecordCommand& command, std::function<void(ApiResponse)> done);

 private:
  struct Search;

  void Start(const std::shared_ptr<Search>& search, record::Query query);
  void AskNext(const std::shared_ptr<Search>& search);
  void Finish(const std::shared_ptr<Search>& search);
  // Runs `work` on the thread, and then `next` on the loop. Both are destroyed on the loop.
  void Offload(std::function<void()> work, std::function<void()> next);
  bool DiskHangs(NodeId box) const;

  BoxDriver& box_;
  Transport& transport_;
  const NodeId self_;
  const record::Folder folder_;
  std::map<NodeId, Time> skipped_until_;            // boxes that did not answer
  std::optional<boost::asio::thread_pool> thread_;  // from the first search on
};

}  // namespace hs

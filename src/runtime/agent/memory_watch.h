// Runs a MemoryGuard (core/health/memory_guard.h) for the machine, and one for each cgroup with a limit that holds the agent
// or its containers. It measures for them, and carries out their orders.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <map>
#include <optional>

#include "core/health/memory_guard.h"
#include "runtime/agent/box_driver.h"
#include "runtime/exec/one_offs.h"
#include "runtime/process/process_host.h"
#include "runtime/sense/memory_census.h"
#include "runtime/sense/memory_levels.h"

namespace hs {

class MemoryWatch {
 public:
  // `retell` is called when troubles() has changed.
  MemoryWatch(BoxDriver& box, ProcessHost& processes, OneOffs& one_offs, NodeId self,
              const std::filesystem::path& data_dir, std::function<void()> retell);

  void Look();  // at once; from then on it looks by itself
  void LookSoon();
  const std::vector<Condition>& troubles() const { return troubles_; }

 private:
  using Levels = std::map<std::string, MemoryLevel>;  // by group

  void LookAfter(Duration pause);
  void FindGroups(Time now);
  std::vector<CountedWork> KnownWork() const;
  void Measure(std::vector<CountedWork> work, Levels levels);
  void Decide(const MemoryCensus& census, const Levels& levels);
  void Evict(const MemoryCensus& census, const Eviction& eviction);
  void Score(const MemoryCensus& census, const std::map<std::uint64_t, int>& scores);

  BoxDriver& box_;
  ProcessHost& processes_;
  OneOffs& one_offs_;
  const NodeId self_;
  const std::filesystem::path data_dir_;
  std::function<void()> retell_;
  MemoryLevels reader_;
  std::map<std::string, MemoryGuard> guards_;  // by group; empty: the machine
  Time groups_due_{};
  std::vector<std::pair<pid_t, std::uint32_t>> known_;  // parent and priority of the work at the last census
  std::map<std::uint64_t, std::pair<int, std::vector<pid_t>>> scored_;  // by run: what was set, and for whom
  std::vector<Condition> troubles_;
  bool measures_ = false;
  Time rests_until_{};  // bounds the share of a core that measuring takes
  boost::asio::steady_timer timer_;
  std::shared_ptr<MemoryWatch*> alive_ = std::make_shared<MemoryWatch*>(this);
  std::optional<boost::asio::thread_pool> thread_;  // made when a box first becomes tight
};

}  // namespace hs

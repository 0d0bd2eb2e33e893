// Asks the DNS servers outside of the cluster, in the order and with the patience of resolv.conf(5).
//
// Ask() blocks, and may be called from many threads at once.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "runtime/network/resolver/search.h"
#include "runtime/network/resolver/settings.h"

namespace hs::dns {

class Upstream {
 public:
  // The first usable reply. Without one, the verdict is kServerFailure or kUnusable.
  Reply Ask(const Settings& settings, const std::string& message);

 private:
  using Clock = std::chrono::steady_clock;

  Reply AskByUdp(const Settings& settings, const std::vector<std::string>& servers,
                 const std::string& message);
  bool IsSilent(const std::string& server);
  void NoteSilence(const std::string& server);
  void NoteReply(const std::string& server);

  std::atomic<std::size_t> rotation_ = 0;
  std::mutex mutex_;
  std::map<std::string, Clock::time_point> silent_until_;
};

}  // namespace hs::dns

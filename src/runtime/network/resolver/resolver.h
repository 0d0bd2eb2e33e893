// Answers questions about names in containers, at 127.0.0.11 of each one's network.
//
// Names of the cluster are in files (tables.h). Everything else is asked of the container's `dns:`, or of
// the box's own servers (upstream.h), with the box's search list (search.h). The box's resolv.conf is read for each question.
// Each such lookup has a thread of its own, so a slow one delays no other.
//
// Invariant: all it knows is on disk, so it may end and start again at any time. A connection to DIR/dns.sock
// makes it look for replicas that came or went; it is closed when all of them are served. Without
// DIR/replicas it ends.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "runtime/network/resolver/message.h"
#include "runtime/network/resolver/settings.h"
#include "runtime/network/resolver/sockets.h"
#include "runtime/network/resolver/upstream.h"
#include "runtime/os/fd.h"

namespace hs::dns {

class Resolver {
 public:
  // `netns_prefix`: what stands before a replica's id in the path of its namespace.
  Resolver(std::string dir, std::string netns_prefix)
      : dir_(std::move(dir)), netns_prefix_(std::move(netns_prefix)) {}

  // False: the socket of DIR cannot be opened.
  bool Open();
  // `on_change`: called when somebody made it look for changes.
  [[noreturn]] void Run(const std::function<void()>& on_change);

 private:
  using Clock = std::chrono::steady_clock;

  using Respond = std::function<void(const std::string& answer)>;

  struct Replica {
    std::string id;
    std::uint64_t netns = 0;  // its inode: the same replica may get another one
    Listeners at;
    std::atomic<int> lookups = 0;
    std::atomic<int> connections = 0;
    std::mutex mutex;
    // Services and types that it got no records for, and when. Its client tries them with its `dns_search` next.
    std::map<std::pair<std::string, std::uint16_t>, Clock::time_point> empty_answers;
  };

  void Scan();
  void TakeDatagram(const std::shared_ptr<Replica>& replica);
  void TakeConnection(const std::shared_ptr<Replica>& replica);
  // Calls `respond` once: at once for a name of the cluster, else from another thread.
  void Resolve(const std::shared_ptr<Replica>& replica, const std::string& message, const Question& question,
               bool by_tcp, const Respond& respond);
  static void NoteEmptyAnswer(Replica& replica, const Question& question);
  static bool FollowsEmptyAnswer(Replica& replica, const Question& question, const ResolvConf& own);
  ResolvConf BoxConf();

  std::string dir_;
  std::string netns_prefix_;
  Fd control_;
  std::map<std::string, std::shared_ptr<Replica>> replicas_;
  Upstream upstream_;
  std::atomic<int> lookups_ = 0;
  std::atomic<std::uint64_t> answers_ = 0;  // with several addresses
  std::mutex box_mutex_;
  std::string box_text_;  // the box's resolv.conf when it last had content
  Clock::time_point box_read_;
};

}  // namespace hs::dns

// Sends what the alert tracker says to all addresses, from the one node that decides for the cluster.
//
// Like a telephone exchange at night: the porter says whom to call, and a line that is busy is called again, later and later,
// without keeping the others waiting.
//
// Invariants: each address has one call at a time, each of at most 15 s, in a process of its own; nothing here makes the
// agent wait. A message counts as told once one address took it. One that ended before anybody took it is dropped.
// Single-threaded, on the io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/alerting/notify_state.h"
#include "base/result.h"
#include "core/alerting/alert_tracker.h"
#include "core/node/view.h"

namespace hs {

class Notifier {
 public:
  struct Cluster {
    std::function<NodeView()> view;
    std::function<Result<std::string>(const SecretDoc&)> open;
    std::function<void(SecretDoc)> keep;
  };
  using Errors = std::vector<std::pair<std::string, std::string>>;  // address, why not; empty: it took it

  // `directory`: for curl's configurations, which hold addresses while a call lasts.
  Notifier(boost::asio::io_context& io, std::string directory, Cluster cluster);
  ~Notifier();

  // To be called once a second from the node's start on. `decides`: this node controls.
  void Look(Time now, bool decides);
  // A message to each address now, whoever decides.
  void Test(std::function<void(Errors)> done);

 private:
  struct Call {
    std::string id;  // of its message
    NotifyAddress address;
    AlertMessage message;
    unsigned tries = 0;
    Time next{};
    bool under_way = false;
  };
  // How a call ended, while the document that says so may still be on its way to the disk: others that end meanwhile would
  // write it without this.
  struct Noted {
    std::string address, error;
    Time at;
  };
  void TakeOver(const NodeView& view, const std::vector<AlertMessage>& messages);
  void CallNext(Time now);
  void Ended(const std::string& id, const std::string& address, const std::string& error);
  void NoteFailing(const std::string& address, const std::string& error);
  boost::asio::awaitable<std::string> Send(NotifyAddress address, AlertMessage message);

  boost::asio::io_context& io_;
  const std::string directory_;
  const Cluster cluster_;
  std::optional<AlertTracker> table_;  // while this node decides
  std::optional<Time> awake_since_;
  bool decides_ = false;
  Time look_at_{};
  Time now_{};
  std::vector<ToldAlert> told_;
  std::vector<Call> calls_;
  std::vector<Noted> noted_;
  std::uint64_t files_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace hs

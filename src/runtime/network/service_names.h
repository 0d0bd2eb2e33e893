// Services of the cluster by name, for this box: ties its network to the proxy between services.
//
// The agent hands in the door's table. Names and rules are brought up to date on a thread of its own, since
// that waits for the kernel and the disk. The proxy follows them. Calls and answers are on the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "runtime/door/names_proxy.h"
#include "runtime/network/network_host.h"
#include "runtime/network/network_watch.h"

namespace hs {

class ServiceNames {
 public:
  // Called with what keeps callers from being served, in words; empty: nothing.
  using OnProblem = std::function<void(const std::string& problem)>;

  ServiceNames(boost::asio::io_context& io, NamesConfig proxy, OnProblem on_problem);
  ~ServiceNames();  // all of it goes on
  ServiceNames(const ServiceNames&) = delete;
  ServiceNames& operator=(const ServiceNames&) = delete;

  // To be called once, first. Answers the port that other boxes are to be told: MemberMeta::inbound_names.
  Result<std::uint16_t> Prepare(NetworkOptions network);

  // For the starts of containers.
  const std::shared_ptr<NetworkHost>& network() const { return network_; }

  // The whole table each time.
  void Apply(DoorTable table);

  // All members and the ways to them, before the first table and then whenever they may have changed. `relayed`: how many
  // datagrams the agent has passed on for others.
  void See(std::vector<CarrierBox> boxes, std::uint64_t relayed);
  // Called for a replica that has to start again, because one on another box has its address.
  void OnClash(std::function<void(ReplicaId)> restart) { on_clash_ = std::move(restart); }
  NamesProxy& proxy() { return proxy_; }

  // See NetworkHost.
  void EnableKernelCalls(bool enabled);
  void SetSelfFiltering(std::set<std::string> services);
  // Calls `done` once neither the proxy nor the kernel carries a call to this replica.
  void WhenIdle(std::string server, std::function<void()> done);
  // The replica is gone for good.
  void Forget(ReplicaId id);

  // Ends all of it for good (the node leaves).
  void Shutdown(std::function<void()> done);

 private:
  void Begin();
  void Work();
  void Open(const NamesTable& table);
  void AwaitKernelCalls(ReplicaId id, std::function<void()> done);

  boost::asio::io_context& io_;
  OnProblem on_problem_;
  std::function<void(ReplicaId)> on_clash_ = [](ReplicaId) {};
  std::vector<CarrierBox> boxes_;
  std::uint64_t relayed_ = 0;
  std::string problem_;
  NamesProxy proxy_;
  std::shared_ptr<NetworkHost> network_;
  std::optional<DoorTable> next_;
  bool kernel_calls_ = true;
  bool working_ = false;
  NodeId node_;
  std::optional<NetworkWatch> watch_;
  std::shared_ptr<bool> live_ = std::make_shared<bool>(true);
  std::optional<boost::asio::thread_pool> thread_;  // from the first name on
};

}  // namespace hs

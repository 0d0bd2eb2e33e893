// Models the HAProxy of each box for single requests: it follows the door tables, and gives the agents the evidence that HAProxy gives.
//
// A request goes to the ready replica with the fewest open requests, unless a cookie names a ready one. A refused connection is
// retried at another replica, and so is an HTTP GET that was closed. Services without a route are reached by TCP, which shows no latency.
// A kind of request is known after its first responses: one for long polls, and five for all others together.
// Concurrency limits and their queues are left out.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/sites/site_request.h"
#include "sim/world.h"

namespace hs::sim {

class SiteDoor : public Watcher {
 public:
  struct Backend {
    // Hands a request to a process that listens. A process that hangs never replies.
    std::function<void(HostIndex, ReplicaId, const SiteRequest&, SiteReply)> serve;
    std::function<float(const Process&)> cores_used;
  };

  // With `samples` false, the agents learn nothing of single replicas' answers.
  SiteDoor(World& world, Backend backend, bool samples);

  // Calls `reply` exactly once, at the latest when the user gives up.
  void Send(HostIndex door, const std::string& service, const SiteRequest& request, SiteReply reply);

  void OnInput(Time now, const Host& host, const Input& input) override;
  void OnOutput(Time now, const Host& host, const Output& output) override;

 private:
  struct Server {
    ReplicaId id{};
    HostIndex host = 0;
    std::string service{};
    bool tcp = false;
    std::uint32_t open = 0, lasting = 0, overdue = 0;
    std::uint64_t turn = 0;  // the number of its last request
    AnswerCounts counts{};
    std::vector<KindTimes> kinds{};
    bool reported_waiting = false;
    bool used = false;  // It had a request since the last load report.
  };
  struct Exchange {
    HostIndex door = 0;
    std::string service;
    SiteRequest request;
    SiteReply reply;
    Server* server = nullptr;  // null while no replica has the request
    Time sent_at{};
    std::vector<ReplicaId> tried{};
    bool lasting = false, overdue = false;  // how `server` counts it
  };
  struct Kinds {
    bool polls_last = false;
    std::uint32_t answers = 0;  // to other requests
    Duration usual{};           // their moving average
  };
  struct Proxy {
    std::shared_ptr<const DoorTable> table = std::make_shared<DoorTable>();
    std::map<std::string, ServiceLoad> loads;  // of the current second
    bool sample_due = false;
  };

  Server* ChooseServer(const Exchange& exchange);
  void Dispatch(std::uint64_t number);
  void ApplyKind(std::uint64_t number);
  static void ForgetKind(Exchange& exchange);
  void RecordResponse(std::uint64_t number, ReplicaId from, SiteResponse response);
  void RecordBroken(std::uint64_t number, bool retries);
  void GiveUp(std::uint64_t number);
  void Finish(std::uint64_t number, SiteResponse response);
  void ScheduleSample(HostIndex host);
  void ReportSample(HostIndex host);
  void ReportLoad(HostIndex host);
  void ReportDrains(HostIndex host);

  World& world_;
  const Backend backend_;
  const bool samples_;
  std::vector<Proxy> proxies_;
  std::map<ReplicaId, Server> servers_;
  std::map<std::uint64_t, Exchange> exchanges_;
  std::map<std::string, Kinds> kinds_;  // by service
  std::uint64_t requests_ = 0;
};

}  // namespace hs::sim

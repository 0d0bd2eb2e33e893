// Single requests to one service of a simulated cluster, and the samples that each box's agent takes of them.
//
// Requests arrive at random. Each goes to the ready replica with the fewest open requests, in turn where that is even, as with
// HAProxy's leastconn. A replica is ready when its own box's door table says so. Each box samples every 300 ms, at its own moment.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/prng.h"
#include "sim/world.h"

namespace hs::sim {

// How a replica answers one request.
struct Behaviour {
  double error_share = 0;
  double seconds = 0.003;    // the median; single times are up to twice as short or long
  bool unavailable = false;  // Its errors have status 503.
  bool lasting = false;      // Its kind is known to last. All other kinds are known to be answered promptly.
  std::uint32_t kind = 1;
};

struct AnswersOptions {
  std::string service;
  double rate = 40;         // requests a second
  Duration patience = 10s;  // of a client
};

class Answers : public Watcher {
 public:
  // Called once for each request.
  using Behave = std::function<Behaviour(HostIndex, ReplicaId, const Process&)>;
  struct Served {
    std::uint64_t requests = 0, errors = 0;
    Time last{};  // when it got its last request
  };

  // Make it before the service is deployed. Must outlive the world's run.
  Answers(World& world, Prng prng, AnswersOptions options);

  void SetBehaviour(Behave behave) { behave_ = std::move(behave); }
  void SetRate(double rate) { options_.rate = rate; }
  // A replica then gets at most `limit` requests at a time. Further ones wait for 3 s, and are then refused.
  void SetLimit(std::uint32_t limit) { limit_ = limit; }
  // Requests arrive from now until `end`.
  void RunUntil(Time end);

  const std::map<ReplicaId, Served>& served() const { return served_; }
  std::uint64_t errors() const;

  void OnOutput(Time now, const Host& host, const Output& output) override;

 private:
  struct Target {
    HostIndex host = 0;
    std::uint32_t open = 0, lasting = 0, overdue = 0;
    AnswerCounts counts{};
    std::vector<KindTimes> kinds{};
  };
  void Arrive();
  bool Dispatch();  // Returns false if all ready replicas are full.
  void ServeQueue();
  void Send(ReplicaId id, HostIndex host);
  void Sample(HostIndex host);

  World& world_;
  Prng prng_;
  AnswersOptions options_;
  std::uint32_t limit_ = 0;  // 0: none
  std::deque<Time> queue_;   // when each waiting request arrived
  Behave behave_ = [](HostIndex, ReplicaId, const Process&) { return Behaviour{}; };
  Time end_{};
  std::map<HostIndex, std::vector<ReplicaId>> ready_;
  std::map<ReplicaId, Target> targets_;
  std::map<ReplicaId, Served> served_;
};

}  // namespace hs::sim

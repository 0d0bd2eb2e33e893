// Reads what HAProxy counts of this node's own replicas and answers with new limits and queue rooms.
//
// Intuition: the same thermostat as commands.h, for numbers that move ten times a second. What HAProxy has
// now is in what it tells (`slim`), so a worker fresh from a reload, a new agent or a lost command need no
// case of their own.
//
// Each service has one ServiceLimiter, for HTTP. Forgets a replica that HAProxy does not list. Pure: no sockets.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "core/control/service_limiter.h"
#include "runtime/door/answer_sampler.h"
#include "runtime/door/answers.h"
#include "runtime/door/config.h"
#include "runtime/door/server_counts.h"

namespace hs {

class Limiter {
 public:
  explicit Limiter(const DoorConfig& config) : config_(config) {}

  // The question whose answer Step takes: what of `services` (names) is there.
  static std::string Question(const std::vector<std::string>& services);

  // The question for the tables, whose answer follows the last of those.
  static std::string QuestionForTables();

  // Commands that bring HAProxy to the new limits; none when nothing changed. A HAProxy that a released version
  // configured lacks a table, and keeps its limits until its reload.
  Result<std::vector<std::string>> Step(
      Time now, const std::string& answer,
      const std::function<void(const std::string& service, KindsTick& tick)>& add_measures = {});

  // Call this every few seconds, and before the first Step with the service. As RequestKinds::Exchange.
  std::optional<std::string> ExchangeKinds(Time now, const std::string& service, std::string_view stored);
  bool Knows(const std::string& service) const { return services_.contains("in_" + service); }

  // The last commands may have been lost, so the next Step tells everything again.
  void ForgetWhatWasTold();

  // These servers are new to HAProxy, so even the counts of the first look at them belong in a sample.
  void ExpectServers(Time now, const std::vector<std::string>& servers);

  // How each replica answered since the last samples; none while those are younger than 250 ms.
  std::vector<ReplicaSample> TakeSamples(Time now);

  // Some service had requests at the last look.
  bool busy() const { return busy_; }

 private:
  struct Replica {
    ReplicaAnswers answers;
    UncountedAnswers uncounted;
    AnswerSampler sampler;
    ServerCount count;       // at the last look
    double streams = 0;      // the same
    double new_streams = 0;  // by how many they have risen with that look
    Time seen{};

    // Adds what happened since the last look to `kinds`. `is_new`: see ExpectServers. Returns false if the counts have
    // nothing to do with those of the last look.
    bool Look(Time now, const ServerCount& count_now, const ReplicaAnswers& answers_now, bool is_new,
              const RequestKinds& known, KindsTick& kinds);
    double Unfinished() const { return std::max(0.0, count.inside - streams); }
  };
  struct Service {
    ServiceLimiter limiter;
    std::map<std::string, Replica> replicas;
    KindsTick tick;
    // What HAProxy was told last; 0: unknown.
    std::uint32_t told_room = 0;
    std::map<std::string, std::int64_t> told_kinds;  // by key of the map
  };
  void TellLimits(Time now, const std::string& backend, Service& service, std::vector<std::string>& commands);
  void TellKinds(const std::map<std::string, std::int64_t>& wanted, Service& service,
                 std::vector<std::string>& commands) const;

  DoorConfig config_;
  std::map<std::string, Service> services_;  // by backend
  std::map<std::string, Time> expected_;     // by server, since when
  bool busy_ = false;
  bool has_cleared_ = false;  // the kinds that an earlier agent has told
  Time sampled_at_{};
};

}  // namespace hs

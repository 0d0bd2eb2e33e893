// Defines the snapshot of a service from which its old and new versions are compared.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/model/answer_table.h"
#include "core/model/comparison.h"
#include "core/model/document.h"
#include "core/model/notes.h"

namespace hs {

struct ServingReplica {
  ReplicaId id;
  SpecHash spec;
  WallMs since_ms = 0;
  bool measured = true;  // The replica's box reports request statistics.
};

struct VersionScene {
  Time now;
  WallMs wall_ms = 0;
  const DesiredService& service;
  const AnswerTable& answers;
  std::vector<ServingReplica> replicas{};  // the serving replicas of all versions
  bool changing = false;                   // A replica of the service is starting or stopping.
  // True if a service that this one may depend on is down or failing. That covers the services in
  // `depends_on`, and other services of the same stack.
  bool dependency_down = false;
  // If this service is one slot (db-1) of a numbered service (db), this lists the old versions that the other
  // slots still run.
  std::vector<SpecHash> old_numbers{};
  // All desired services, and the specs of all known versions. If `services` is null, the errors of calling
  // services are not checked. If `specs` is null, a restart with an unchanged spec is treated as a new
  // version.
  const std::vector<DesiredService>* services = nullptr;
  const std::map<SpecHash, ServiceSpec>* specs = nullptr;
  // The version of a scale-to-zero service that served most recently. It identifies the old version when no
  // old replica is running.
  SpecHash last_tried{};
};

// The evidence that a new version responds clearly worse than the old version.
struct WorseAnswers {
  std::string words;  // a message with the measured values
  // The version has been worse since its first requests, so an outage is an unlikely cause.
  bool from_the_start = false;
  // This kind of difference is often intended, so it is reported but never causes a rollback.
  bool only_reported = false;
};

// The old version needs at least this many requests to serve as a baseline.
inline constexpr std::uint32_t kOldRequestsMin = 2;

// The sum of consecutive samples, and when the first and the last one arrived.
struct AnswerRun {
  AnswerCounts counts;
  Time first_at{}, last_at{};
};
// Sums the version's newest samples until they contain `requests` requests. Only samples after `from` count.
AnswerRun NewestAnswers(const VersionScene& scene, SpecHash version, std::uint32_t requests,
                        Time from = Time::min());

// Returns the share of the requests that failed or were abandoned.
Proportion UnansweredOf(const AnswerCounts& counts);
// Returns whether more than a fifth of the requests succeeded. Status 4xx counts as a success if the old
// version answered at least 75 % of its requests with 4xx, according to `record`.
bool HasGoodAnswers(const AnswerCounts& counts, const WatchedVersion& record);

// Returns whether a third of the requests, and at least 4, got status 401.
bool AsksForLogin(const AnswerCounts& counts);

// Returns the smallest difference between two error rates that counts.
double ErrorDifferenceOf(const ServiceSpec& spec);

// Returns a phrase such as "12 of 240 requests (5 %)".
std::string ProportionWords(Proportion proportion);
// Returns a message such as "the new version failed 12 of 240 requests (5 %), the old one ...". `when` says
// when the old version was measured.
std::string ErrorWords(Proportion fresh, Proportion old, const char* when);
std::string SlowWords(Proportion fresh, Proportion old, std::size_t slow_class, const char* when);
std::string LoginWords(const AnswerCounts& counts);
// Returns a suffix such as ", at a confidence of 99.9 %".
std::string ConfidenceWords(const ServiceSpec& spec);

// A request that has waited this long may hang. The table of answers leaves out kinds that are known to last.
inline constexpr Duration kHungRequestAge = 5s;
// Returns whether such requests wait at the version `old`. Requests that wait at the new version then prove
// nothing: a dependency may hang, or they may be long polls of an unknown kind, as on a TCP port.
bool OldVersionWaitsToo(const VersionScene& scene, SpecHash old);

}  // namespace hs

// The door's log of requests: the rules that choose and write its lines, and the reader of those that failed or were slow. Pure.
//
// A request has a line for one of two reasons. It is *sampled* at random before its outcome is known, and only such lines
// are measured (stats.h). Or it failed or was slow while fewer than 100 a second of its service did. HAProxy also *counts* each
// failed or slow answer, so the number of those without a line is known.
//
// HAProxy 2.6 cannot switch a line on after an error of its own, such as a timeout. So a good answer switches its line off.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/logs/request_line.h"
#include "base/endpoint.h"
#include "base/ids.h"
#include "core/door/request_outcome.h"
#include "core/health/failing_paths.h"
#include "runtime/door/config.h"

namespace hs {

// Lines of a public frontend, after txn.rate is set.
std::string RenderRequestSampling(const DoorTable& table);
// Surrounds the rules of routes, which refuse requests before those are sampled.
std::string WithSampledRefusals(const std::string& rules);
// Lines of a public frontend. Later http-after-response rules see only answers that failed or were slow.
std::string RenderRequestLog(const DoorTable& table, const DoorConfig& config);
// Lines of a frontend between a door and the replicas. They name the replica of a failed or slow answer in a header.
std::string RenderReplicaHeader(const DoorTable& table);

// Returns the part of a line that ParseRequestLine reads, or nothing if its request was not sampled.
std::optional<std::string_view> SampledPartOf(std::string_view line);

// What the line of a failed or slow request says about its client. The client's address is never stored.
struct WaitingClient {
  std::string_view backend;
  Endpoint client;
  Duration lasted{}, until_headers{};
};
std::optional<WaitingClient> ParseWaitingClient(std::string_view line);
// Returns the line with kClientLeftMark, which all readers of lines understand.
std::string WithClientLeft(std::string_view line);

// Reads the answer to `show sess`. Returns the client and the backend of each HTTP request that came in at the door.
std::vector<WaitingClient> ParseWaitingClients(std::string_view sessions);

struct FailedRequest {
  std::string service{};
  LoggedRequest request{};  // without the names of the replica and the door
  std::optional<ReplicaId> replica{};
  std::string server{};  // of the door's backend: a replica, a node's id or kOwnServer
  bool counted = false;  // in BackendStats::failed_or_slow
  RequestOutcome outcome = RequestOutcome::kServed;
  double weight = 1;  // how many refusals by a rule this line stands for
};
// Returns nothing for a request that went well or has no service, and for a malformed line.
std::optional<FailedRequest> ParseFailedRequest(std::string_view line);

// Both return nothing unless the line is of a route with an access log (access_log.h). The first reads only two words.
std::optional<std::string_view> ServiceOfAccessLine(std::string_view line);
std::optional<FailedRequest> ParseAccessLine(std::string_view line);
// Reads the line by which HAProxy says that its ring buffer was full.
std::optional<std::uint64_t> ParseDroppedLines(std::string_view line);

// Returns a sampled request that a replica served or failed, and nothing for any other line. Other lines would
// overstate the failures of a busy service.
std::optional<DoorRequest> ParseDoorRequest(std::string_view line);

}  // namespace hs

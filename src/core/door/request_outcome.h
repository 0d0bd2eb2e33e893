// Classifies how a request ended. The door's statistics, its request log, the tracker of TCP connections and the
// simulator all read this one verdict. Pure.
#pragma once

#include <cstdint>

#include "base/time.h"
#include "core/model/answers.h"
#include "core/model/door_totals.h"

namespace hs {

// A client that closes sooner after its request has not waited for a response, or has only half-closed.
inline constexpr Duration kClientWaited = 500ms;
// A client that waits this long before it leaves may have held a long poll.
inline constexpr Duration kPollWaited = 15s;

// What a proxy has observed of one request.
struct EndedRequest {
  // kFault: the connection to the replica was refused, reset or closed, or carried no valid response.
  enum class By : std::uint8_t { kReplica, kDoor, kClient, kTimeout, kFault };
  enum class Phase : std::uint8_t { kQueue, kConnect, kHeaders, kBody };
  By by = By::kReplica;
  Phase phase = Phase::kBody;  // what the request was waiting for when it ended
  int status = 0;              // 0: none, or another protocol than HTTP
  Duration lasted{};
  bool refused = false;      // A proxy nearer to the replica refused it.
  bool client_left = false;  // Its client had left before the response began (core/door/departed_clients.h).
};

enum class RequestOutcome : std::uint8_t {
  kServed,
  kClientError,   // The replica answered with 4xx.
  kFailed,        // The replica answered with 5xx.
  kTimedOut,      // The response did not begin in time, or stalled.
  kBroken,        // The replica got the request, and gave no whole response.
  kUnreached,     // No replica accepted a connection.
  kRefused,       // A door had no capacity for it.
  kDoorAnswered,  // A rule of the route answered it, for example with a redirect or status 429.
  kAbandoned,     // Its client waited for the response, and left before it began.
  kWithdrawn,     // Its client left without waiting.
};

// A failure stays a failure when its client has left. Only a success becomes kAbandoned.
RequestOutcome ClassifyRequest(const EndedRequest& request);

// Returns the coarser class that the door's metrics use.
RequestEnd RequestEndOf(RequestOutcome outcome);

// Adds a request to the counts of its replica, except for its response time. An outcome that says nothing about the
// replica adds nothing.
void CountRequest(const EndedRequest& request, AnswerCounts& counts);

}  // namespace hs

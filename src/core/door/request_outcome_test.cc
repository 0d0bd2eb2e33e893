#include "core/door/request_outcome.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(RequestOutcome, FollowsFromWhatEndedTheRequestAndInWhichPhase) {
  using enum RequestOutcome;
  using enum EndedRequest::By;
  using enum EndedRequest::Phase;
  const struct {
    EndedRequest request;
    RequestOutcome outcome;
    AnswerCounts counts;
    const char* why;
  } rows[] = {
      {{.status = 200}, kServed, {.requests = 1}, "an answer"},
      {{}, kServed, {.requests = 1}, "an answer in another protocol"},
      {{kClient, kBody, 200, 1h}, kServed, {.requests = 1}, "the client ends a stream"},
      {{kFault, kBody, 101}, kServed, {.requests = 1}, "a WebSocket ends"},
      {{.status = 401}, kClientError, {.requests = 1, .client_errors = 1, .unauthorized = 1}, "no login"},
      {{.status = 503}, kFailed, {.requests = 1, .errors = 1, .unavailable = 1}, "the app's own 503"},
      {{.status = 200, .client_left = true}, kAbandoned, {.requests = 1, .abandoned = 1}, "a late answer"},
      {{.status = 500, .client_left = true}, kFailed, {.requests = 1, .errors = 1}, "a late error"},
      {{kClient, kHeaders, 0, 1s}, kAbandoned, {.requests = 1, .abandoned = 1}, "the client gave up"},
      {{kClient, kHeaders, 0, 20ms}, kWithdrawn, {}, "the client did not wait"},
      {{kTimeout, kQueue, 503}, kRefused, {}, "the queue's deadline"},
      {{kDoor, kHeaders, 429}, kDoorAnswered, {}, "a rule of the route"},
      {{kFault, kConnect}, kUnreached, {.requests = 1, .errors = 1, .unavailable = 1}, "a closed port"},
      {{kTimeout, kHeaders}, kTimedOut, {.requests = 1, .errors = 1}, "no headers in time"},
      {{kFault, kHeaders, 0, 1ms, true}, kBroken, {.requests = 1, .errors = 1}, "a replica got it"},
  };
  for (const auto& row : rows) {
    EXPECT_EQ(ClassifyRequest(row.request), row.outcome) << row.why;
    AnswerCounts counts;
    CountRequest(row.request, counts);
    EXPECT_EQ(counts, row.counts) << row.why;
  }
}

}  // namespace
}  // namespace hs

#include "core/door/request_outcome.h"

namespace hs {

RequestOutcome ClassifyRequest(const EndedRequest& request) {
  using enum RequestOutcome;
  using By = EndedRequest::By;
  using Phase = EndedRequest::Phase;
  if (request.status == 101) return kServed;  // A tunnel may end in any way.
  if (request.by == By::kFault && request.phase == Phase::kHeaders) return kBroken;
  if (request.refused) return kRefused;
  if (request.by == By::kDoor) return request.status >= 500 ? kRefused : kDoorAnswered;
  if (request.by == By::kTimeout || request.by == By::kFault) {
    if (request.phase == Phase::kQueue) return kRefused;
    if (request.phase == Phase::kConnect) return kUnreached;
    return request.by == By::kTimeout ? kTimedOut : kBroken;
  }
  if (request.by == By::kClient && request.phase != Phase::kBody)
    return request.lasted >= kClientWaited ? kAbandoned : kWithdrawn;
  if (request.status >= 500) return kFailed;
  if (request.client_left) return kAbandoned;
  return request.status >= 400 ? kClientError : kServed;
}

RequestEnd RequestEndOf(RequestOutcome outcome) {
  using enum RequestOutcome;
  switch (outcome) {
    case kServed:
    case kClientError:
    case kDoorAnswered:
      return RequestEnd::kAnswered;
    case kFailed:
      return RequestEnd::kFailed;
    case kRefused:
      return RequestEnd::kRefused;
    case kAbandoned:
    case kWithdrawn:
      return RequestEnd::kLeft;
    case kTimedOut:
    case kBroken:
    case kUnreached:
      break;
  }
  return RequestEnd::kBroken;
}

void CountRequest(const EndedRequest& request, AnswerCounts& counts) {
  using enum RequestOutcome;
  const RequestOutcome outcome = ClassifyRequest(request);
  if (outcome == kRefused || outcome == kDoorAnswered || outcome == kWithdrawn) return;
  ++counts.requests;
  if (outcome == kAbandoned) {
    ++counts.abandoned;
  } else if (outcome == kClientError) {
    ++counts.client_errors;
    if (request.status == 401) ++counts.unauthorized;
  } else if (outcome != kServed) {
    ++counts.errors;
    if (outcome == kUnreached || (request.status >= 502 && request.status <= 504)) ++counts.unavailable;
  }
}

}  // namespace hs

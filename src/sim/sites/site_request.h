// A user's request to a simulated site, and its response. Plain values.
#pragma once

#include <cstdint>
#include <functional>

#include "base/ids.h"
#include "base/time.h"

namespace hs::sim {

// All chance is drawn with the request, so both runs of a site get the same luck.
struct SiteRequest {
  std::uint32_t user = 0;
  bool repeatable = true;  // a GET, which the door may send to another replica
  int due_status = 200;    // what a healthy replica answers
  double effort = 1;       // a factor on the time of the answer
  Time gives_up_at{};
  bool resets = false;  // The user gives up with a TCP reset, not with a plain close.
  bool polls = false;   // a long poll, which is a kind of request of its own
  ReplicaId cookie{};
};

// Statuses of requests that got no HTTP response.
inline constexpr int kConnectionClosed = 0;
inline constexpr int kUserGaveUp = 1;

struct SiteResponse {
  int status = kConnectionClosed;
  ReplicaId replica{};    // the app's replica that answered; zero: none
  std::uint32_t pid = 0;  // its process, which holds the user's session
  bool changed = false;   // It has the version that the site's change brought.
};

using SiteReply = std::function<void(SiteResponse)>;

}  // namespace hs::sim

// What all sessions of a server have in common.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "runtime/http/live_feed.h"
#include "runtime/http/page_talks.h"

namespace hs {

struct Shared {
  std::weak_ptr<LiveFeed> live;  // while a dashboard is open
  PageTalks talks;
  // Stacks with a revision that the view may not show yet. The write holds the pointer until it is answered.
  std::map<std::string, std::weak_ptr<void>> deploying;
};

}  // namespace hs

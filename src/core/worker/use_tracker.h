// Which services that may sleep were used on this box within their `idle`.
//
// The list is part of the node's report, so it changes only at a wake and at the end of `idle`, and a new controller knows it.
// Only a measurement takes a service off the list: a proxy that does not answer puts nothing to sleep.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/contract.h"

namespace hs {

class UseTracker {
 public:
  // True: InUse() has changed. `asked` is sorted by name.
  bool Step(Time now, const ServicesUsed& input, const std::vector<DesiredService>& asked);
  // A replica that a restarted agent finds may have open connections.
  UseTracker(Time now, const std::vector<AdoptedReplica>& replicas);
  std::vector<std::string> InUse() const;  // sorted

 private:
  std::map<std::string, Time> used_at_;
};

}  // namespace hs

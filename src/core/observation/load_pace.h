// When measurements are passed on: by a node to its monitor, by a monitor to the controller, and further up.
#pragma once

#include <cstdint>
#include <vector>

#include "core/observation/load_table.h"

namespace hs {

// Idle nodes speak less often: most clusters are idle most of the time.
class TellPace {
 public:
  // Whether to send it now; then it counts as sent.
  bool IsTime(Time now, const LoadReport& report);

 private:
  Time at_{};
  bool idle_ = false;
  std::uint64_t documents_ = 0;  // of all its nodes
};

// Sums are made once a second, when the last busy node has spoken, so that what it says does not wait for this
// node's own moment. They are made at that moment where all are idle, and where rounds do not end (somebody is
// missing, or all are late): first when one should have ended long ago, then each second. Many that turn busy at
// once would all be the last: a pause for them.
class SumPace {
 public:
  // `own_moment`: this node's own second is over. `senders`, sorted: whose words are summed up; null: all.
  bool IsTime(Time now, const LoadTable& table, bool own_moment, const std::vector<NodeId>* senders);

 private:
  Time at_{};
  bool busy_ = false;     // somebody was
  bool overdue_ = false;  // though not all had spoken
};

}  // namespace hs

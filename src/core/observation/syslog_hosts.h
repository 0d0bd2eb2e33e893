// Decides when confirmed syslog lines are sent again, because the receiver runs in the cluster and has lost its box.
//
// A proxy stands before such a receiver, and closes a connection in order even if the receiver is gone. The lost box may also
// not have written the last lines to its disk. So lines are settled only after the receiver has stayed on its box for 40 s more.
// The receiver counts as a service of the cluster if one publishes its port. A wrong guess only repeats lines.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"
#include "core/model/door.h"

namespace hs {

class SyslogHosts {
 public:
  enum class Action : std::uint8_t {
    kWait,
    kSettleOlder,  // the lines that were confirmed before the previous kSettleOlder
    kSettleAll,
    kRepeat,  // all lines that are not settled
  };

  void Follow(const DoorTable& table, std::uint16_t port);
  // `stops` says that the agent is ending, so that the next one would repeat the lines that are not settled.
  Action Step(Time now, bool stops);

 private:
  bool in_cluster_ = false;
  std::set<std::string> hosts_;  // the other boxes on which the receiver serves, and "" for this one
  bool is_away_ = false;         // The proxy has servers for the receiver, and none of them answers.
  bool owed_ = false;
  Time settle_at_{};
};

}  // namespace hs

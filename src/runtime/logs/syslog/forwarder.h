// Forwards the output of a box's replicas to a syslog receiver, at least once each line.
//
// A thread of its own reads the log files and waits for the receiver, so neither a replica nor the agent's loop ever does.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "core/model/door.h"
#include "core/model/event.h"
#include "runtime/logs/syslog/receiver.h"

namespace hs {

class SyslogForwarder {
 public:
  // Gives the receiver 2 s to confirm what was sent, so that a restart of the agent repeats no line.
  virtual ~SyslogForwarder() = default;
  // Tells the stack of each service. Call it before a replica starts, and before Poll.
  virtual void SetServices(const std::vector<DesiredService>& services) = 0;
  // Tells where the services run, since the receiver may be one of them. Call it before Poll.
  virtual void SetTable(const DoorTable& table) = 0;
  // Call it once a second. The first call starts the thread. Returns the events to emit.
  virtual std::vector<Decision> Poll() = 0;
  // Why forwarding fails, as of the last Poll; empty: it works.
  virtual std::string Trouble() = 0;
};

std::unique_ptr<SyslogForwarder> MakeSyslogForwarder(const SyslogReceiver& receiver,
                                                     const std::string& data_dir, const std::string& box);

}  // namespace hs

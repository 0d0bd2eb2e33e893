// Finds out that this box's timers have stopped while it still receives datagrams.
//
// Such a box would answer every probe and do nothing else. The other boxes' datagrams drive this watch, so it needs no timer.
// It measures the time since the last Tick by this box's clock, and by the senders' clocks in case that one has stopped too.
//
// Invariants:
//  1. NextDeadline() asks for a Tick every 5 s, so an idle box is never mistaken for a stalled box.
//  2. Each datagram adds at most 1 s to the measured time, so a pause or a clock jump does not count as a
//     stall. The senders' time counts only beyond the length of a recent pause, since its datagrams queued up.
//  3. Any Tick ends a stall, however late the Tick is.
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace hs {

class TimerWatch {
 public:
  enum class State : std::uint8_t {
    kRunning,
    // No timer has fired for 15 s. The box reports this to the other boxes before it enters kSilent.
    kStalled,
    kSilent,  // From 3 s after announcing its stall, the box neither sends nor accepts messages.
  };

  explicit TimerWatch(Time now) : ticked_at_(now), heard_at_(now) {}

  void RecordTick(Time now);
  // `sent_ms` is the sender's calendar clock; 0 if the datagram has none.
  void RecordDatagram(Time now, NodeId from, WallMs sent_ms);
  Time NextDeadline() const { return ticked_at_ + 5s; }
  State state() const { return state_; }

 private:
  struct Sender {
    NodeId id;
    WallMs sent_ms = 0;
    Duration counted{};
  };
  // Returns the time since the last Tick or datagram.
  Duration RecordInput(Time now);
  Duration CountBySender(NodeId from, WallMs sent_ms);

  State state_ = State::kRunning;
  Time ticked_at_;
  Time heard_at_;
  Duration backlog_{};  // the recent long times without any input, together
  Time resumed_at_{};
  // The time since the last timer fired. `counted_` measures it by this box's clock, and `senders_` by the
  // timestamps in other boxes' datagrams.
  Duration counted_{};
  std::vector<Sender> senders_;
};

}  // namespace hs

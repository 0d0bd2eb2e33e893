// How a node leaves the cluster: after it gave its work away, at once, or because people removed it.
//
//   staying --asked--> draining --nothing runs for 500 ms--> gone
//              draining --the drain is taken back--> staying
//   any --asked to leave at once, or removed--> stopping --nothing runs--> gone
//
// It says what to do next; the caller stops replicas and says goodbye.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace hs {

class Departure {
 public:
  enum class Stage : std::uint8_t { kStaying, kDraining, kStopping, kGone };
  enum class Next : std::uint8_t { kNothing, kStay, kStopWork, kSayGoodbye };
  struct Input {
    Time now;
    bool removed = false;     // by people: nobody listens to this node any more
    bool drained = false;     // as the documents say
    bool idle = false;        // nothing is here
    bool ended = false;       // what is here ended by itself, and has nowhere to go
    bool keeps_copy = false;  // of a mirror or an object, which another box still has to take
  };

  // True when that changes anything.
  bool Ask(bool at_once);
  // To be asked before each Step(). A node that drains waits for the successors of its engines' members, but only 90 s.
  bool WaitsForSuccessors(Time now);
  Next Step(const Input& input);

  // Plans are followed no more.
  bool FollowsNobody() const { return stage_ >= Stage::kStopping; }
  Stage stage() const { return stage_; }
  Time NextDeadline() const { return quiet_at_; }

 private:
  Next StepDraining(const Input& input);
  Next SayGoodbye();

  Stage stage_ = Stage::kStaying;
  bool drain_seen_ = false;  // of kDraining
  Time draining_since_ = kNever;
  Time quiet_at_ = kNever;  // nothing has been running here for long enough by then
};

}  // namespace hs

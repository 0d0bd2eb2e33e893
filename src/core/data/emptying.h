// When a drained box tells how much of objects and jobs is still on it, so that people know when it may be switched off.
//
// Like a removal: one hears how many boxes there are, again when half of them are gone, and when the flat is empty.
//
// api/nodes/still_there.h reads these events.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"
#include "core/model/event.h"

namespace hs {

inline constexpr const char* kDataLeaving = "object.leaving";  // its cause says what is there
inline constexpr const char* kDataAway = "object.away";        // nothing is
inline constexpr const char* kDataReturns = "object.returns";  // the box is not drained any more

class Emptying {
 public:
  struct Look {
    bool drained = false;
    std::uint64_t objects = 0;  // copies that belong here and are in no store
    std::uint32_t tasks = 0;    // of jobs
  };
  // What is worth an event now; nothing: no news. `box`: its name.
  std::optional<Decision> Step(Time now, const std::string& box, const Look& look);
  // Until the next look. Counting many copies takes a while.
  Duration Pause() const;

 private:
  std::optional<Time> since_;  // drained
  std::optional<std::uint64_t> told_;
  Time told_at_{};
};

}  // namespace hs

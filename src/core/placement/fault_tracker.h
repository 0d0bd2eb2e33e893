// On which boxes a version of a service does not start: the controller's memory of what it saw.
//
// Like a note on a kitchen's door, "this dish fails in that oven": one such note is about the oven, several are about the
// dish. A box with a note gets no replica of that version for ten minutes, and twice as long each further time.
//
// A new controller starts without it: at worst it tries a box once more.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace hs {

class FaultTracker {
 public:
  using Fault = std::pair<SpecHash, NodeId>;

  // Those that one plan saw. While a box is avoided, its note stays as it is.
  void Note(Time now, const std::vector<Fault>& seen);

  // It failed there within the last day.
  bool Has(SpecHash version, NodeId box) const { return entries_.contains({version, box}); }
  bool IsAvoided(Time now, SpecHash version, NodeId box) const;
  bool IsEmpty() const { return entries_.empty(); }

 private:
  struct Entry {
    Time avoided_until{};
    Time seen_at{};
    unsigned times = 0;
  };
  std::map<Fault, Entry> entries_;
};

}  // namespace hs

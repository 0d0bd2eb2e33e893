// When a box next looks at all of its objects, to repair and to recount them.
//
// A look reads the whole list and asks other boxes, so looks are hours apart while all is well. Changed places, a recount,
// a drain and an incomplete look bring the next one forward.
#pragma once

#include "base/backoff.h"
#include "base/time.h"
#include "base/token_bucket.h"

namespace hs {

inline constexpr Duration kRepairSettle = 1s;  // several boxes change together
inline constexpr Duration kRepairStep = 60s;   // the longest sleep of the caller

class RepairSchedule {
 public:
  // The first look is due at once.
  explicit RepairSchedule(Time now);

  Time due() const { return due_; }
  // The boxes that should have copies, or those that are present, have changed.
  void PlacesChanged(Time now);
  // The count of sole copies is outdated. The look waits longer after many recounts and after a slow look.
  void WantRecount(Time now);
  bool awaits_recount() const { return awaits_recount_; }
  // The box is drained and still states that it has objects.
  void StillDraining();
  // Whether a copy that a full box refused may cause a look before it is due.
  bool MayRetryRefused(Time now) const;
  // `whole`: nothing is left to be given.
  void Looked(Time began, Time ended, bool whole);

 private:
  Time due_;
  Time last_;
  Duration took_{};
  Backoff retry_;
  Time retry_at_{};
  TokenBucket recounts_{20, 1.0 / 30};  // each one writes a document
  bool awaits_recount_ = false;
};

}  // namespace hs

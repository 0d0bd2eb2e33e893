// Starts the runs of services with a schedule (x-cron) when their time has come.
//
// Like a conductor with a timetable: a train leaves once, and the written time is its name. So a controller that takes
// over, or one in another part of a cut cluster, writes the same document for the same time, and it is the same run.
//
// A time that passed while nobody was there is made up for once, by the last one that was missed. What a run does is
// the plan's matter: a written run makes the service wanted until it has succeeded (core/intent/desired.h).
//
// Documents may say that times are dealt with which lie in the future: the calendar was ahead then, or is behind now. The
// schedule then goes on from the present. Nothing is written for that until a time comes, so a calendar that is behind for
// a moment repeats no run.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "core/intent/schedule.h"
#include "core/model/event.h"
#include "core/placement/reconcile.h"
#include "core/worker/sight.h"

namespace hs {

class Timetable {
 public:
  struct Outcome {
    Writes writes;
    std::vector<Decision> events;
    Time look_again_at = kNever;
  };
  // Nothing on a node that does not decide for the whole cluster, or does not know all documents yet.
  Outcome Look(const Sight& sight, const NodeReports& reports, const SteadyView::Presence& presence);

 private:
  // A schedule that goes on from an earlier time than its documents say.
  struct Resumed {
    WallMs after_ms = 0;  // times up to here are dealt with
    Stamp run;            // of its RunDoc, as last seen
  };
  void NoteCalendar(const Sight& sight);
  WallMs DealtWithUntil(const Sight& sight, const DesiredService& service, const Schedule& schedule);

  std::map<std::string, Resumed> resumed_;
  WallMs wall_minus_mono_ms_ = 0;                           // at the last look
  std::map<std::string, std::pair<WallMs, Time>> written_;  // which time of a service, and when
};

}  // namespace hs

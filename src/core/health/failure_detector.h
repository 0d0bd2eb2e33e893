// Finds the services whose clients get errors or no response, from the request statistics of replicas and
// reverse proxies.
//
// It sums all replicas and versions of a service, so a restart or a replacement loses no evidence. A
// finding's request counts are frozen when it is first reported, so that a lasting failure changes the node's
// report only once.
//
// Requests do not count during a planned stop, or during the start that follows it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/health/failure_window.h"
#include "core/health/hang_detector.h"
#include "core/health/lateness_detector.h"
#include "core/model/document.h"
#include "core/model/failures.h"
#include "core/model/load.h"

namespace hs {

class FailureDetector {
 public:
  // Call this when the services change. `asked` has the replica counts of the documents.
  void SetServices(Time now, const std::vector<DesiredService>& asked);
  void RecordAnswers(Time now, const AnswerReport& report);
  // Records the request counts of all doors for the last second.
  void RecordDoors(Time now, const std::vector<ServiceLoad>& loads);

  // Updates findings(). Returns whether they have changed.
  bool Step(Time now, WallMs wall_ms);
  Time NextDeadline() const { return due_; }

  const std::vector<FailingService>& findings() const { return findings_; }  // sorted by service
  // Returns whether a hang of the service is certain enough for a restart.
  bool JustifiesRestart(const std::string& service) const {
    return tracks_.contains(service) && tracks_.at(service).hang.JustifiesRestart();
  }

 private:
  struct Track {
    HangDetector hang;
    LatenessDetector lateness;
    FailureWindow errors, refused, at_doors;
    FailureWindow abandoned, abandoned_or_polls;  // at the doors
    double overdue_most = 0;                      // the recent peak of the overdue requests
    Time overdue_grew_at{};
    Time heard_at{};
  };
  Track& TrackOf(Time now, const std::string& service, bool suspicious);
  static double CountStuck(Time now, Track& track);
  bool IsExcusedAtDoors(Time now, const ServiceLoad& load);

  std::map<std::string, Track> tracks_;
  // When the planned stop of a service ended; kNever: it lasts. An entry goes when the service responds again.
  std::map<std::string, Time> stop_ends_;
  std::vector<FailingService> findings_;
  Time due_ = kNever;
};

}  // namespace hs

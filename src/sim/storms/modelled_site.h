// A model of one service behind its doors, with the real ServiceLimiter on each box. It steps from event to event.
//
// All replicas share the workers, as if those were their database's. The doors follow runtime/door/admission.cc.
// Times are seconds.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "base/prng.h"
#include "core/control/service_limiter.h"
#include "core/worker/computing_watch.h"

namespace hs::sim {

class ModelledSite {
 public:
  struct Path {
    std::string kind;
    double seconds = 0;
    bool needs_worker = true;
    bool random = false;  // Its times are exponential.
    bool stream = false;  // It stays open after its answer.
    bool headers_first = false;
    bool repeats = false;  // Its client asks again after each answer.
    bool fails = false;    // Its answer has status 500.
    bool insists = false;  // Its client asks again a second after each refusal.
  };
  struct Seen {
    double visits = 0;  // that came
    double whole = 0;   // visits that got all answers in time
    std::map<std::string, double> refused, answered;
    std::vector<double> times;  // of visits
    double inside_max = 0;      // requests that need a worker

    double Refused() const;
    double Quantile(double part);
  };
  // A page with its assets, or a single request.
  struct Visit {
    double began = 0;
    int missing = 0;  // answers; 0: the visit was whole
    bool awaits_page = false;
    bool is_visitors = false;  // It is the first try of one of `visitors`.
    bool may_reload = false;
  };

  bool is_limited = true;  // Otherwise the doors pass every request on at once.
  int workers = 4;
  Path page{"1", 0.2};
  Path asset{"2", 0.001, false};
  int assets = 0;
  bool has_one_connection = false;  // A visitor asks for one asset after the other.
  bool computes = false;            // The workers are processors, which all requests inside take in turns.
  bool computes_elsewhere = false;  // They are those of a database.
  bool reports_database = false;    // It runs in the cluster, so the door learns whether it computes.
  std::function<bool(double now)> database_has_other_work;  // It then computes, and delays no request.
  double quota = 1;          // of each processor's time. The kernel pauses them for the rest of each 100 ms.
  double page_computes = 0;  // the seconds of one processor that each page uses, if workers are none
  double background_cores = 0;
  double spare_cores = 0;  // that the app may use, but has no threads for
  bool is_unfair = false;  // A free worker takes any waiting request, and often the newest.
  Path other_page{};       // takes the place of this share of the pages
  double other_share = 0;
  double spread = 0;  // Times that are not exponential vary by up to this share.
  double slowed = 1;  // Work that begins now takes this many times as long.
  double timed_page = 0, timed_other = 0, timed_usual = 0;  // what a published port says
  double passed_visitors = 0;                               // a second, before that port overflowed
  std::uint64_t ports = 1;                                  // the boxes at which it overflows
  bool each_page_is_new = false;
  std::uint64_t paths = 1;  // among which visitors choose their page
  double unequal = 0;       // The times of those pages differ by up to this share.
  double door_share = 1;    // of the visitors, who come through the door of a replica's box
  double visitors = 0;      // a second
  double patience = 5;
  bool reloads =
      false;  // A visitor tries once more, at the end of that patience or a second after a refusal.
  double now = 1;

  explicit ModelledSite(std::uint64_t seed = 1);
  ModelledSite(const ModelledSite&) = delete;
  ModelledSite& operator=(const ModelledSite&) = delete;

  // These are of the first box.
  RequestKinds& kinds() { return boxes_.front().limiter.kinds(); }
  const KindsShare& share() const { return boxes_.front().limits.share; }
  const std::deque<Visit>& visits() const { return visits_; }
  // Returns visits a second.
  double Capacity() const;
  Time Now() const;

  // `box` is at most the number of boxes so far. A new box reads the note that the first one has written.
  void AddReplica(std::size_t box);
  // No worker begins a request in this time.
  void Stall(double seconds);
  // The agent of an idle box does not look in this time.
  void Rest(double seconds) { rests_until_ = now + seconds; }
  // The door repeats the waiting requests at a new process.
  void Restart();
  // The new agents know only the note.
  void RestartAgents();
  void WriteNote() { note_ = kinds().Exchange(Now(), note_).value_or(note_); }
  // These pages reach the workers without passing the door, as they do before a port overflows.
  void Bypass(std::size_t pages);
  // The clients that insist have closed their connections, as when a replica is replaced.
  void EndListeners();
  void Come(const Path& path, int count);
  // Returns what happened since the last call.
  Seen Run(double seconds);

 private:
  struct Box;
  struct Request {
    Path path;
    std::size_t visit = 0;
    double admitted = 0;
    Box* box = nullptr;
    double left = 0;     // seconds of work, once it has begun
    std::string kind{};  // as the door names it
  };
  using Place = std::tuple<int, double, std::uint64_t>;  // class, order, number
  struct Box {
    ServiceLimiter limiter;
    ServiceLimits limits;
    KindsTick tick;
    std::map<Place, Request> queue;
    std::map<std::string, double> bodies, asked_at;
    double replicas = 1, places = 0, inside = 0, streams = 0;
    std::size_t recent = 0;
    std::uint64_t chosen_at = 0;

    double Load() const { return (inside + static_cast<double>(queue.size())) / replicas; }
  };

  double Draw(double mean);
  double TimeOf(const Path& path);
  Path ChoosePage();
  void At(double at, std::function<void()> event) { events_.emplace(at, std::move(event)); }
  void AskForPage(const Path& path, bool is_first_try);
  void Reload(std::size_t visit, double pause);
  void HandOver();
  Box& ChooseBox();
  void Ask(Request request, bool is_begun = false);
  void Refuse(const Request& request);
  void Serve();
  void Begin(Request request);
  void UseProcessor(double seconds);
  void MeasureSecond();
  void Answer(const Request& request);
  void Look(Box& box);

  Prng random_;
  Seen seen_;
  std::multimap<double, std::function<void()>> events_;
  std::deque<Box> boxes_;
  std::string note_;
  std::deque<Request> backlog_;
  std::deque<Visit> visits_;
  std::map<std::size_t, Request> listening_;  // the requests inside whose clients insist, by visit
  std::map<std::uint64_t, std::vector<double>> handed_at_;
  double stalled_until_ = 0, rests_until_ = 0, cpu_seconds_ = 0, cores_ = 0;
  double database_seconds_ = 0;
  ComputingWatch database_;
  bool database_computes_ = false;
  double period_ends_ = 0, quota_used_ = 0;
  DoorClients counted_, door_;
  int busy_ = 0;
  std::uint64_t numbered_ = 0, choices_ = 0;
};

}  // namespace hs::sim

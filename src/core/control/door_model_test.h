// A model of a service behind its doors with all laws of overload control, for their tests. It steps from event to event.
// All replicas share the workers, as if those were their database's.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "core/control/service_limiter.h"

namespace hs {

// HS_SEEDS=50 tries more.
inline std::uint64_t ModelSeeds() {
  const char* asked = std::getenv("HS_SEEDS");
  return asked == nullptr ? 1 : std::strtoull(asked, nullptr, 10);
}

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
  };
  struct Seen {
    double visits = 0;  // that came
    double whole = 0;   // visits that got all answers in time
    std::map<std::string, double> refused, answered;
    std::vector<double> times;  // of visits
    double inside_max = 0;      // requests that need a worker
    double Refused() const {
      double sum = 0;
      for (const auto& [kind, count] : refused) sum += count;
      return sum;
    }
    double Quantile(double part) {
      std::ranges::sort(times);
      return times.empty() ? 0
                           : times[static_cast<std::size_t>(part * static_cast<double>(times.size() - 1))];
    }
  };

  int workers = 4;
  Path page{"1", 0.2};
  Path asset{"2", 0.001, false};
  int assets = 0;
  bool has_one_connection = false;  // A visitor asks for one asset after the other.
  bool computes = false;            // The workers are processors, which all requests inside take in turns.
  bool computes_elsewhere = false;  // They are those of a database, so the door does not see their use.
  double quota = 1;          // of each processor's time. The kernel pauses them for the rest of each 100 ms.
  double page_computes = 0;  // the seconds of one processor that each page uses, if workers are none
  double background_cores = 0;
  double spare_cores = 0;  // that the app may use, but has no threads for
  bool is_unfair = false;  // A free worker takes any waiting request, and often the newest.
  Path other_page{};       // takes the place of this share of the pages
  double other_share = 0;
  double spread = 0;                       // Times that are not exponential vary by up to this share.
  double slowed = 1;                       // Work that begins now takes this many times as long.
  double timed_page = 0, timed_usual = 0;  // what a published port says
  double passed_visitors = 0;              // a second, before that port overflowed
  std::uint64_t ports = 1;                 // the boxes at which it overflows
  bool each_page_is_new = false;
  std::uint64_t paths = 1;  // among which visitors choose their page
  double unequal = 0;       // The times of those pages differ by up to this share.
  double door_share = 1;    // of the visitors, who come through the door of a replica's box
  double visitors = 0;      // a second
  double patience = 5;
  double now = 1;

  explicit ModelledSite(std::uint64_t seed = 1) : random_(seed) {
    AddReplica(0);
    MeasureSecond();
  }
  // These are of the first box.
  RequestKinds& kinds() { return boxes_.front().limiter.kinds(); }
  const KindsShare& share() const { return boxes_.front().limits.share; }
  // `box` is at most the number of boxes so far. A new box reads the note that the first one has written.
  void AddReplica(std::size_t box) {
    if (box < boxes_.size()) {
      ++boxes_[box].replicas;
      boxes_[box].places += kLimitOfAdded;
      return;
    }
    if (box > 0) WriteNote();
    boxes_.emplace_back().limiter.kinds().Exchange(Now(), note_);
    Look(boxes_.back());
  }
  double Capacity() const {
    return workers / (page.seconds + (asset.needs_worker ? assets * asset.seconds : 0));
  }
  Time Now() const { return Time{std::chrono::duration_cast<Duration>(std::chrono::duration<double>(now))}; }
  // No worker begins a request in this time.
  void Stall(double seconds) {
    stalled_until_ = now + seconds;
    At(stalled_until_, [] {});
  }
  // The agent of an idle box does not look in this time.
  void Rest(double seconds) { rests_until_ = now + seconds; }
  // The door repeats the waiting requests at a new process.
  void Restart() {
    for (Request& request : backlog_) request.admitted = now;
  }
  // The new agents know only the note.
  void RestartAgents() {
    for (Box& box : boxes_) {
      box.limiter = {};
      box.limiter.kinds().Exchange(Now(), note_);
    }
  }
  void WriteNote() { note_ = kinds().Exchange(Now(), note_).value_or(note_); }
  // These pages reach the workers without passing the door, as they do before a port overflows.
  void Bypass(std::size_t pages) {
    backlog_.insert(backlog_.end(), pages, {page});
    Serve();
  }
  void Come(const Path& path, int count) {
    for (int i = 0; i < count; ++i) Ask({path, NewVisit(1, false)});
    Serve();
  }
  Seen Run(double seconds) {
    const double end = now + seconds;
    for (double next = now + Draw(1 / visitors); std::min(next, events_.begin()->first) < end; Serve()) {
      if (next < events_.begin()->first) {
        now = std::exchange(next, next + Draw(1 / visitors));
        Path path = other_share > 0 && random_.Unit() < other_share ? other_page : page;
        if (each_page_is_new) path.kind = std::to_string(10 + visits_.size());
        if (paths > 1) ChoosePage(path);
        ++seen_.visits;
        if (passed_visitors > 0) HandOver();
        Ask({path, NewVisit(1 + assets, true)});
        continue;
      }
      const auto event = events_.extract(events_.begin());
      now = event.key();
      event.mapped()();
    }
    now = end;
    return std::exchange(seen_, {});
  }

 private:
  struct Visit {
    double began = 0;
    int missing = 0;
    bool awaits_page = false;
  };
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

  double Draw(double mean) { return -mean * std::log(1 - random_.Unit() * 0.999999 - 1e-9); }
  double TimeOf(const Path& path) {
    if (path.random) return Draw(path.seconds);
    return path.seconds * (spread > 0 ? 1 + spread * (2 * random_.Unit() - 1) : 1);
  }
  void ChoosePage(Path& path) {
    const std::uint64_t number = random_.Below(paths);
    path.kind = std::to_string(10 + number);
    path.seconds *= 1 + unequal * (static_cast<double>(number % 5) / 2 - 1);
  }
  void At(double at, std::function<void()> event) { events_.emplace(at, std::move(event)); }
  std::size_t NewVisit(int requests, bool with_page) {
    visits_.push_back({now, requests, with_page});
    return visits_.size() - 1;
  }

  // As runtime/door/overflow.cc measures.
  void HandOver() {
    std::vector<double>& handed_at = handed_at_[ports > 1 ? random_.Below(ports) : 0];
    std::erase_if(handed_at, [this](double at) { return at < now - 1; });
    handed_at.push_back(now);
    const double eighths = std::floor(8 * passed_visitors / static_cast<double>(ports * handed_at.size()));
    for (Box& box : boxes_) box.tick.calm_share = std::min(1.5, eighths / 8);
  }

  // Boxes with equally few open requests take turns, as HAProxy's servers do.
  Box& ChooseBox() {
    Box& box = *std::ranges::min_element(boxes_, {},
                                         [](const Box& one) { return std::pair(one.Load(), one.chosen_at); });
    box.chosen_at = ++choices_;
    return box;
  }

  // As runtime/door/admission.cc decides.
  void Ask(Request request, bool is_begun = false) {
    Box& box = *(request.box = &ChooseBox());
    ++counted_.arrivals;
    request.kind = request.path.kind;
    if (box.asked_at.size() >= kOpenKindsMax && !box.asked_at.contains(request.kind))
      request.kind = request.kind.ends_with(kAssetMark) ? kFurtherAssets : kFurtherKinds;
    box.asked_at[request.kind] = now;
    const auto& [of_replicas, room, share] = box.limits;
    const auto known = share.orders.find(request.kind);
    KindOrder order = known == share.orders.end() ? KindOrder{} : known->second;
    order.ahead = order.ahead || (request.kind.ends_with(kAssetMark) && (is_begun || !order.is_work));
    KindTick& tick = box.tick.kinds[request.kind];
    const bool is_short = room < kRoomAtFirst;
    const std::size_t queued = box.queue.size();
    const std::size_t before = is_short && queued >= room ? std::min(box.recent, queued) : queued;
    if ((order.open_max > 0 && tick.open + tick.streams >= order.open_max) ||
        before >= (!order.ahead ? room
                   : is_begun   ? 16 * room + 200
                                : 8 * room + 50))
      return void(++seen_.refused[request.path.kind]);
    box.recent = is_short ? before + 1 : 0;
    ++tick.open;
    const Place place{order.ahead ? 0 : is_short ? 1 : 2, is_short ? -now : now, ++numbered_};
    box.queue.emplace(place, std::move(request));
    At(now + ToSeconds(kQueueDeadline), [this, &box, place] {
      if (const auto waited = box.queue.extract(place)) {
        ++seen_.refused[waited.mapped().path.kind];
        --box.tick.kinds[waited.mapped().kind].open;
      }
    });
  }

  void Serve() {
    for (Box& box : boxes_) {
      while (!box.queue.empty() && box.inside < box.places) {
        Request request = std::move(box.queue.extract(box.queue.begin()).mapped());
        request.admitted = now;
        ++box.inside;
        if (request.path.needs_worker) backlog_.push_back(request);
        if (!request.path.needs_worker) Begin(request);
        if (request.path.headers_first) ++box.bodies[request.kind];
      }
    }
    seen_.inside_max = std::max(seen_.inside_max, static_cast<double>(backlog_.size()) + busy_);
    for (; !backlog_.empty() && busy_ < workers && now >= stalled_until_; backlog_.pop_front()) {
      ++busy_;
      if (is_unfair)
        std::swap(backlog_.front(),
                  random_.Below(2) == 0 ? backlog_.back() : backlog_[random_.Below(backlog_.size())]);
      Begin(backlog_.front());
    }
  }

  void Begin(Request request) {
    if (request.left == 0) request.left = slowed * TimeOf(request.path);
    const bool takes_turns = computes && request.path.needs_worker;
    const double turn = takes_turns ? std::min(request.left, 0.01) : request.left;
    if (takes_turns && !computes_elsewhere) UseProcessor(turn);
    request.left -= turn;
    At(now + turn, [this, request] {
      busy_ -= request.path.needs_worker;
      if (request.left > 0) return backlog_.push_back(request);
      if (request.box != nullptr) Answer(request);
    });
  }

  void UseProcessor(double seconds) {
    cpu_seconds_ += seconds;
    if (quota == 1) return;
    for (; period_ends_ <= now; period_ends_ += 0.1)
      quota_used_ = std::max(0.0, quota_used_ - 0.1 * workers * quota);
    quota_used_ += seconds;
    if (quota_used_ >= 0.1 * workers * quota) Stall(period_ends_ - now);
  }

  void MeasureSecond() {
    At(now + 1, [this] { MeasureSecond(); });
    cores_ = std::exchange(cpu_seconds_, 0);
    door_ = {door_share * std::exchange(counted_.arrivals, 0),
             door_share * std::exchange(counted_.departures, 0) / 2};  // The door misses many.
  }

  void Answer(const Request& request) {
    const Path& path = request.path;
    Box& box = *request.box;
    if (box.recent > 0 && !box.queue.empty()) --box.recent;
    KindTick& tick = box.tick.kinds[request.kind];
    --tick.open;
    path.stream ? ++tick.streams : --box.inside;
    const double took = path.headers_first ? 0 : now - request.admitted;
    if (path.headers_first) --box.bodies[request.kind];
    if (path.needs_worker) cpu_seconds_ += page_computes;
    if (path.fails) return tick.failed.Add({.count = 1, .took = took});
    ++(took < kPromptSeconds ? tick.prompt : tick.late);
    (took < kPromptSeconds ? tick.seconds : tick.late_seconds) += took;
    ++seen_.answered[path.kind];
    if (path.repeats) return Come(path, 1);
    Visit& visit = visits_[request.visit];
    if (now - visit.began > patience) return void(++counted_.departures);
    if (--visit.missing == 0) {
      ++seen_.whole;
      seen_.times.push_back(now - visit.began);
    }
    if (visit.missing <= 0) return;
    if (has_one_connection) return Ask({asset, request.visit}, true);
    if (!std::exchange(visit.awaits_page, false)) return;
    for (int i = 0; i < assets; ++i) Ask({asset, request.visit}, true);
  }

  void Look(Box& box) {
    At(now + 0.1, [this, &box] { Look(box); });
    std::erase_if(box.asked_at,
                  [this](const auto& entry) { return now - entry.second > ToSeconds(kOpenKindsKept); });
    if (now < rests_until_) return;
    double streams = 0;
    for (auto& [kind, tick] : box.tick.kinds) {
      if (tick.open + tick.streams > 0) box.asked_at[kind] = now;
      streams += tick.streams;
      if (const auto open = box.bodies.find(kind); open != box.bodies.end())
        tick.seconds += 0.1 * open->second;
    }
    box.tick.cores = cores_ + background_cores;
    box.tick.cores_most = spare_cores + (computes && !computes_elsewhere ? workers * quota : quota);
    box.tick.door = door_;
    box.tick.boxes = std::min(kBoxesCounted, static_cast<double>(boxes_.size()));
    box.tick.timed = timed_usual;
    if (timed_page > 0 && box.tick.kinds.contains(page.kind)) box.tick.kinds[page.kind].timed = timed_page;
    box.tick.inside = box.inside - streams;
    box.tick.queued = static_cast<double>(box.queue.size());
    const ReplicaRequests each{.inside = box.tick.inside / box.replicas,
                               .streams = streams / box.replicas,
                               .new_streams = std::max(0.0, streams - box.streams) / box.replicas};
    box.streams = streams;
    box.limits = box.limiter.Step(Now(), box.tick, std::vector(static_cast<std::size_t>(box.replicas), each));
    box.places = box.tick.calm_share = 0;
    for (const ReplicaPlaces& replica : box.limits.replicas) box.places += replica.places;
    std::erase_if(box.tick.kinds,
                  [](const auto& entry) { return entry.second.open + entry.second.streams == 0; });
    for (auto& [kind, tick] : box.tick.kinds) tick = {.open = tick.open, .streams = tick.streams};
  }

  Prng random_;
  Seen seen_;
  std::multimap<double, std::function<void()>> events_;
  std::deque<Box> boxes_;
  std::string note_;
  std::deque<Request> backlog_;
  std::deque<Visit> visits_;
  std::map<std::uint64_t, std::vector<double>> handed_at_;
  double stalled_until_ = 0, rests_until_ = 0, cpu_seconds_ = 0, cores_ = 0;
  double period_ends_ = 0, quota_used_ = 0;
  DoorClients counted_, door_;
  int busy_ = 0;
  std::uint64_t numbered_ = 0, choices_ = 0;
};

// Plays a storm of 40 s on pages with assets, of which three ports first let `passed` and up to 12 more through.
// Returns the share of the capacity that is served from its 5th second on.
inline double ServedBehindPorts(ModelledSite& site, std::uint64_t seed, std::size_t passed, double factor) {
  site.assets = 5;
  site.asset.kind += kAssetMark;
  site.has_one_connection = true;
  site.spread = seed % 2 == 0 ? 0.3 : 0.02;
  site.ports = 3;
  site.door_share = 1.0 / 3;
  site.Run(12);
  site.Bypass(seed % 4);
  site.Run(0.1 * static_cast<double>(seed % 7) * site.page.seconds);
  site.Bypass(passed + seed % 10);
  site.timed_usual = site.page.seconds;
  site.timed_page = site.each_page_is_new ? 0 : site.page.seconds;
  site.passed_visitors = 0.1 * site.Capacity();
  site.visitors = factor * site.Capacity();
  site.Run(5);
  return site.Run(35).whole / (35 * site.Capacity());
}

}  // namespace hs

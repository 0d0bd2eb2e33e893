// A model of one replica behind a door with all laws of overload control, for their tests. It steps from event to event.
#pragma once

#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "core/control/limit.h"
#include "core/control/queue_room.h"
#include "core/control/request_kinds.h"

namespace hs {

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
  bool each_page_is_new = false;
  double visitors = 0;  // a second
  double patience = 5;
  double now = 1;
  RequestKinds kinds;
  ConcurrencyLimit limit;
  KindsShare share;

  explicit ModelledSite(std::uint64_t seed = 1) : random_(seed) { Look(); }
  double Capacity() const {
    return workers / (page.seconds + (asset.needs_worker ? assets * asset.seconds : 0));
  }
  Time Now() const { return Time{std::chrono::duration_cast<Duration>(std::chrono::duration<double>(now))}; }
  // No worker begins a request in this time.
  void Stall(double seconds) {
    stalled_until_ = now + seconds;
    At(stalled_until_, [] {});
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
        Path path = page;
        if (each_page_is_new) path.kind = std::to_string(10 + visits_.size());
        ++seen_.visits;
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
  struct Request {
    Path path;
    std::size_t visit = 0;
    double admitted = 0;
  };
  using Place = std::tuple<bool, double, std::uint64_t>;  // not ahead, order, number

  double Draw(double mean) { return -mean * std::log(1 - random_.Unit() * 0.999999 - 1e-9); }
  void At(double at, std::function<void()> event) { events_.emplace(at, std::move(event)); }
  std::size_t NewVisit(int requests, bool with_page) {
    visits_.push_back({now, requests, with_page});
    return visits_.size() - 1;
  }

  // As runtime/door/admission.cc decides.
  void Ask(Request request) {
    const auto known = share.orders.find(request.path.kind);
    KindOrder order = known == share.orders.end() ? KindOrder{} : known->second;
    order.ahead = order.ahead || request.path.kind.ends_with(kAssetMark);
    KindTick& tick = tick_.kinds[request.path.kind];
    const bool is_short = room_.room() < kRoomAtFirst;
    const std::size_t before =
        is_short && queue_.size() >= room_.room() ? std::min(recent_, queue_.size()) : queue_.size();
    if ((order.open_max > 0 && tick.open + tick.streams >= order.open_max) ||
        before >= (order.ahead ? 8 * room_.room() + 200 : room_.room()))
      return void(++seen_.refused[request.path.kind]);
    recent_ = is_short ? before + 1 : 0;
    ++tick.open;
    const Place place{!order.ahead, is_short ? -now : now, ++numbered_};
    queue_.emplace(place, std::move(request));
    At(now + ToSeconds(kQueueDeadline), [this, place] {
      if (const auto waited = queue_.extract(place)) {
        ++seen_.refused[waited.mapped().path.kind];
        --tick_.kinds[waited.mapped().path.kind].open;
      }
    });
  }

  void Serve() {
    while (!queue_.empty() && inside_ < connections_max_) {
      Request request = std::move(queue_.extract(queue_.begin()).mapped());
      request.admitted = now;
      ++inside_;
      if (request.path.needs_worker) backlog_.push_back(request);
      if (!request.path.needs_worker) Begin(request);
      if (request.path.headers_first) ++bodies_[request.path.kind];
    }
    seen_.inside_max = std::max(seen_.inside_max, static_cast<double>(backlog_.size()) + busy_);
    for (; !backlog_.empty() && busy_ < workers && now >= stalled_until_; backlog_.pop_front()) {
      ++busy_;
      Begin(backlog_.front());
    }
  }

  void Begin(const Request& request) {
    At(now + (request.path.random ? Draw(request.path.seconds) : request.path.seconds),
       [this, request] { Answer(request); });
  }

  void Answer(const Request& request) {
    const Path& path = request.path;
    busy_ -= path.needs_worker;
    if (recent_ > 0 && !queue_.empty()) --recent_;
    KindTick& tick = tick_.kinds[path.kind];
    --tick.open;
    path.stream ? ++tick.streams : --inside_;
    const double took = path.headers_first ? 0 : now - request.admitted;
    if (path.headers_first) --bodies_[path.kind];
    ++(took < kPromptSeconds ? tick.prompt : tick.late);
    if (took < kPromptSeconds) tick.seconds += took;
    ++seen_.answered[path.kind];
    if (path.repeats) return Come(path, 1);
    Visit& visit = visits_[request.visit];
    if (now - visit.began > patience) return;
    if (--visit.missing == 0) {
      ++seen_.whole;
      seen_.times.push_back(now - visit.began);
    }
    if (!std::exchange(visit.awaits_page, false)) return;
    for (int i = 0; i < assets; ++i) Ask({asset, request.visit});
  }

  // As runtime/door/limiter.cc does.
  void Look() {
    At(now + 0.1, [this] { Look(); });
    const Time at = Now();
    double streams = 0;
    for (auto& [kind, tick] : tick_.kinds) {
      streams += tick.streams;
      if (const auto open = bodies_.find(kind); open != bodies_.end()) tick.seconds += 0.1 * open->second;
    }
    tick_.inside = inside_ - streams;
    tick_.queued = static_cast<double>(queue_.size());
    share = kinds.Step(at, tick_);
    const LimitTick work = WorkOf(tick_, share, kinds.usual());
    connections_max_ = limit.Step(at, work) + std::ceil(share.places) + streams +
                       2 * std::max(0.0, streams - std::exchange(streams_, streams));
    room_.Step(at, BacklogOf(work, share, limit.open()));
    std::erase_if(tick_.kinds,
                  [](const auto& entry) { return entry.second.open + entry.second.streams == 0; });
    for (auto& [kind, tick] : tick_.kinds) tick = {.open = tick.open, .streams = tick.streams};
  }

  Prng random_;
  QueueRoom room_;
  KindsTick tick_;
  Seen seen_;
  std::multimap<double, std::function<void()>> events_;
  std::map<Place, Request> queue_;
  std::deque<Request> backlog_;
  std::deque<Visit> visits_;
  std::map<std::string, double> bodies_;
  double connections_max_ = kLimitAtFirst, inside_ = 0, streams_ = 0, stalled_until_ = 0;
  int busy_ = 0;
  std::size_t recent_ = 0;
  std::uint64_t numbered_ = 0;
};

}  // namespace hs

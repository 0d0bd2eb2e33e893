#include "sim/storms/modelled_site.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace hs::sim {

double ModelledSite::Seen::Refused() const {
  double sum = 0;
  for (const auto& [kind, count] : refused) sum += count;
  return sum;
}

double ModelledSite::Seen::Quantile(double part) {
  std::ranges::sort(times);
  return times.empty() ? 0 : times[static_cast<std::size_t>(part * static_cast<double>(times.size() - 1))];
}

ModelledSite::ModelledSite(std::uint64_t seed) : random_(seed) {
  AddReplica(0);
  MeasureSecond();
}

double ModelledSite::Capacity() const {
  return workers / (page.seconds + (asset.needs_worker ? assets * asset.seconds : 0));
}

Time ModelledSite::Now() const {
  return Time{std::chrono::duration_cast<Duration>(std::chrono::duration<double>(now))};
}

void ModelledSite::AddReplica(std::size_t box) {
  if (box < boxes_.size()) {
    ++boxes_[box].replicas;
    boxes_[box].places += kLimitOfAdded;
    return;
  }
  if (box > 0) WriteNote();
  boxes_.emplace_back().limiter.kinds().Exchange(Now(), note_);
  Look(boxes_.back());
}

void ModelledSite::Stall(double seconds) {
  stalled_until_ = now + seconds;
  At(stalled_until_, [] {});
}

void ModelledSite::Restart() {
  for (Request& request : backlog_) request.admitted = now;
}

void ModelledSite::RestartAgents() {
  for (Box& box : boxes_) {
    box.limiter = {};
    box.limiter.kinds().Exchange(Now(), note_);
  }
}

void ModelledSite::Bypass(std::size_t pages) {
  backlog_.insert(backlog_.end(), pages, {page});
  Serve();
}

void ModelledSite::EndListeners() {
  for (Box& box : boxes_) {
    for (auto& [kind, tick] : box.tick.kinds) box.inside -= std::exchange(tick.streams, 0);
  }
  for (const auto& [visit, request] : std::exchange(listening_, {})) {
    --request.box->inside;
    --request.box->tick.kinds[request.kind].open;
  }
}

void ModelledSite::Come(const Path& path, int count) {
  for (int i = 0; i < count; ++i) {
    visits_.push_back({.began = now, .missing = 1});
    Ask({path, visits_.size() - 1});
  }
  Serve();
}

ModelledSite::Seen ModelledSite::Run(double seconds) {
  const double end = now + seconds;
  for (double next = now + Draw(1 / visitors); std::min(next, events_.begin()->first) < end; Serve()) {
    if (next < events_.begin()->first) {
      now = next;
      next += Draw(1 / visitors);
      ++seen_.visits;
      AskForPage(ChoosePage(), /*is_first_try=*/true);
      continue;
    }
    const auto event = events_.extract(events_.begin());
    now = event.key();
    event.mapped()();
  }
  now = end;
  return std::exchange(seen_, {});
}

double ModelledSite::Draw(double mean) { return -mean * std::log(1 - random_.Unit() * 0.999999 - 1e-9); }

double ModelledSite::TimeOf(const Path& path) {
  if (path.random) return Draw(path.seconds);
  return path.seconds * (spread > 0 ? 1 + spread * (2 * random_.Unit() - 1) : 1);
}

ModelledSite::Path ModelledSite::ChoosePage() {
  if (other_share > 0 && random_.Unit() < other_share) return other_page;
  Path path = page;
  if (each_page_is_new) path.kind = std::to_string(10 + visits_.size());
  if (paths > 1) {
    const std::uint64_t number = random_.Below(paths);
    path.kind = std::to_string(10 + number);
    path.seconds *= 1 + unequal * (static_cast<double>(number % 5) / 2 - 1);
  }
  return path;
}

void ModelledSite::AskForPage(const Path& path, bool is_first_try) {
  if (passed_visitors > 0) HandOver();
  const std::size_t visit = visits_.size();
  visits_.push_back({.began = now,
                     .missing = 1 + assets,
                     .awaits_page = true,
                     .is_visitors = is_first_try,
                     .may_reload = reloads && is_first_try});
  Ask({path, visit});
  if (visits_[visit].may_reload) At(now + patience, [this, visit] { Reload(visit, 0); });
}

void ModelledSite::Reload(std::size_t visit, double pause) {
  if (visits_[visit].missing > 0 && std::exchange(visits_[visit].may_reload, false))
    At(now + pause, [this] { AskForPage(ChoosePage(), /*is_first_try=*/false); });
}

// As runtime/door/overflow.cc measures.
void ModelledSite::HandOver() {
  std::vector<double>& handed_at = handed_at_[ports > 1 ? random_.Below(ports) : 0];
  std::erase_if(handed_at, [this](double at) { return at < now - 1; });
  handed_at.push_back(now);
  const double eighths = std::floor(8 * passed_visitors / static_cast<double>(ports * handed_at.size()));
  for (Box& box : boxes_) box.tick.calm_share = std::min(1.5, eighths / 8);
}

// Boxes with equally few open requests take turns, as HAProxy's servers do.
ModelledSite::Box& ModelledSite::ChooseBox() {
  Box& box = *std::ranges::min_element(boxes_, {},
                                       [](const Box& one) { return std::pair(one.Load(), one.chosen_at); });
  box.chosen_at = ++choices_;
  return box;
}

void ModelledSite::Ask(Request request, bool is_begun) {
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
  const std::size_t before_most = !order.ahead ? room : is_begun ? 16 * room + 200 : 8 * room + 50;
  if ((order.open_max > 0 && tick.open + tick.streams >= order.open_max) || before >= before_most)
    return Refuse(request);
  box.recent = is_short ? before + 1 : 0;
  ++tick.open;
  const Place place{order.ahead ? 0 : is_short ? 1 : 2, is_short ? -now : now, ++numbered_};
  box.queue.emplace(place, std::move(request));
  At(now + ToSeconds(kQueueDeadline), [this, &box, place] {
    if (const auto waited = box.queue.extract(place)) {
      --box.tick.kinds[waited.mapped().kind].open;
      Refuse(waited.mapped());
    }
  });
}

void ModelledSite::Refuse(const Request& request) {
  ++seen_.refused[request.path.kind];
  if (request.path.insists) At(now + 1, [this, path = request.path] { Come(path, 1); });
  Reload(request.visit, 1);
}

void ModelledSite::Serve() {
  for (Box& box : boxes_) {
    while (!box.queue.empty() && (box.inside < box.places || !is_limited)) {
      Request request = std::move(box.queue.extract(box.queue.begin()).mapped());
      request.admitted = now;
      ++box.inside;
      if (request.path.headers_first) ++box.bodies[request.kind];
      if (request.path.needs_worker) {
        backlog_.push_back(std::move(request));
      } else {
        Begin(std::move(request));
      }
    }
  }
  seen_.inside_max = std::max(seen_.inside_max, static_cast<double>(backlog_.size()) + busy_);
  for (; !backlog_.empty() && busy_ < workers && now >= stalled_until_; backlog_.pop_front()) {
    ++busy_;
    if (is_unfair)
      std::swap(backlog_.front(),
                random_.Below(2) == 0 ? backlog_.back() : backlog_[random_.Below(backlog_.size())]);
    Begin(std::move(backlog_.front()));
  }
}

void ModelledSite::Begin(Request request) {
  if (request.left == 0) request.left = slowed * TimeOf(request.path);
  const bool takes_turns = computes && request.path.needs_worker;
  const double turn = takes_turns ? std::min(request.left, 0.01) : request.left;
  if (takes_turns && !computes_elsewhere) UseProcessor(turn);
  if (takes_turns && reports_database) database_seconds_ += turn;
  request.left -= turn;
  if (request.path.insists) listening_.emplace(request.visit, request);
  At(now + turn, [this, request = std::move(request)] {
    busy_ -= request.path.needs_worker;
    if (request.left > 0) return backlog_.push_back(request);
    if (request.path.insists && listening_.erase(request.visit) == 0) return;
    if (request.box != nullptr) Answer(request);
  });
}

void ModelledSite::UseProcessor(double seconds) {
  cpu_seconds_ += seconds;
  if (quota == 1) return;
  for (; period_ends_ <= now; period_ends_ += 0.1)
    quota_used_ = std::max(0.0, quota_used_ - 0.1 * workers * quota);
  quota_used_ += seconds;
  if (quota_used_ >= 0.1 * workers * quota) Stall(std::max(period_ends_, stalled_until_) - now);
}

void ModelledSite::MeasureSecond() {
  At(now + 1, [this] { MeasureSecond(); });
  cores_ = std::exchange(cpu_seconds_, 0);
  if (database_has_other_work && database_has_other_work(now)) database_seconds_ += 1;
  database_computes_ = database_.Step(Now(), std::exchange(database_seconds_, 0));
  door_ = {door_share * std::exchange(counted_.arrivals, 0),
           door_share * std::exchange(counted_.departures, 0) / 2};  // The door misses many.
}

void ModelledSite::Answer(const Request& request) {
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
  if (path.headers_first) ++tick.open_ended.count;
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

void ModelledSite::Look(Box& box) {
  At(now + 0.1, [this, &box] { Look(box); });
  std::erase_if(box.asked_at,
                [this](const auto& entry) { return now - entry.second > ToSeconds(kOpenKindsKept); });
  if (now < rests_until_ || !is_limited) return;
  double streams = 0;
  for (auto& [kind, tick] : box.tick.kinds) {
    if (tick.open + tick.streams > 0) box.asked_at[kind] = now;
    streams += tick.streams;
    if (const auto open = box.bodies.find(kind); open != box.bodies.end()) tick.unfinished = open->second;
    tick.open_ended.took = 0.1 * tick.unfinished;
    tick.seconds += tick.open_ended.took;
  }
  box.tick.cores = cores_ + background_cores;
  box.tick.cores_most = spare_cores + (computes && !computes_elsewhere ? workers * quota : quota);
  box.tick.callee_computes = database_computes_;
  box.tick.door = door_;
  box.tick.boxes = std::min(kBoxesCounted, static_cast<double>(boxes_.size()));
  box.tick.timed = timed_usual;
  if (timed_page > 0 && box.tick.kinds.contains(page.kind)) box.tick.kinds[page.kind].timed = timed_page;
  if (timed_other > 0 && box.tick.kinds.contains(other_page.kind))
    box.tick.kinds[other_page.kind].timed = timed_other;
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

}  // namespace hs::sim

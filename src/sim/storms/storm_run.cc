#include "sim/storms/storm_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "base/text.h"
#include "sim/storms/modelled_site.h"

namespace hs::sim {
namespace {

constexpr double kUpsetSeconds = 35, kStormSettles = 5;
constexpr double kAfterUpsetSeconds = 20, kLastSeconds = 5, kNormalSeconds = 3;
constexpr double kListenersKnownAfter = 70;
constexpr double kJoiningShare = 0.5;                    // of the capacity
constexpr std::uint64_t kListenerKinds = 2'000'000'000;  // from this number on, beyond those of pages
constexpr std::string_view kHangingKind = "7";

bool IsListenerKind(const std::string& kind) {
  std::uint64_t number = 0;
  return ReadInteger(kind, number) && number >= kListenerKinds;
}

class StormRun {
 public:
  StormRun(const StormSite& site, bool is_limited, bool traces)
      : site_(site), model_(site.seed), traces_(traces) {
    model_.is_limited = is_limited;
    BuildApp();
  }

  StormOutcome Play() {
    PlayCalm();
    began_ = model_.now;
    const ModelledSite::Path page = model_.page;
    if (site_.by_port) Overflow();
    model_.visitors = site_.visitors;
    if (IsOverload(site_.upset)) {
      PlayOverload();
    } else {
      PlayWithRoom();
    }
    const double ended = model_.now;
    model_.page = page;
    model_.other_share = 0;
    model_.visitors = site_.calm_visitors;
    Pass(kAfterUpsetSeconds - kLastSeconds);
    refused_ = 0;
    Pass(kLastSeconds);
    outcome_.refused_at_end = refused_;
    model_.visitors = 0;
    Pass(site_.patience);
    Judge(ended);
    return std::move(outcome_);
  }

 private:
  void BuildApp() {
    model_.workers = site_.workers;
    model_.computes = site_.limit != StormSite::Limit::kWorkers;
    model_.computes_elsewhere = model_.reports_database = site_.limit == StormSite::Limit::kDatabaseProcessor;
    model_.quota = site_.quota;
    model_.page = {.kind = "1",
                   .seconds = site_.page,
                   .random = site_.spread == 1,
                   .headers_first = site_.sends_headers_first};
    model_.spread = site_.spread == 1 ? 0 : site_.spread;
    model_.is_unfair = site_.is_unfair;
    // The model bills each request that needs a worker.
    model_.page_computes = site_.page_computes / (site_.assets_need_workers ? 1 + site_.assets : 1);
    model_.background_cores = site_.background_cores;
    model_.paths = site_.paths;
    model_.unequal = site_.unequal;
    model_.asset = {.kind = "2f", .seconds = 0.001, .needs_worker = site_.assets_need_workers};
    model_.assets = site_.assets;
    model_.has_one_connection = site_.has_one_connection;
    model_.patience = site_.patience;
    model_.reloads = site_.reloads;
    model_.door_share = 1.0 / 3;
    for (int box = 1; box < site_.boxes; ++box) model_.AddReplica(static_cast<std::size_t>(box));
  }

  // Returns the whole visits. `each_step` is called ten times a second.
  double Pass(double seconds, const std::function<void()>& each_step = {}) {
    double whole = 0;
    const double step = each_step ? 0.1 : 1;
    for (const double end = model_.now + seconds; model_.now < end - 1e-6;) {
      if (each_step) each_step();
      ModelledSite::Seen seen = model_.Run(std::min(step, end - model_.now));
      whole += seen.whole;
      refused_ += seen.Refused();
      for (const auto& [kind, count] : seen.refused) refused_listeners_ += IsListenerKind(kind) ? count : 0;
      if (traces_) Trace(seen);
    }
    return whole;
  }

  void Trace(ModelledSite::Seen& seen) {
    second_.visits += seen.visits;
    second_.whole += seen.whole;
    second_.refused[""] += seen.Refused();
    second_.inside_max = std::max(second_.inside_max, seen.inside_max);
    second_.times.append_range(seen.times);
    if (model_.now < traced_at_ + 0.95) return;
    traced_at_ = model_.now;
    outcome_.trace.push_back(
        fmt::format("{:6.1f} s: {:4.0f} came, {:4.0f} whole in {:.2f} s, {:4.0f} refused, {:4.0f} inside, "
                    "{:4.0f} exempt, usually {:.3f} s",
                    model_.now - began_, second_.visits, second_.whole, second_.Quantile(0.5),
                    second_.Refused(), second_.inside_max, model_.share().places, model_.kinds().usual()));
    second_ = {};
  }

  ModelledSite::Path ListenerPath(int number) const {
    const StormSite::Listeners& listeners = site_.listeners;
    return {.kind = std::to_string(kListenerKinds +
                                   static_cast<std::uint64_t>(listeners.has_own_paths ? number : 0)),
            .seconds = listeners.are_sockets ? 0.002 : listeners.seconds,
            .needs_worker = false,
            .random = listeners.end_early,
            .stream = listeners.are_sockets,
            .repeats = !listeners.are_sockets,
            .insists = true};
  }

  void ConnectListeners(double seconds, double within) {
    const double from = model_.now;
    int come = 0;
    Pass(seconds, [&] {
      for (; come < site_.listeners.count && within * come <= (model_.now - from) * site_.listeners.count;
           ++come)
        model_.Come(ListenerPath(come), 1);
    });
  }

  // The endpoint waits for a third party.
  void AskEndpoint(double seconds, double takes) {
    Prng random(site_.seed);
    Pass(seconds, [&] {
      if (random.Chance(0.1 / site_.pause)) model_.Come({std::string(kHangingKind), takes, false}, 1);
    });
  }

  void PlayCalm() {
    const bool has_listeners = site_.listeners.count > 0 && site_.upset != Upset::kNewPolls;
    began_ = model_.now + site_.calm + (has_listeners ? kListenersKnownAfter : 0);
    // The door sees nothing of a port's calm.
    model_.visitors = site_.by_port ? 0 : site_.calm_visitors;
    if (site_.upset == Upset::kHangingEndpoint) {
      AskEndpoint(site_.calm, /*takes=*/0.1);
    } else {
      Pass(site_.calm);
    }
    if (has_listeners) ConnectListeners(kListenersKnownAfter, 30);
    refused_listeners_ = 0;
  }

  // As runtime/door/overflow.cc lets pass, at each of three boxes.
  void Overflow() {
    const double explained = site_.calm_visitors * site_.page;
    const double each = (site_.page > 0.25 ? 3 : 6 + 0.25 / site_.page) + explained;
    model_.ports = 3;
    model_.timed_usual = site_.page;
    model_.timed_page = site_.paths == 1 ? site_.page : 0;
    model_.passed_visitors = site_.calm_visitors;
    if (IsOverload(site_.upset))
      model_.Bypass(static_cast<std::size_t>(each * static_cast<double>(1 + site_.seed % 3)));
  }

  // The usual visitors stay. A port times the new path by the first of those that it has let pass.
  void AskFor(std::string kind) {
    model_.other_page = model_.page;
    model_.other_page.kind = std::move(kind);
    model_.other_page.seconds = site_.upset_page;
    model_.page.seconds = site_.page;
    model_.other_share = site_.upset == Upset::kNewSlowPage ? 0.7 : 1 - site_.calm_visitors / site_.visitors;
    if (!site_.by_port) return;
    Pass(site_.upset_page);
    model_.timed_other = site_.upset_page;
  }

  void PlayOverload() {
    model_.page.seconds = site_.upset_page;
    if (site_.upset == Upset::kStormAfterPause) model_.Stall(site_.pause);
    if (site_.upset == Upset::kStormAfterRestart) {
      model_.WriteNote();
      model_.RestartAgents();
    }
    if (site_.upset == Upset::kStormOnNewPage) AskFor("3");
    if (site_.upset == Upset::kStormAsAssets) AskFor("3f");
    if (site_.upset == Upset::kStormAsPolls) AskFor(ListenerPath(0).kind);
    if (site_.upset == Upset::kCreepingStorm) {
      model_.visitors = site_.calm_visitors;
      Pass(30, [&] { model_.visitors += (site_.visitors - site_.calm_visitors) / 300; });
    }
    if (site_.upset == Upset::kLockInStorm) {
      Pass(static_cast<double>(site_.seed % 10 + 1));
      model_.Stall(site_.pause);
      Pass(site_.pause);
    }
    if (site_.upset == Upset::kQuickAnswersInStorm) {
      Pass(static_cast<double>(site_.seed % 10 + 1));
      const ModelledSite::Path page = std::exchange(
          model_.page, {.kind = "1", .seconds = 0.001, .needs_worker = false, .fails = site_.seed % 4 < 2});
      Pass(site_.pause);
      model_.page = page;
    }
    // Where a site has listeners, a part of the storm's visitors becomes one.
    const bool has_listeners = site_.listeners.count > 0 && site_.upset != Upset::kStormAsPolls;
    double joined = 0;
    const auto join = [&] {
      for (joined += has_listeners ? 0.1 * kJoiningShare * site_.Capacity(site_.upset_page) : 0; joined >= 1;
           --joined)
        model_.Come(ListenerPath(0), 1);
    };
    Pass(kStormSettles, join);
    const double counted = kUpsetSeconds - kStormSettles;
    const double share = model_.other_share > 0 ? model_.other_share : 1;
    const double capacity = site_.Capacity(share * site_.upset_page + (1 - share) * site_.page);
    outcome_.served = std::min(1.0, Pass(counted, join) / counted / capacity);
  }

  void PlayWithRoom() {
    switch (site_.upset) {
      case Upset::kLock:
        model_.Stall(site_.pause);
        Pass(site_.pause);
        return;
      case Upset::kBurst:
        Pass(site_.pause);
        return;
      case Upset::kHangingEndpoint:
        return AskEndpoint(2 * kUpsetSeconds, site_.upset_page);
      case Upset::kNewPolls:
        return ConnectListeners(kUpsetSeconds, site_.listeners.come_within);
      case Upset::kReconnects:
        model_.WriteNote();
        model_.EndListeners();
        if (site_.seed % 2 == 0) model_.RestartAgents();
        return ConnectListeners(kUpsetSeconds, 0);
      default:
        model_.page.seconds = site_.upset_page;
        if (site_.upset == Upset::kNewSlowPage) AskFor("3");
        Pass(kUpsetSeconds);
    }
  }

  void Judge(double ended) {
    double visits = 0, whole = 0;
    for (const ModelledSite::Visit& visit : model_.visits()) {
      if (!visit.is_visitors || visit.began < began_) continue;
      const double after = visit.began - ended;
      if (visit.missing > 0 && after > 0 && after <= outcome_.normal_after + kNormalSeconds)
        outcome_.normal_after = after;
      // Nobody can be served during a lock, so the visitors after it count.
      if ((after > 0) != (site_.upset == Upset::kLock)) continue;
      ++visits;
      whole += visit.missing == 0 ? 1 : 0;
    }
    if (site_.upset == Upset::kNewPolls || site_.upset == Upset::kReconnects) {
      visits += site_.listeners.count + refused_listeners_;
      whole += site_.listeners.count;
    }
    if (!IsOverload(site_.upset)) outcome_.served = visits > 0 ? whole / visits : 1;
  }

  const StormSite& site_;
  ModelledSite model_;
  const bool traces_;
  StormOutcome outcome_;
  double began_ = 0, traced_at_ = 0;
  double refused_ = 0, refused_listeners_ = 0;
  ModelledSite::Seen second_;
};

}  // namespace

StormOutcome RunStormSite(const StormSite& site, bool is_limited, bool traces) {
  return StormRun(site, is_limited, traces).Play();
}

}  // namespace hs::sim

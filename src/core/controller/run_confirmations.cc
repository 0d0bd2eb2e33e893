#include "core/controller/run_confirmations.h"

#include <algorithm>
#include <utility>

#include "core/model/pool_label.h"

namespace hs {
namespace {

// Other documents may change faster than a box is heard, so it may name an earlier digest.
constexpr std::size_t kDigestsKept = 64;

}  // namespace

std::set<std::string> RunConfirmations::Lacking(const Sight& sight, const SteadyView::Presence& presence) {
  std::map<std::string, Run> before = std::exchange(runs_, {});
  std::set<std::string> lacking;
  if (!presence.Majority()) return lacking;  // nothing starts, and what was confirmed is outdated
  // A controller hears its own region only.
  const std::size_t boxes =
      sight.map.Several()
          ? static_cast<std::size_t>(std::ranges::count_if(
                sight.Here(), [](const auto& entry) { return IsPresent(entry.second.state); }))
          : presence.counted;
  for (const DesiredService& service : sight.wanted.services()) {
    if (!service.spec.cron || service.spec.singleton != Singleton::kPause || service.done) continue;
    Run& run = runs_[service.spec.name] = std::move(before[service.spec.name]);
    if (run.id != service.spec.run) run = {.id = service.spec.run, .digests = {}, .confirmed = {}};
    if (run.digests.empty() || run.digests.back() != sight.documents_digest)
      run.digests.push_back(sight.documents_digest);
    if (run.digests.size() > kDigestsKept) run.digests.pop_front();
    run.confirmed.insert(sight.self);
    for (const auto& entry : sight.Here()) {
      const auto holds = [&](std::uint64_t digest) { return sight.agreement.Holds(entry.first, digest); };
      if (IsPresent(entry.second.state) && std::ranges::any_of(run.digests, holds))
        run.confirmed.insert(entry.first);
    }
    // `presence` does not count these boxes.
    for (const auto& [id, member] : sight.Here()) {
      if (!sight.map.Several() && KeepsNoData(*member.meta)) run.confirmed.erase(id);
    }
    if (2 * run.confirmed.size() <= boxes) lacking.insert(service.spec.name);
  }
  return lacking;
}

}  // namespace hs

#include "sim/storms/storm_rules.h"

#include <fmt/format.h>

namespace hs::sim {
namespace {

constexpr double kTargetByRoute = 0.85, kTargetByPort = 0.7, kTargetNormalAfter = 3;
constexpr double kChanceOfShare = 0.01;  // The two runs have other arrivals.
constexpr double kUsualPageMost = 0.4, kUsualPatienceLeast = 5, kUsualLockMost = 15;
constexpr double kStormServedLeast = 0.4, kNormalAfterMost = 12, kRoomLostMost = 0.1;

}  // namespace

bool MissesTarget(const StormSite& site, const StormOutcome& with, const StormOutcome& without) {
  if (site.upset == Upset::kLock) return with.normal_after > kTargetNormalAfter;
  if (!IsOverload(site.upset)) return with.served < without.served - kChanceOfShare;
  return with.served < (site.by_port ? kTargetByPort : kTargetByRoute) ||
         with.normal_after > kTargetNormalAfter;
}

bool IsUsualStormSite(const StormSite& site) {
  const bool is_plain = site.upset == Upset::kStorm || site.upset == Upset::kCreepingStorm ||
                        site.upset == Upset::kStormAfterPause || site.upset == Upset::kSteady ||
                        site.upset == Upset::kJump ||
                        (site.upset == Upset::kLock && site.pause <= kUsualLockMost);
  return is_plain && site.boxes == 1 && site.page / site.quota <= kUsualPageMost &&
         site.patience >= kUsualPatienceLeast && site.listeners.count == 0;
}

std::string BrokenRule(const StormSite& site, const StormOutcome& with, const StormOutcome& without) {
  if (!IsUsualStormSite(site)) return {};
  if (IsOverload(site.upset) && with.served < kStormServedLeast)
    return fmt::format("a storm was served at {:.0f} % of the capacity", 100 * with.served);
  if (with.normal_after > kNormalAfterMost || with.refused_at_end > 0)
    return fmt::format("visitors were still refused or late {:.0f} s after the upset", with.normal_after);
  if (!IsOverload(site.upset) && site.upset != Upset::kLock && with.served < without.served - kRoomLostMost)
    return fmt::format("an app with room served {:.0f} % of its visitors, and {:.0f} % without limits",
                       100 * with.served, 100 * without.served);
  return {};
}

}  // namespace hs::sim

#include "core/placement/version_evidence.h"

#include <algorithm>
#include <array>
#include <cmath>

namespace hs {
namespace {

// The alternatives: the new version fails so many times as often. Less than twice as often gathers no evidence for any of them.
constexpr std::array<double, 3> kErrorRatios = {4, 16, 64};
constexpr double kMissChance = 0.005;
constexpr double kUsualErrorsMin = 0.002;

// The logarithm of the factor by which each error of the slice, on either side, divides the likelihood ratio.
double CostOfError(const VersionSlice& slice, double ratio) {
  const double all = static_cast<double>(slice.fresh.all) + slice.old.all;
  const double share = all == 0 ? 1 : slice.fresh.all / all;
  return std::log(ratio * share + 1 - share);
}

}  // namespace

// Each first slice and each ratio gives a supermartingale, so Ville's inequality bounds it. They divide the doubt among them.
std::optional<VersionSlice> ProofOfWorse(std::span<const VersionSlice> slices, double doubt,
                                         double difference_min) {
  const double threshold = std::log(kVersionSlicesMax * kErrorRatios.size() / doubt);
  std::array<double, kErrorRatios.size()> evidence{};
  std::optional<VersionSlice> proof;
  VersionSlice sum;
  for (std::size_t back = 0; back < std::min(slices.size(), kVersionSlicesMax); ++back) {
    const VersionSlice& slice = slices[slices.size() - 1 - back];
    sum.fresh = {sum.fresh.bad + slice.fresh.bad, sum.fresh.all + slice.fresh.all};
    sum.old = {sum.old.bad + slice.old.bad, sum.old.all + slice.old.all};
    const double errors =
        static_cast<double>(slice.fresh.bad) + slice.old.bad + (back == 0 ? slice.old_after : 0);
    if (errors == 0) continue;
    for (std::size_t i = 0; i < kErrorRatios.size(); ++i) {
      const double cost = CostOfError(slice, kErrorRatios.at(i));
      evidence.at(i) += slice.fresh.bad * std::log(kErrorRatios.at(i)) - errors * cost;
      if (evidence.at(i) - slice.old_before * cost >= threshold &&
          sum.fresh.share() - sum.old.share() >= difference_min)
        proof = sum;
    }
  }
  return proof;
}

Leaning LeaningOf(Proportion fresh, double usual, double excess) {
  const double good = std::clamp(usual, kUsualErrorsMin, 0.5);
  const double bad = std::min(std::max(good + excess, 3 * good), 0.95);
  const double evidence =
      fresh.bad * std::log(bad / good) + (fresh.all - fresh.bad) * std::log((1 - bad) / (1 - good));
  if (evidence <= std::log(kMissChance)) return Leaning::kCleared;
  return evidence > 0 ? Leaning::kBad : Leaning::kGood;
}

double RequestsToClear(double excess) { return std::log(kMissChance) / std::log(1 - excess); }

}  // namespace hs

// What the tests of the modelled site share.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "sim/storms/modelled_site.h"

namespace hs::sim {

// HS_SEEDS=50 tries more.
inline std::uint64_t ModelSeeds() {
  const char* asked = std::getenv("HS_SEEDS");
  return asked == nullptr ? 1 : std::strtoull(asked, nullptr, 10);
}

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

}  // namespace hs::sim

// What the scenarios of RequestKinds share.
#pragma once

#include <gtest/gtest.h>

#include "sim/storms/modelled_site_test.h"

namespace hs::sim {

using SitePath = ModelledSite::Path;

inline const SitePath kPoll{.kind = "4", .seconds = 25, .needs_worker = false, .repeats = true};
inline const SitePath kChat{
    .kind = "5", .seconds = 10, .needs_worker = false, .random = true, .repeats = true};
inline const SitePath kUpload{.kind = "7u", .seconds = 60, .needs_worker = false};

inline void CalmDown(ModelledSite& site) {
  site.visitors = 2;
  site.Run(20);
}

inline void ExpectStormIsShed(ModelledSite& site, double inside_max = 35) {
  site.visitors = 5 * site.Capacity();
  site.Run(5);
  const ModelledSite::Seen seen = site.Run(20);
  EXPECT_GT(seen.whole, 0.9 * 20 * site.Capacity());
  EXPECT_LT(seen.inside_max, inside_max);
}

}  // namespace hs::sim

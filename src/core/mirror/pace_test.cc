#include "core/mirror/pace.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace hs::mirror {
namespace {

class PacedPath {
 public:
  // The share of the path that the catch-up gets in 5 minutes. Rates are in MiB a second.
  double Share(std::uint64_t carries, std::uint64_t service_writes) {
    const std::uint64_t before = traffic_.disk_read_bytes;
    for (int second = 0; second < 300; ++second) {
      const std::uint64_t left = (carries - service_writes) << 20;
      traffic_.disk_read_bytes += pace_.limit() == 0 ? left : std::min(left, pace_.limit());
      traffic_.written_bytes += service_writes << 20;
      now_ += 1s;
      pace_.Count(now_, traffic_);
    }
    return static_cast<double>(traffic_.disk_read_bytes - before) / static_cast<double>(300 * carries << 20);
  }

 private:
  Pace pace_;
  Traffic traffic_;
  Time now_{};
};

TEST(Pace, ACatchUpGetsHalfOfAnyPathWhileTheServiceWritesAndAllOtherwise) {
  PacedPath path;
  EXPECT_NEAR(path.Share(1000, 1), 0.55, 0.05);
  EXPECT_NEAR(path.Share(10, 1), 0.55, 0.05) << "the path has become slow";
  EXPECT_NEAR(path.Share(400, 150), 0.5, 0.05) << "it has become fast, and the service writes much";
  EXPECT_NEAR(path.Share(400, 0), 1, 0.02);
}

}  // namespace
}  // namespace hs::mirror

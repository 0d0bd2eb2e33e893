// What a node's knowledge says about a pool: which box acts, how the pool's boxes are, and how many are needed. Pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/pool/level_trend.h"
#include "core/pool/pool_driver.h"
#include "core/worker/sight.h"

namespace hs {

// The region leader. If that is a pool's box, which may lack the provider's tools, the first of the others. Zero: none can.
NodeId PoolActor(const Sight& sight);

struct PoolAtWork {
  const PoolSpec& spec;
  const PoolLedger& ledger;
};
// `all`: with `pool`. `trends`: by service that scales.
PoolDriver::Scene SceneOfPool(const Sight& sight, const PoolAtWork& pool, const std::vector<PoolAtWork>& all,
                              const std::map<std::string, LevelTrend>& trends);

}  // namespace hs

// x-outliers of a service. Internal to compose/.
#pragma once

#include "core/model/answers.h"
#include "wire/compose/reader.h"

namespace hs::compose {

// off, on, or { confidence: 99.9%, errors: 10%, slower: 10, warmup: 60s, replace: false }.
void ReadOutliers(Reader& reader, const Spot& spot, OutlierPolicy& policy);

}  // namespace hs::compose

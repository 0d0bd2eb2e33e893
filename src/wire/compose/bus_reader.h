// x-bus of a service. Internal to compose/.
#pragma once

#include "core/model/workload.h"
#include "wire/compose/reader.h"

namespace hs::compose {

// true, false or { events: true }.
void ReadBus(Reader& reader, const Spot& spot, ServiceSpec& spec);

}  // namespace hs::compose

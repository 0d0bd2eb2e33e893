#include "core/box/box_pools.h"

namespace hs {

struct BoxPools::State {};

BoxPools::BoxPools() = default;
BoxPools::~BoxPools() = default;
void BoxPools::Called(const Turn&, const PoolCalled&) {}
void BoxPools::Joined(const Turn&, const MachineJoined&) {}

}  // namespace hs

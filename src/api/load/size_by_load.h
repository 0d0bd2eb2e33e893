// Corrects the sizes of the cluster by the CPU that its boxes use.
//
// Packing counts services only. Jobs, doors and other programs on the boxes use CPU as well, and a busy box is not idle
// whatever was reserved on it. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/control/sizes.h"
#include "core/model/load.h"

namespace hs {

// A box is sized for this share of its CPU. Above it requests queue, and a box at 100 % hides how much more is wanted.
inline constexpr double kCpuShareSized = 0.8;

struct CpuUse {
  std::size_t measured = 0;       // boxes
  std::uint64_t millicores = 0;   // in use on them
  double share = 0;               // of their CPU, 0 to 1
  std::int64_t boxes_needed = 0;  // to carry it at kCpuShareSized, largest boxes first
};

CpuUse CpuUseOf(const std::vector<NamedBox>& boxes, const std::map<NodeId, NodeLoad>& loads);

// Raises `demand`, `maximum` and `short_by` to what `use` needs, and keeps the boxes for it out of `unplug`.
// A size of 0 (no number of boxes does) stays.
Sizes WithCpuUse(Sizes sizes, const std::vector<NamedBox>& boxes, const CpuUse& use);

// The sizes in one or two sentences. Calls no box idle while the load of one is not known.
std::string SizeSummary(const Sizes& sizes, std::size_t boxes, const CpuUse& use);

}  // namespace hs

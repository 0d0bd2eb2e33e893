#include "core/intent/box_labels.h"

#include <algorithm>
#include <utility>

#include "core/model/devices.h"
#include "core/model/host_paths.h"

namespace hs {
namespace {

constexpr std::size_t kGivenLabelSizeMax = 63;
constexpr std::size_t kPeoplesLabelsMax = 48;
constexpr std::size_t kPeoplesLabelBytesMax = 512;  // as for `up --label`
constexpr std::size_t kLabelFrameBytes = 6;

// Roles, architecture, access to the box's paths, and devices: nvidia.com/gpu.
bool IsAgentsLabel(std::string_view key) {
  return key.starts_with("homeostat.") || key == kHostPathsLabel || key == kDevicesLabel || key.contains('/');
}

}  // namespace

Labels LabelsOfNote(const Document* note) {
  return TypedNote<GivenLabels>::Read(note).value_or(GivenLabels{}).labels;
}

Result<void> CheckGivenLabel(std::string_view key, std::string_view value) {
  // `upgrade` logs in where the label ssh says.
  if (IsAgentsLabel(key) || key == "ssh") {
    return BadInput("the label '" + std::string(key) +
                    "' can only come from the box itself: change its settings and restart its agent");
  }
  const auto in_key = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  if (key.empty() || key.size() > kGivenLabelSizeMax || !std::ranges::all_of(key, in_key))
    return BadInput("'" + std::string(key) + "' is not a label's key: use 1 to 63 letters, digits and ._-");
  if (value.empty() || value.size() > kGivenLabelSizeMax ||
      !std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; }))
    return BadInput("the value of '" + std::string(key) + "' must have 1 to 63 printable ASCII characters");
  return {};
}

bool LabelsFit(const Labels& labels) {
  std::size_t count = 0, bytes = 0;
  for (const auto& [key, value] : labels) {
    if (IsAgentsLabel(key)) continue;
    ++count;
    bytes += key.size() + value.size() + kLabelFrameBytes;
  }
  return count <= kPeoplesLabelsMax && bytes <= kPeoplesLabelBytesMax;
}

Labels WithGivenLabels(Labels own, const Labels& given) {
  for (const auto& [key, value] : given) {
    if (!CheckGivenLabel(key, value)) continue;
    Labels more = own;
    more[key] = value;
    if (LabelsFit(more)) own = std::move(more);
  }
  return own;
}

}  // namespace hs

// Documents of YAML and JSON as trees in which each value remembers whether a reader took it.
//
// Each alias is a copy, so a value that is taken in one place stays untaken in another. The bounds are those of a whole
// cluster's manifests, which are far above those of a compose file.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/units/convert.h"

namespace hs::elsewhere {

struct TreeNode {
  enum class Kind : std::uint8_t { kNull, kScalar, kList, kMap };
  Kind kind = Kind::kNull;
  mutable bool taken = false;
  std::string key;   // in its mapping
  std::string text;  // of a scalar
  std::vector<TreeNode> children;
};

// Behind the key of a value that a later one with the same key replaces.
inline constexpr std::string_view kEarlierValue = " (its earlier value)";

struct Document {
  std::string place;  // FILE:LINE
  TreeNode root;
};

// All documents that are not empty: those between `---`, or values of JSON that follow each other.
// An error has the form FILE:LINE:COLUMN: what.
Result<std::vector<Document>> ReadDocuments(std::span<const UnitText> texts);

}  // namespace hs::elsewhere

#include "core/node/exclusions.h"

#include <utility>

#include "core/intent/keys.h"

namespace hs {

bool Exclusions::ReadDrained(const Documents& documents, const MemberTable& members,
                             std::vector<Decision>& news) {
  news = formats_.Look(documents, members);
  const auto before = std::exchange(drained_, formats_.below());
  for (const auto& [key, document] : DocumentsUnder(documents, "drain/")) {
    if (const auto* drain = std::get_if<DrainOrder>(&document.body)) drained_.insert(drain->node);
  }
  return drained_ != before;
}

// The document of a removed node is a tombstone.
bool Exclusions::ReadRemoved(const Documents& documents) {
  const auto before = std::exchange(removed_, {});
  for (const auto& [key, document] : DocumentsUnder(documents, "node/")) {
    if (document.IsTombstone()) removed_.insert(ParseKey(key)->node);
  }
  return removed_ != before;
}

}  // namespace hs

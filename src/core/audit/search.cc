#include "core/audit/search.h"

namespace hs {

void AuditSearch::Add(AuditEntry entry) {
  const AuditId id = entry.id;
  if (!Wants(id.at_ms) || id >= query_.before) return;
  const std::string& part = query_.grep;
  if (!entry.who.contains(part) && !entry.address.contains(part) && !entry.action.contains(part) &&
      !entry.subject.contains(part))
    return;
  if (entry.amends || !found_.contains(id)) found_[id] = std::move(entry);
  if (found_.size() > query_.rows) found_.erase(found_.begin());
}

bool AuditSearch::Wants(WallMs at_ms) const {
  return at_ms >= query_.since_ms && (found_.size() < query_.rows || at_ms >= found_.begin()->first.at_ms);
}

std::vector<AuditEntry> AuditSearch::Entries() const {
  std::vector<AuditEntry> entries;
  for (const auto& [id, entry] : found_) entries.push_back(entry);
  return entries;
}

}  // namespace hs

#include "core/observation/load_pace.h"

#include "base/hash.h"

namespace hs {

bool TellPace::IsTime(Time now, const LoadReport& report) {
  const bool idle = IsIdle(report);
  std::uint64_t documents = 0;
  for (const NodeLoad& node : report.nodes) documents = CombineHash(documents, node.documents);
  if (idle && idle_ && documents == documents_ && now - at_ < kLoadIdleInterval) return false;
  at_ = now;
  idle_ = idle;
  documents_ = documents;
  return true;
}

bool SumPace::IsTime(Time now, const LoadTable& table, bool own_moment, const std::vector<NodeId>* senders) {
  const Duration since = now - at_;
  const bool busy = table.AnyBusy(now, senders);
  const bool ends = table.EndsRound(now, senders);
  if (ends && busy_ && since < kLoadInterval / 4) return false;
  if (!ends && (!own_moment || (busy && !overdue_ && since < kLoadInterval * 3 / 2))) return false;
  at_ = now;
  busy_ = busy;
  overdue_ = busy && !ends;
  return true;
}

}  // namespace hs

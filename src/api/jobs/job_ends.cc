#include "api/jobs/job_ends.h"

#include <algorithm>

#include "api/find.h"
#include "core/intent/keys.h"
#include "core/jobs/job.h"

namespace hs {

std::optional<std::pair<std::string, DocumentBody>> DoneByJob(const NodeView& view, const Decision& ended) {
  const DesiredService* service = FindService(view, ended.subject);
  if (ended.kind != "job.done" || service == nullptr || service->done) return std::nullopt;
  const std::string& name = service->spec.name;
  if (!ended.reason.Is(ReasonCode::kJobEnded, JobOfService(name, service->hash))) return std::nullopt;
  const auto tells_itself = [&](const ReplicaRow& row) {
    return row.status->spec == service->hash && row.status->state != ReplicaState::kDone;
  };
  if (std::ranges::any_of(ReplicasOf(view), tells_itself)) return std::nullopt;
  return std::pair(DoneKey(name), DocumentBody(DoneDoc{name, service->hash, service->spec.run}));
}

}  // namespace hs

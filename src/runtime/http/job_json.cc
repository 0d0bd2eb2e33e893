#include "runtime/http/job_json.h"

#include "api/json.h"

namespace hs {

std::string JobStateWord(const ShownJob& job) {
  if (job.state.ended == 0) return "running";
  if (!job.state.progress.stopped.empty()) return "stopped";
  return job.state.progress.failed > 0 ? "failed" : "done";
}

std::string JobJson(const ShownJob& job, bool details) {
  const JobProgress& progress = job.state.progress;
  json::object out{{"job", SafeText(job.spec.id)},
                   {"state", SafeText(JobStateWord(job))},
                   {"service", SafeText(job.spec.service)},
                   {"command", SafeTexts(job.spec.command)},
                   {"over", SafeText(job.spec.glob)},
                   {"to", SafeText(job.spec.to)},
                   {"tasks", progress.tasks},
                   {"done", progress.done},
                   {"failed", progress.failed},
                   {"running", progress.running},
                   {"boxes", progress.boxes},
                   {"elsewhere", progress.elsewhere},
                   {"stopped", SafeText(progress.stopped)},
                   {"submitted_ms", job.spec.stamp / 1000},
                   {"retried_ms", job.state.retried / 1000},
                   {"ended_ms", job.state.ended / 1000}};
  if (progress.left >= 0s) out["left_ms"] = ToMs(progress.left);
  if (details) {
    out["under_way"] = SafeTexts(job.state.running);
    out["notes"] = SafeTexts(job.state.notes);
    out["failures"] = SafeTexts(job.state.failures);
  }
  return json::serialize(out);
}

}  // namespace hs

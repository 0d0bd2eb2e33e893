#include "api/backup/backup_test_results.h"

#include <algorithm>

#include "api/json.h"
#include "core/intent/keys.h"

namespace hs {

std::optional<TrialResult> LastTrial(const NodeView& view, const std::string& volume) {
  const auto found = std::ranges::find(view.documents, VolumeKey(TrialNoteOf(volume)), &Document::key);
  return TrialInNote(found == view.documents.end() ? nullptr : std::get_if<VolumeDoc>(&found->body));
}

std::vector<FailedTrial> FailedTrials(const NodeView& view) {
  std::vector<FailedTrial> failed;
  for (const DesiredService& service : view.services) {
    for (const CopyPlan& plan : service.spec.copies) {
      const auto last = plan.test_every == 0s ? std::nullopt : LastTrial(view, plan.volume);
      if (last && last->outcome == TrialOutcome::kFailed)
        failed.push_back({service.spec.name, plan.volume, *last});
    }
  }
  return failed;
}

std::string TrialJson(const std::string& volume, const TrialResult& result) {
  return json::serialize(json::object{{"volume", JsonText(volume)},
                                      {"result", ToString(result.outcome)},
                                      {"copy", JsonText(result.copy)},
                                      {"cause", SafeText(result.cause)},
                                      {"at_ms", result.at_ms},
                                      {"text", SafeText(DescribeTrial(volume, result))}});
}

}  // namespace hs

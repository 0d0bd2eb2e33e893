#include "core/data/multipart.h"

#include "core/data/object.h"

namespace hs {

std::string UploadMarkName(std::string_view upload) { return std::string(kUploadsPrefix).append(upload); }

std::string UploadOutcomeName(std::string_view upload) {
  return std::string(kUploadsPrefix).append("~").append(upload);
}

bool IsUploadId(std::string_view text) {
  return text.size() == 16 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool TakesParts(const UploadFacts& facts) {
  return facts.marked && !facts.is_object && facts.outcome == UploadOutcome::kNone;
}

UploadStep StepToComplete(const UploadFacts& facts) {
  if (facts.is_object) return UploadStep::kRepeat;
  if (!facts.marked || facts.outcome == UploadOutcome::kAbort) return UploadStep::kRefuse;
  return facts.outcome == UploadOutcome::kNone ? UploadStep::kClaim : UploadStep::kWriteObject;
}

UploadStep StepToAbort(const UploadFacts& facts) {
  if (facts.is_object) return UploadStep::kRefuse;
  if (facts.outcome == UploadOutcome::kAbort) return UploadStep::kDropParts;
  if (facts.outcome == UploadOutcome::kComplete) return UploadStep::kRemoveMark;
  return facts.marked ? UploadStep::kClaim : UploadStep::kRefuse;
}

}  // namespace hs

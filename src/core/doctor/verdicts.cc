#include "core/doctor/verdicts.h"

#include <algorithm>

namespace hs::doctor {

int ExitCodeOf(const Findings& findings) {
  const auto has = [&](Severity severity) {
    return std::ranges::find(findings, severity, &Finding::severity) != findings.end();
  };
  if (has(Severity::kWrong)) return 1;
  return has(Severity::kUnchecked) ? 2 : 0;
}

const char* ToString(Severity severity) {
  if (severity == Severity::kWrong) return "wrong";
  return severity == Severity::kUnchecked ? "unchecked" : "note";
}

}  // namespace hs::doctor

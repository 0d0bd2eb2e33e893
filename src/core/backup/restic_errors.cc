#include "core/backup/restic_errors.h"

#include <algorithm>

#include "base/text.h"

namespace hs {
namespace {

// Errors also name files and buckets, so a single word such as "quota" proves nothing.
constexpr std::string_view kNoSpaceWords[] = {"no space left", "quota exceeded",       "quotaexceeded",
                                              "exceeds quota", "insufficient storage", "cap exceeded",
                                              "storage full",  "minimum free drive"};
constexpr std::string_view kDamageWords[] = {"repository contains errors",     "packs from index missing",
                                             "index is not complete",          "pack size does not match",
                                             "ciphertext verification failed", "invalid data returned"};
constexpr std::string_view kRestoreErrorHead = "ignoring error for ";
constexpr std::string_view kRestoreErrorCount = "Fatal: There were ";
constexpr std::size_t kRestoredPathMax = 4096;

}  // namespace

bool ReportsNoSpace(std::string_view errors) {
  const std::string text = Lower(errors);
  return std::ranges::any_of(kNoSpaceWords, [&](std::string_view words) { return text.contains(words); });
}

bool ReportsDamage(std::string_view errors) {
  return std::ranges::any_of(kDamageWords, [&](std::string_view words) { return errors.contains(words); });
}

std::optional<std::vector<std::string>> CorruptSnapshotsIn(std::string_view errors) {
  constexpr std::string_view kBeforeId = " load snapshot ";
  std::vector<std::string> ids;
  for (const std::string_view line : Split(errors, '\n')) {
    if (!line.contains("could not load snapshot") && !line.contains("Ignoring \"")) continue;
    const bool is_corrupt = line.ends_with("ciphertext verification failed") ||
                            line.ends_with("invalid data returned") || line.ends_with("too short") ||
                            line.ends_with("too small");
    const std::size_t at = line.find(kBeforeId);
    if (!is_corrupt || at == std::string_view::npos) return std::nullopt;
    ids.emplace_back(line.substr(at + kBeforeId.size(), 8));
  }
  return ids;
}

bool HasFileVanished(SkippedFile file) {
  using Cause = SkippedFile::Cause;
  using State = SkippedFile::State;
  if (file.cause == Cause::kOther || file.state == State::kOlder) return false;
  return file.state != State::kUnknown || file.cause == Cause::kNotFound;
}

std::optional<RestoreErrors> RestoreErrorsIn(std::string_view errors) {
  const std::size_t summary = errors.rfind(kRestoreErrorCount);
  if (summary == std::string_view::npos) return std::nullopt;
  std::string_view rest = errors.substr(summary + kRestoreErrorCount.size());
  const auto count = ParseInteger<std::size_t>(TakeWord(rest));
  RestoreErrors found;
  for (std::size_t at = errors.find(kRestoreErrorHead), next = 0; at < summary; at = next) {
    at += kRestoreErrorHead.size();
    next = std::min(errors.find(kRestoreErrorHead, at), summary);
    const std::string_view report = errors.substr(at, std::min(next - at, kRestoredPathMax));
    std::vector<std::string>& readings = found.readings.emplace_back();
    // A path may contain line breaks. The line with the first separator is taken as its last one.
    const std::size_t line_end = report.find('\n', report.find(": "));
    for (std::size_t end = report.find(": "); end < line_end; end = report.find(": ", end + 1))
      readings.emplace_back(report.substr(0, end));
    if (readings.empty()) return std::nullopt;
  }
  if (found.readings.empty() || count != found.readings.size()) return std::nullopt;
  return found;
}

}  // namespace hs

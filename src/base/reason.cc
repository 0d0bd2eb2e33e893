#include "base/reason.h"

#include <algorithm>

namespace hs {
namespace {

// clang-format off
constexpr std::string_view kReasonNames[] = {
    "", "port-refuses", "device-missing", "program-missing", "stays-plain", "stays-mirrored",
    "shim-port-refuses", "volume-backup", "replica-failed", "replica-ended", "job-ended", "disk-fault",
    "disk-low", "certificate", "device-file", "volume-unprotected", "address-trouble", "address-shared",
    "address-command-fails", "drained-keeps", "door-down", "door-service", "service-waits", "box-awaited",
    "extra-line", "loses-requests", "removed-already", "mounts-unconfirmed", "request-unknown", "run-failed",
    "backup-gone", "too-many-nodes",
    "import-pending", "copies-in", "copies-out",
    "memory-kill", "memory-short",
    "disk-fills", "room-made",
    "version-compared",
    "next-kernel", "no-way-out",
    "no-progress",
    "listens-elsewhere",
    "record-ended", "failing-for", "slow-start", "stop-cancelled",
    "syslog-away", "path-fails",
    "run-timed-out", "writes-lost", "stopped-for",
    "scaling-futile", "door-sheds"};
// clang-format on
static_assert(std::size(kReasonNames) == static_cast<std::size_t>(ReasonCode::kDoorSheds) + 1);

}  // namespace

ReasonCode ReasonCodeOf(std::uint64_t number) {
  return number < std::size(kReasonNames) ? static_cast<ReasonCode>(number) : ReasonCode::kNone;
}

ReasonCode ReasonCodeNamed(std::string_view name) {
  return ReasonCodeOf(static_cast<std::uint64_t>(std::ranges::find(kReasonNames, name) - kReasonNames));
}

std::string_view ToString(ReasonCode code) {
  return kReasonNames[static_cast<std::size_t>(ReasonCodeOf(static_cast<std::uint64_t>(code)))];
}

std::vector<std::string> MessagesOf(const std::vector<Condition>& conditions) {
  std::vector<std::string> messages;
  for (const Condition& condition : conditions) messages.push_back(condition.message);
  return messages;
}

}  // namespace hs

#include "api/audit/request_entry.h"

#include <fmt/format.h>

#include "api/find.h"
#include "api/routes.h"
#include "api/url_parts.h"
#include "base/text.h"
#include "core/audit/actions.h"
#include "core/model/notes.h"

namespace hs {
namespace {

void AddToSubject(AuditEntry& entry, const std::string& words) {
  if (!entry.subject.empty() && !words.empty()) entry.subject += ' ';
  entry.subject += words;
}

// Each returns whether the command is recorded.
bool DescribeForAudit(const auto& /*command*/, AuditEntry& /*entry*/) { return true; }

bool DescribeForAudit(const AskRegionsCommand& /*command*/, AuditEntry& /*entry*/) {
  return false;  // the request is handled again
}

bool DescribeForAudit(const ApiResponse& response, AuditEntry& entry) {
  SetOutcome(entry, response.status);
  return entry.outcome != AuditOutcome::kFailed;
}

bool DescribeForAudit(const WriteCommand& write, AuditEntry& entry) {
  for (const auto& [key, body] : write.documents) {
    const auto* scale = std::get_if<ScaleOverride>(&body);
    if (scale != nullptr && entry.action == "scale")
      entry.subject = fmt::format("{}={}", scale->service, scale->replicas);
    const Document document{key, {}, body, {}};
    if (const auto hold = TypedNote<HoldOrder>::Read(&document))
      AddToSubject(entry, "until " + WhenText(hold->until_ms));
    if (const auto silence = TypedNote<Silence>::Read(&document))
      AddToSubject(entry, "until " + WhenText(silence->until_ms));
    if (!entry.subject.empty()) continue;
    if (const auto target = TypedNote<AlertTarget>::About(key)) entry.subject = target->name;
    if (const auto address = TypedNote<AddedAddress>::Read(&document)) entry.subject = address->ip.ToString();
  }
  return true;
}

bool DescribeForAudit(const ExecCommand& exec, AuditEntry& entry) {
  entry.subject = exec.name;
  if (exec.work == ExecWork::kCopyOut || exec.work == ExecWork::kCopyIn) {
    entry.subject =
        fmt::format("{} {}:{}", exec.work == ExecWork::kCopyIn ? "to" : "from", exec.name, exec.path);
  } else if (exec.work == ExecWork::kForward) {
    // The verb first asks without a port, and then once for each connection.
    if (exec.port != 0) entry.subject += fmt::format(":{}", exec.port);
    if (exec.port != 0) entry.kind = AuditKind::kRead;
  } else {
    AddToSubject(entry, ProgramForAudit(exec.command));
  }
  return true;
}

bool DescribeForAudit(const TransferVolumeCommand& transfer, AuditEntry& entry) {
  constexpr const char* kWorks[] = {"volume export", "volume import", "volume cp",
                                    "volume move",   "volume move",   "backup ls",
                                    "backup get",    "backup test",   "backup rm"};
  entry.action = kWorks[static_cast<std::size_t>(transfer.work)];
  AddToSubject(entry, transfer.path);
  return transfer.work != VolumeWork::kCopies;
}

bool DescribeForAudit(const BackupCommand& backup, AuditEntry& entry) {
  AddToSubject(entry, NameForAudit(backup.backup));
  return true;
}

bool DescribeForAudit(const CreateTokenCommand& token, AuditEntry& entry) {
  entry.subject = token.api ? ToString(*token.api) : "join";
  for (const std::string& stack : token.stacks) AddToSubject(entry, NameForAudit(stack));
  return true;
}

bool DescribeForAudit(const LeaveCommand& leave, AuditEntry& entry) {
  if (leave.returns) entry.action = "shutdown";
  return true;
}

}  // namespace

std::optional<AuditEntry> EntryOfRequest(const ApiRequest& request, const ApiResult& result) {
  if (!request.who || request.who->node) return std::nullopt;
  const FoundRoute route = FindRoute(request);
  if (route.row == nullptr) return std::nullopt;
  auto query = ParseQuery(request.query);
  auto entry = AuditOfRoute(route.row->method, route.row->pattern, query && (*query)["secrets"] == "1");
  if (!entry) return std::nullopt;
  for (const std::string_view part : Split(route.row->pattern.substr(1), '/')) {
    if (IsPatternName(part))
      AddToSubject(*entry, NameForAudit(route.path.at(std::string(part.substr(1, part.size() - 2)))));
  }
  if (entry->action == "deploy" && query && (*query)["force"] == "1") AddToSubject(*entry, "--force");
  if (route.row->pattern == "/v1/silences/{subject}" && query && query->contains("type"))
    AddToSubject(*entry, "--type " + NameForAudit(query->at("type")));
  if (!std::visit([&entry](const auto& command) { return DescribeForAudit(command, *entry); }, result))
    return std::nullopt;
  return entry;
}

}  // namespace hs

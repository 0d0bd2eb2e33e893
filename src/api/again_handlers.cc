// What is deployed already, once more: an earlier revision, or fresh replicas of the present one.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "core/intent/keys.h"
#include "core/intent/schedule.h"
#include "core/intent/versions.h"

namespace hs {
namespace {

struct Revision {
  std::uint64_t number = 0;
  const Document* document = nullptr;
};

// Those that are kept, the newest first.
std::vector<Revision> RevisionsOf(const NodeView& view, const std::string& stack) {
  std::vector<Revision> revisions;
  for (const Document& document : view.documents) {
    const auto key = ParseKey(document.key);
    if (key && key->kind == KeyKind::kStack && key->name == stack && !document.IsTombstone())
      revisions.push_back({key->revision, &document});
  }
  std::ranges::sort(
      revisions, [](const Revision& a, const Revision& b) { return a.document->stamp > b.document->stamp; });
  return revisions;
}

// A restart changes nothing that one could go back to.
StackSpec WithoutRestarts(const Document& document) {
  StackSpec stack = std::get<StackSpec>(document.body);
  for (ServiceSpec& spec : stack.services) spec.generation = 0;
  return stack;
}

// {"revision": N}, or nothing: 0.
Result<std::uint64_t> RevisionAsked(const std::string& body) {
  if (body.empty()) return 0;
  json::error_code code;
  const json::value value = json::parse(body, code);
  const auto* object = code ? nullptr : value.if_object();
  const auto* number = object == nullptr || object->size() != 1 ? nullptr : object->if_contains("revision");
  if (number == nullptr || !number->is_int64() || number->get_int64() < 1)
    return BadInput("the body must be {\"revision\": N}, or empty");
  return static_cast<std::uint64_t>(number->get_int64());
}

// The note that a version failed counts for one revision. The new one gets its own, or it rolls that version out again.
void KeepFallbacks(const NodeView& view, WriteCommand& command) {
  const auto& [key, body] = command.documents.back();
  const StackSpec& stack = std::get<StackSpec>(body);
  const std::uint64_t revision = ParseKey(key)->revision;
  Documents documents;
  for (const Document& document : view.documents) documents.emplace(document.key, document);
  Writes notes;
  VersionsOf(documents, stack, [&](ServiceSpec& spec) {
    const DesiredService* service = FindService(view, spec.name);
    const FallbackDoc* note = FallbackOf(documents, spec.name);
    if (service == nullptr || service->stack != stack.name || service->fallback.empty() || note == nullptr)
      return;
    notes.emplace_back(FallbackKey(spec.name),
                       FallbackDoc{spec.name, revision, HashOf(spec), note->to, note->cause});
    spec = service->spec;  // others may restart with it
  });
  // Before the stack: the write is answered with the stamp of the last one.
  command.documents.insert(command.documents.begin(), notes.begin(), notes.end());
}

}  // namespace

ApiResult PostRollback(const RouteCall& call) {
  const std::string& stack = call.path.at("stack");
  const auto asked = RevisionAsked(call.request.body);
  if (!asked) return ErrorResponse(asked.error());
  const std::vector<Revision> revisions = RevisionsOf(call.view, stack);
  if (revisions.empty()) return ErrorResponse(404, fmt::format("no stack '{}'", stack));
  const Revision* to = nullptr;
  std::string kept;
  const StackSpec now = WithoutRestarts(*revisions.front().document);
  for (const Revision& revision : revisions) {
    const bool other = WithoutRestarts(*revision.document) != now;
    if (*asked == 0 ? to == nullptr && other : revision.number == *asked) to = &revision;
    kept += fmt::format("{}{} ({})", kept.empty() ? "" : ", ", revision.number,
                        WhenText(revision.document->stamp.wall_ms));
  }
  if (to == nullptr) {
    return ErrorResponse(404, *asked == 0
                                  ? fmt::format("{} has no earlier revision", stack)
                                  : fmt::format("{} has no revision {}; kept are {}", stack, *asked, kept));
  }
  ApiResult result = DeployStack(call.view, std::get<StackSpec>(to->document->body));
  if (auto* command = std::get_if<WriteCommand>(&result))
    command->note = fmt::format("{} goes back to revision {}", stack, to->number);
  return result;
}

ApiResult PostRestart(const RouteCall& call) {
  const std::string& name = call.path.at("service");
  const DesiredService* service = FindService(call.view, name);
  if (service == nullptr) return NoService(call.view, name);
  const Document* document = FindStack(call.view, service->stack);
  if (document == nullptr) return NoService(call.view, name);
  if (!service->fallback.empty()) {
    return ErrorResponse(
        409, fmt::format("{} runs the version before, since the newest failed: deploy a repaired one", name));
  }
  StackSpec stack = std::get<StackSpec>(document->body);
  for (ServiceSpec& spec : stack.services) spec.generation += spec.name == name ? 1 : 0;
  ApiResult result = DeployStack(call.view, stack);
  if (auto* command = std::get_if<WriteCommand>(&result)) {
    KeepFallbacks(call.view, *command);
    // By a schedule, a run that is done is not repeated: this is another one.
    if (const auto& cron = service->spec.cron)
      command->documents.emplace(
          command->documents.begin(), RunKey(service->spec.name),
          RunDoc{service->spec.name, call.view.wall_ms, std::min(service->scheduled_ms, call.view.wall_ms),
                 ScheduleText(*cron)});
    command->note = fmt::format("the replicas of {} are replaced one after the other", name);
  }
  return result;
}

}  // namespace hs

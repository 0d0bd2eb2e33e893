// What is deployed already, once more: an earlier revision, or fresh replicas of the present one.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/revisions.h"
#include "core/intent/keys.h"
#include "core/intent/schedule.h"
#include "core/intent/versions.h"

namespace hs {
namespace {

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
void KeepFallbacks(const NodeView& view, std::uint64_t present, WriteCommand& command) {
  const auto& [key, body] = command.documents.back();
  const StackSpec& stack = std::get<StackSpec>(body);
  const std::uint64_t revision = ParseKey(key)->revision;
  const Documents documents = DocumentMap(view);
  Writes notes;
  VersionsOf(documents, stack, present, [&](ServiceSpec& spec) {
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
  const Documents documents = DocumentMap(call.view);
  const std::vector<Revision> revisions = RevisionsOf(documents)[stack];
  if (revisions.empty()) return ErrorResponse(404, fmt::format("no stack '{}'", stack));
  std::vector<std::uint64_t> passed;
  const Revision* to = *asked == 0 ? RevisionToGoBackTo(documents, revisions, passed) : nullptr;
  std::string kept;
  for (const Revision& revision : revisions) {
    if (revision.number == *asked) to = &revision;
    kept += fmt::format("{}{} ({}{})", kept.empty() ? "" : ", ", revision.number,
                        WhenText(revision.document->stamp.wall_ms),
                        FailureOf(documents, revision.id()) == nullptr ? "" : ", failed");
  }
  if (to == nullptr && !passed.empty()) {
    return ErrorResponse(
        404, fmt::format(
                 "{0} has no earlier revision that worked: revision {1} failed ({2}). Nothing was changed; "
                 "homeostat rollback {0} {1} deploys it all the same",
                 stack, passed.front(), *FailureOf(documents, {stack, passed.front()})));
  }
  if (to == nullptr) {
    return ErrorResponse(404, *asked == 0
                                  ? fmt::format("{} has no earlier revision", stack)
                                  : fmt::format("{} has no revision {}; kept are {}", stack, *asked, kept));
  }
  if (const auto there = CheckVolumesRemain(documents, *to, revisions.front()); !there)
    return ErrorResponse(409, there.error().message);
  ApiResult result = DeployStack(call.view, to->spec(), {}, to->number);
  if (auto* command = std::get_if<WriteCommand>(&result)) {
    const std::size_t remarks = std::min(command->note.find("; "), command->note.size());
    command->note.replace(0, remarks, fmt::format("{} goes back to revision {}", stack, to->number));
    if (!passed.empty()) command->note += fmt::format("; passed over as failed: {}", fmt::join(passed, ", "));
  }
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
  ApiResult result = DeployStack(call.view, stack, {}, service->number);
  if (auto* command = std::get_if<WriteCommand>(&result)) {
    KeepFallbacks(call.view, service->number, *command);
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

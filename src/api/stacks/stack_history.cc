#include "api/stacks/stack_history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/access/hidden.h"
#include "api/find.h"
#include "api/json.h"
#include "api/stacks/failed_rollouts.h"
#include "api/stacks/progress.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_file.h"
#include "base/text.h"
#include "core/intent/keys.h"
#include "core/intent/revision_record.h"
#include "core/intent/revision_writer.h"
#include "core/intent/versions.h"
#include "core/model/mounts.h"

namespace hs {
namespace {

constexpr std::size_t kClaimedNameMax = 100;

std::set<std::string> WordsBetweenCommas(const std::string& text) {
  std::set<std::string> words;
  for (const std::string_view word : Split(text, ',')) words.emplace(word);
  return words;
}

struct RevisionOutcome {
  const char* word;
  std::string cause{};
};

RevisionOutcome OutcomeOfNewest(const NodeView& view, const Revision& newest) {
  const std::string& stack = newest.spec().name;
  const std::set<std::string> meant = ServicesMeantBy(view, newest.id());
  std::vector<std::string> causes;
  for (const FailedRollout& failed : FailedRollouts(view)) {
    if (failed.service->stack == stack && IsAmong(failed.service->spec, meant))
      causes.push_back(failed.service->spec.name + ": " + failed.cause);
  }
  if (!causes.empty()) return {"failed", fmt::format("{}", fmt::join(causes, "; "))};
  return {IsRollingOut(view, stack, meant) ? "rolling out" : "running"};
}

// The numbers of the revisions whose replicas run. A version belongs to the newest revision that has it.
std::set<std::uint64_t> ServingRevisions(const NodeView& view, const Documents& documents,
                                         const std::vector<Revision>& revisions) {
  std::set<SpecHash> running;
  for (const ReplicaRow& row : ReplicasOf(view)) {
    if (row.status->state == ReplicaState::kRunning) running.insert(row.status->spec);
  }
  std::set<std::uint64_t> serving;
  for (const Revision& revision : revisions) {
    for (const ServiceSpec& spec : VersionsOf(documents, revision)) {
      if (running.erase(HashOf(spec)) > 0) serving.insert(revision.number);
    }
  }
  return serving;
}

// A revision for other services carries a failed version along, so `rollback` skips it. It has not failed itself.
RevisionOutcome OutcomeOfFormer(const NodeView& view, const Documents& documents, const Revision& revision,
                                bool serves) {
  const char* word = serves ? "serving" : "replaced";
  const auto failure = FailureOf(documents, revision.id());
  if (!failure) return {word};
  const std::set<std::string> meant = ServicesMeantBy(view, revision.id());
  const bool carried = std::ranges::any_of(revision.spec().services, [&](const ServiceSpec& spec) {
    return ServiceOfFailure(failure->cause) == spec.name && !IsAmong(spec, meant);
  });
  return carried ? RevisionOutcome{word} : RevisionOutcome{"failed", failure->cause};
}

// A deploy of the text takes passwords and secrets from the present revision.
std::vector<std::string> WhatTheTextLacks(const Documents& documents, const Revision& revision,
                                          const Revision& newest) {
  const StackSpec& stack = revision.spec();
  std::vector<std::string> lacks;
  StackSpec sent = stack;
  HideSecrets(sent);
  if (!RestoreSecrets(newest.spec(), sent) || sent != stack) {
    lacks.push_back(
        fmt::format("this revision's passwords are hidden in the file, and differ from those of the newest "
                    "revision; homeostat rollback {} {} restores this revision's passwords",
                    stack.name, revision.number));
  }
  std::set<std::string> changed;
  for (const ServiceSpec& spec : stack.services) {
    for (const Mount& mount : spec.mounts) {
      const std::string& name = SecretOf(mount);
      if (name.empty()) continue;
      const SecretDoc* own = SecretOfRevision(documents, revision.id(), name);
      const SecretDoc* present = FindSecret(documents, name);
      if (own == nullptr || present == nullptr || own->mark != present->mark) changed.insert(name);
    }
  }
  for (const std::string& name : changed)
    lacks.push_back(
        fmt::format("the secret {} was changed or removed since this revision was deployed", name));
  return lacks;
}

RevisionAuthor AuthorOf(const NodeView& view, const RevisionId& revision) {
  return TypedNote<RevisionAuthor>::Read(DocumentAt(view, AuthorNote(revision).Key()))
      .value_or(RevisionAuthor{});
}

json::value DirtyJson(const RevisionCommit& commit) {
  return commit.tree == WorkTree::kUnknown ? json::value() : json::value(commit.tree != WorkTree::kClean);
}

// In the order of their numbers, among the rows of the revisions that are kept.
void AddRetiredRows(const Documents& documents, const std::string& stack, json::array& rows) {
  for (const RetiredRevision& retired : RetiredRevisions(documents, stack)) {
    const auto kept = documents.find(StackKey(stack, retired.number));
    if (kept != documents.end() && !kept->second.IsTombstone()) continue;
    json::object images;
    for (const auto& [service, image] : retired.images) images[SafeText(service)] = SafeText(image);
    const auto* older = std::find_if(rows.begin() + 1, rows.end(), [&](const json::value& row) {
      return row.at("revision").to_number<std::uint64_t>() < retired.number;
    });
    rows.insert(older, json::object{{"revision", retired.number},
                                    {"at_ms", retired.deployed_ms},
                                    {"by", SafeText(retired.author.person)},
                                    {"action", SafeText(retired.author.action)},
                                    {"images", std::move(images)},
                                    {"outcome", "deleted"},
                                    {"cause", SafeText(retired.cause + "; you cannot roll back to it")},
                                    {"current", false},
                                    {"rollback", false},
                                    {"folders", json::object{}},
                                    {"commit", SafeText(retired.commit.id)},
                                    {"dirty", DirtyJson(retired.commit)}});
  }
}

}  // namespace

const Document* DocumentAt(const NodeView& view, const std::string& key) {
  const auto found = std::ranges::lower_bound(view.documents, key, {}, &Document::key);
  return found == view.documents.end() || found->key != key ? nullptr : &*found;
}

std::uint64_t RevisionOf(const Document& stack) {
  const auto key = ParseKey(stack.key);
  return key ? key->revision : 0;
}

WallMs DeployedAt(const NodeView& view, const Document& stack) {
  const Document* note =
      DocumentAt(view, AuthorNote({std::get<StackSpec>(stack.body).name, RevisionOf(stack)}).Key());
  return note == nullptr || note->IsTombstone() ? stack.stamp.wall_ms : note->stamp.wall_ms;
}

std::set<std::string> ServicesMeantBy(const NodeView& view, const RevisionId& revision) {
  return ServicesOfAction(AuthorOf(view, revision).action);
}

// What the caller says of itself stands beside what was proven.
std::string PersonOf(const RouteCall& call) {
  const std::string proven = call.request.who ? call.request.who->name : "";
  const auto claimed = call.query.find("by");
  if (claimed == call.query.end() || claimed->second.empty()) return proven;
  return fmt::format("{} ({})", claimed->second.substr(0, kClaimedNameMax), proven);
}

void NoteAuthor(const RouteCall& call, const std::string& action, ApiResult& result) {
  NoteAuthorAndCommit(call, action, std::nullopt, result);
}

Result<RevisionCommit> CommitInQuery(const RouteCall& call) {
  const auto id = call.query.find("commit");
  if (id == call.query.end()) return RevisionCommit{};
  if (!IsCommitId(id->second)) return BadInput("commit must be 40 or 64 hexadecimal digits");
  if (!call.query.contains("dirty")) return RevisionCommit{id->second};
  return RevisionCommit{id->second, call.HasFlag("dirty") ? WorkTree::kDirty : WorkTree::kClean};
}

void NoteAuthorAndCommit(const RouteCall& call, const std::string& action,
                         const std::optional<RevisionCommit>& commit, ApiResult& result) {
  auto* command = std::get_if<WriteCommand>(&result);
  if (command == nullptr) return;
  const Documents documents = DocumentMap(call.view);
  if (!AllKeepNotes(call.view, documents)) return;
  const auto commit_for = [&](const std::string& stack) {
    if (commit && stack == call.path.at("stack")) return *commit;
    const Document* present = FindStack(call.view, stack);
    return present == nullptr ? RevisionCommit{} : CommitOf(documents, {stack, RevisionOf(*present)});
  };
  Writes notes;
  for (const auto& [key, body] : command->documents) {
    const auto* stack = std::get_if<StackSpec>(&body);
    if (stack == nullptr || HasLive(call.view, key)) continue;
    const RevisionId revision{stack->name, ParseKey(key)->revision};
    notes.push_back(AuthorNote(revision).Write({PersonOf(call), action}));
    if (const RevisionCommit own = commit_for(stack->name); !own.id.empty())
      notes.push_back(CommitNote(revision).Write(own));
  }
  // In front: the write is answered with the stamp of the last document.
  for (const auto& note : notes) {
    std::erase_if(command->documents, [&](const auto& write) { return write.first == note.first; });
    command->documents.insert(command->documents.begin(), note);
  }
}

std::optional<ApiResponse> RefuseIfDeployedMeanwhile(const RouteCall& call, const std::string& stack) {
  const auto given = call.query.find("if_revision");
  if (given == call.query.end()) return std::nullopt;
  const auto expected = ParseInteger<std::uint64_t>(given->second);
  if (!expected) return ErrorResponse(400, "if_revision must be a whole number");
  const Document* newest = FindStack(call.view, stack);
  const std::uint64_t number = newest == nullptr ? 0 : RevisionOf(*newest);
  if (number == *expected) return std::nullopt;
  if (newest == nullptr)
    return ErrorResponse(409, fmt::format("{} was removed meanwhile. Nothing was changed", stack));
  const std::string person = AuthorOf(call.view, {stack, number}).person;
  return ErrorResponse(409, fmt::format("{} was deployed meanwhile: its newest revision is {}{}, and this "
                                        "change is based on {}. Nothing was changed",
                                        stack, number, person.empty() ? "" : ", by " + person, *expected));
}

std::optional<ApiResponse> RefuseIfReplaced(const NodeView& view, const WriteCommand& command,
                                            const Stamp& stamp) {
  const auto& [key, body] = command.documents.back();
  const Document* held = DocumentAt(view, key);
  if (!command.conditional || held == nullptr || held->stamp <= stamp || held->body == body)
    return std::nullopt;
  return ErrorResponse(
      409, fmt::format("{0} was deployed meanwhile through another box, and that deploy has replaced "
                       "this change. homeostat history {0} shows it",
                       StackWrittenBy(command)));
}

std::string StackWrittenBy(const WriteCommand& command) {
  const auto* stack =
      command.documents.empty() ? nullptr : std::get_if<StackSpec>(&command.documents.back().second);
  return stack == nullptr ? "" : stack->name;
}

std::set<std::string> OnlyAskedFor(const RouteCall& call) {
  const auto given = call.query.find("only");
  return given == call.query.end() ? std::set<std::string>() : WordsBetweenCommas(given->second);
}

ApiResponse NoStack(const NodeView& view, const std::string& name) {
  const auto names = StackNames(view);
  if (names.empty()) return ErrorResponse(404, fmt::format("no stack '{}': nothing is deployed", name));
  return ErrorResponse(404, fmt::format("no stack '{}'; there are: {}", name, fmt::join(names, ", ")));
}

ApiResult GetRevisions(const RouteCall& call) {
  const std::string& stack = call.path.at("stack");
  const Documents documents = DocumentMap(call.view);
  const std::vector<Revision> revisions = RevisionsOf(documents)[stack];
  if (revisions.empty()) return NoStack(call.view, stack);
  std::vector<std::uint64_t> passed;
  const Revision* rollback = RevisionToGoBackTo(documents, revisions, passed);
  const std::set<std::uint64_t> serving = ServingRevisions(call.view, documents, revisions);
  json::array out;
  for (const Revision& revision : revisions) {
    const bool current = &revision == &revisions.front();
    const RevisionOutcome outcome =
        current ? OutcomeOfNewest(call.view, revision)
                : OutcomeOfFormer(call.view, documents, revision, serving.contains(revision.number));
    json::object images, folders;
    for (const ServiceSpec& spec : revision.spec().services) {
      if (spec.container) images[SafeText(spec.name)] = SafeText(spec.container->image);
      for (const Mount& mount : spec.mounts) {
        if (mount.kind == MountKind::kVolume && mount.content)
          folders[SafeText(mount.source)] = JsonText(mount.content.Hex());
      }
    }
    const RevisionCommit commit = CommitOf(documents, revision.id());
    const RevisionAuthor author = AuthorOf(call.view, revision.id());
    out.push_back(json::object{{"revision", revision.number},
                               {"at_ms", DeployedAt(call.view, *revision.document)},
                               {"by", SafeText(author.person)},
                               {"action", SafeText(author.action)},
                               {"images", std::move(images)},
                               {"outcome", outcome.word},
                               {"cause", SafeText(outcome.cause)},
                               {"current", current},
                               {"rollback", &revision == rollback},
                               {"folders", std::move(folders)},
                               {"commit", SafeText(commit.id)},
                               {"dirty", DirtyJson(commit)}});
  }
  AddRetiredRows(documents, stack, out);
  return ApiResponse{200, json::serialize(out)};
}

ApiResult GetComposeText(const RouteCall& call) {
  const std::string& name = call.path.at("stack");
  const Documents documents = DocumentMap(call.view);
  const std::vector<Revision> revisions = RevisionsOf(documents)[name];
  if (revisions.empty()) return NoStack(call.view, name);
  auto revision = revisions.begin();
  if (const auto given = call.query.find("revision"); given != call.query.end()) {
    const auto number = ParseInteger<std::uint64_t>(given->second);
    if (!number) return ErrorResponse(400, "revision must be a whole number");
    revision = std::ranges::find(revisions, *number, &Revision::number);
    if (revision == revisions.end()) {
      return ErrorResponse(404, fmt::format("{0} has no revision {1}; homeostat history {0} lists those that "
                                            "are kept",
                                            name, *number));
    }
  }
  StackSpec stack = revision->spec();
  const bool deploys = call.request.who && call.request.who->may >= Access::kDeploy;
  HideSecrets(stack, deploys ? Hide::kSecrets : Hide::kValues);
  json::array inexact;
  if (!deploys)
    inexact.emplace_back(
        "all commands and the values of all variables are hidden from tokens with the role read");
  for (const std::string& lack : WhatTheTextLacks(documents, *revision, revisions.front()))
    inexact.push_back(SafeText(lack));
  return ApiResponse{200, json::serialize(json::object{{"stack", SafeText(name)},
                                                       {"revision", revision->number},
                                                       {"newest", revisions.front().number},
                                                       {"text", SafeText(StackFileText(stack))},
                                                       {"inexact", std::move(inexact)}})};
}

}  // namespace hs

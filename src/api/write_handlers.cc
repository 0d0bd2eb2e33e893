// Handlers that ask for something to be done: they check all that the view can tell, then name the documents.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "api/access/hidden.h"
#include "api/access/shared_names.h"
#include "api/backup/return_remarks.h"
#include "api/body.h"
#include "api/confirmation.h"
#include "api/data/objects_at_stake.h"
#include "api/exec/entrypoints.h"
#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/mirror/mirror_remarks.h"
#include "api/stacks/failed_rollouts.h"
#include "api/stacks/hold_handlers.h"
#include "api/stacks/numbered_sets.h"
#include "api/stacks/partial_deploy.h"
#include "api/stacks/pulled_images.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_history.h"
#include "api/stacks/stack_json.h"
#include "api/stacks/way_out_remarks.h"
#include "api/volumes/place_users.h"
#include "api/volumes/slot_remarks.h"
#include "api/volumes/volume_checks.h"
#include "core/intent/box_labels.h"
#include "core/intent/desired.h"
#include "core/intent/keys.h"
#include "core/intent/numbers.h"
#include "core/intent/own_names.h"
#include "core/intent/quota.h"
#include "core/intent/revision_record.h"
#include "core/intent/start_notes.h"
#include "core/jobs/service_runs.h"
#include "core/model/migration.h"
#include "core/model/start_label.h"

namespace hs {
namespace {

// Members, and nodes that were forgotten as members but whose key is still trusted. A box that was replaced
// may have left its name to another: whichever is meant, removing the wrong one cannot be undone.
Result<std::pair<NodeId, std::string>> FindNodeToRemove(const NodeView& view, const std::string& word) {
  std::vector<const Member*> namesakes;
  for (const Member& member : view.members) {
    const bool named = member.meta->name == word || member.meta->address.ToString() == word;
    if (named && !IsRemoved(view, member.id)) namesakes.push_back(&member);
  }
  if (namesakes.size() > 1) return std::unexpected(SeveralNodes(view, word, namesakes));
  const auto member = namesakes.empty() ? FindNode(view, word) : Result<const Member*>(namesakes.front());
  if (member && !IsRemoved(view, (*member)->id)) return std::pair((*member)->id, (*member)->meta->name);
  std::vector<std::pair<NodeId, std::string>> found;
  std::string ids;
  for (const auto& document : view.documents) {
    const auto* node = std::get_if<NodeDoc>(&document.body);
    if (node == nullptr || FindMember(view, node->node) != nullptr) continue;
    if (node->name != word && node->node.Hex() != word) continue;
    found.emplace_back(node->node, node->name);
    ids += (ids.empty() ? "" : ", ") + node->node.Hex();
  }
  if (found.size() == 1) return found.front();
  if (found.size() > 1)
    return BadInput(fmt::format("'{}' matches {} nodes: {}; use the id", word, found.size(), ids));
  if (member)
    return BadInput(fmt::format("{} was removed already", (*member)->meta->name),
                    ReasonCode::kRemovedAlready);
  return std::unexpected(member.error());
}

// What of this node has that port of its door's address; null: nothing.
const char* OwnerOf(const MemberMeta& meta, std::uint16_t port) {
  if (port == meta.door.port) return "the door";
  if (meta.address.ip != meta.door.ip) return nullptr;
  if (port == meta.address.port) return "the agent";
  const bool inbound = port == meta.inbound_http || port == meta.inbound_tcp || port == meta.inbound_names;
  return inbound ? "the traffic between doors" : nullptr;
}

// A port that no door could serve, since each node needs it itself. Where some could, the others say so, and
// so does whoever was published before they came.
Result<void> CheckPorts(const NodeView& view, const StackSpec& stack) {
  std::string complaints;
  for (const ServiceSpec& service : stack.services) {
    const DesiredService* before = ServiceOrNumber(view, service.name);
    for (const PublishedPort& published : service.ports) {
      if (before != nullptr && std::ranges::find(before->spec.ports, published) != before->spec.ports.end())
        continue;
      // The door's port too: such a container gets the requests that no route claims (core/network/names.h), or those
      // to the address that it names.
      const bool shares = service.container.has_value();
      const char* owner = nullptr;
      std::size_t doors = 0, taken = 0;
      for (const Member& member : view.members) {
        if (!IsPresent(member.state) || member.meta->door.port == 0) continue;
        ++doors;
        if (shares && published.port == member.meta->door.port) continue;
        if (const char* has = OwnerOf(*member.meta, published.port)) {
          owner = has;
          ++taken;
        }
      }
      if (doors == 0 || taken < doors) continue;
      complaints +=
          fmt::format("\nservice {} cannot publish port {}: every node uses it for {}; publish another",
                      service.name, published.port, owner);
    }
  }
  if (complaints.empty()) return {};
  return BadInput(complaints.substr(1));
}

// One confirmation gives up volumes, paths and objects, so the refusal names them all.
ApiResponse RefuseLoss(const std::string& box, const std::string& stored, std::string_view override_words,
                       const Result<void>& objects_survive) {
  std::vector<std::string> losses;
  if (!stored.empty())
    losses.push_back(
        fmt::format("only {} has {}: homeostat volume move moves a volume to another box, and volume rm "
                    "deletes a volume or unpins a host path; {} anyway, and the cluster loses that data",
                    box, stored, override_words));
  if (!objects_survive) losses.push_back(objects_survive.error().message);
  return Unconfirmed(fmt::format("{}", fmt::join(losses, ".\n")));
}

Result<Digest> DigestIn(const RouteCall& call) {
  const auto digest = Digest::FromHex(call.path.at("digest"));
  if (!digest || !*digest) return BadInput("a bundle's name is its SHA-256: 64 hexadecimal digits");
  return *digest;
}

}  // namespace

ApiResult PutStack(const RouteCall& call) {
  // Secrets come with the stack that needs them: one that is refused changes none.
  std::vector<SecretDoc> secrets;
  auto body = TakeSecrets(call.request.body, secrets);
  if (!body) return ErrorResponse(body.error());
  const auto images = TakePulledImages(*body);
  if (!images) return ErrorResponse(images.error());
  auto stack = StackFromJson(*body);
  if (!stack) return ErrorResponse(stack.error());
  const auto& name = call.path.at("stack");
  if (stack->name != name) {
    return ErrorResponse(
        400, fmt::format("the stack in the body is called '{}', the path says '{}'", stack->name, name));
  }
  if (auto refusal = RefuseIfDeployedMeanwhile(call, name)) return *std::move(refusal);
  const std::set<std::string> only = OnlyAskedFor(call);
  std::set<std::string> untouched;
  if (!only.empty()) {
    auto partial = WithOnly(call.view, *stack, only);
    if (!partial) return ErrorResponse(partial.error());
    *stack = std::move(partial->stack);
    untouched = std::move(partial->untouched);
  }
  const Document* present = FindStack(call.view, name);
  const auto restored =
      RestoreSecrets(present == nullptr ? StackSpec{} : std::get<StackSpec>(present->body), *stack);
  if (!restored) return ErrorResponse(restored.error());
  const bool forced = call.HasFlag("force");
  if (const auto obeyed = CheckAllBoxesObey(call.view, "deploy --force"); forced && !obeyed)
    return ErrorResponse(409, obeyed.error().message);
  ApiResult result = DeployStack(call.view, *stack, std::move(secrets), 0, untouched, {},
                                 forced ? Overrule::kForce : Overrule::kNone);
  const auto commit = CommitInQuery(call);
  if (!commit) return ErrorResponse(commit.error());
  NoteAuthorAndCommit(call, ActionFor("deploy", only), *commit, result);
  if (auto* command = std::get_if<WriteCommand>(&result)) {
    command->conditional = call.query.contains("if_revision");
    if (const auto same = CheckUntouched(call.view, untouched, *command); !same)
      return ErrorResponse(409, same.error().message);
    if (!untouched.empty()) KeepFallbacks(call.view, RevisionOf(*present), untouched, *command);
    NotePulledImages(call.view, *stack, *images, *command);
    NoteOwnAddresses(call.view, *command);
    if (const auto noted = NoteEntrypoints(call, untouched, *command); !noted)
      return ErrorResponse(noted.error());
    if (const auto own = NoteOrigin(call, *stack, *command); !own)
      return ErrorResponse(409, own.error().message);
    if (present != nullptr && !call.HasFlag("confirm")) {
      if (const auto stay = CheckMountsStay(std::get<StackSpec>(present->body), *stack); !stay)
        return ErrorResponse(409, stay.error().message, stay.error().code);
    }
  }
  return result;
}

ApiResult DeployStack(const NodeView& view, const StackSpec& asked, std::vector<SecretDoc> secrets,
                      std::uint64_t again, const std::set<std::string>& untouched,
                      const std::string& headline, Overrule overrule) {
  const Documents documents = DocumentMap(view);
  StackSpec stack = WithOwnNames(documents, asked);
  const std::vector<std::string> dropped_addresses = DropUnavailableAddresses(view, stack);
  const Document* present = FindStack(view, stack.name);
  const std::vector<ServiceSpec> none;
  const auto& deployed = present == nullptr ? none : std::get<StackSpec>(present->body).services;
  for (ServiceSpec& service : stack.services) {
    // A file knows nothing of restarts: the same file again must change nothing.
    const DesiredService* before = ServiceOrNumber(view, service.name);
    if (before != nullptr) service.generation = std::max(service.generation, before->spec.generation);
    const auto written = std::ranges::find(deployed, service.name, &ServiceSpec::name);
    if (again == 0 && before != nullptr && written != deployed.end()) {
      const bool is_migration = IsMigration(service, stack.services);
      if (NeedsAnotherRun(view, *before)) {
        if (is_migration ? HashOf(*written) == HashOf(service) : *written == service) ++service.generation;
      } else if (is_migration && DiffersOnlyInStatedRetries(*written, service)) {
        service.restart = written->restart;  // It must not run again for that alone.
      }
    }
    service.generation = JobGeneration(service, written == deployed.end() ? nullptr : &*written,
                                       NextRevisionOf(documents, stack.name) - 1);
  }
  const auto dependents =
      RerunDependentJobs(stack.services, deployed, NextRevisionOf(documents, stack.name) - 1);
  RestartForFormerFolders(view, documents, again, stack);
  for (ServiceSpec& service : stack.services) {
    if (untouched.contains(service.name))
      service.generation = std::ranges::find(deployed, service.name, &ServiceSpec::name)->generation;
  }
  if (const auto checked = CheckDeploy(documents, stack); !checked) return ErrorResponse(checked.error());
  if (const auto there = CheckSecrets(view, stack, secrets); !there) return ErrorResponse(there.error());
  if (const auto free = CheckPorts(view, stack); !free) return ErrorResponse(free.error());
  RevisionWriter writer = WriterOf(view);
  for (SecretDoc& secret : secrets) {
    if (!IsUnchanged(view, secret)) writer.ChangeSecret(std::move(secret));
  }
  for (const ServiceSpec& service : stack.services) {
    if (overrule != Overrule::kNone && !untouched.contains(service.name))
      writer.OverruleVerdict(service.name, overrule);
  }
  const bool changed = again == 0 ? writer.Deploy(stack) : writer.DeployAgain(stack, again);
  WriteCommand command;
  command.documents = writer.writes();
  if (const auto fits = CheckQuotasAfter(documents, command.documents); !fits)
    return ErrorResponse(fits.error());
  for (const auto& service : stack.services) {
    for (const Digest& digest : CodeOf(service)) command.bundles.push_back(digest);
  }
  command.note = fmt::format("{} is accepted with {} service{}", stack.name, stack.services.size(),
                             stack.services.size() == 1 ? "" : "s");
  if (!headline.empty()) command.note = headline;
  if (!changed) command.note += "; it is the same as the current revision, so no new revision was created";
  if (overrule == Overrule::kForce)
    command.note +=
        "; because of --force, this version's errors and response times are not compared with the old "
        "version's, and it is not rolled back automatically";
  const auto is_held = [&](const DesiredService& service) {
    return service.stack == stack.name && service.on_hold;
  };
  if (overrule == Overrule::kNone && std::ranges::any_of(view.services, is_held))
    command.note += "; services on hold are not rolled back automatically (see 'homeostat hold')";
  for (const std::string& job : dependents) {
    if (!untouched.contains(job)) command.note += "; " + job + " runs again after the job that it depends on";
  }
  for (const std::string& remark : writer.remarks()) command.note += "; " + remark;
  for (const auto& service : stack.services) {
    if (StopIn(DocumentAt(view, ScaleKey(service.name)),
               DocumentAt(view, StopNote(stack.name, service.name).Key())))
      command.note += fmt::format("; {0} stays stopped (homeostat start {0} starts it)", service.name);
    else if (HasLive(view, ScaleKey(service.name)))
      command.note += fmt::format(
          "; an earlier scale command still overrides the replica count of {} (homeostat scale {}=auto "
          "removes the override)",
          service.name, service.name);
    if (!service.short_name.empty() && service.name == stack.name + "-" + service.short_name)
      command.note += fmt::format(
          "; its service {} is named {} in the cluster, since another stack has a service of the same name",
          service.short_name, service.name);
  }
  std::vector<std::string> removed;
  for (const auto& old : deployed) {
    if (std::ranges::find(stack.services, old.name, &ServiceSpec::name) == stack.services.end())
      removed.push_back(old.name);
  }
  if (!removed.empty()) command.note += fmt::format("; removed: {}", fmt::join(removed, ", "));
  for (const std::string& remark : MirrorRemarks(view, command.documents, stack.name))
    command.note += "; " + remark;
  for (const std::string& remark : SharedNameRemarks(view, {stack.name, WithNumbers(documents, stack)}))
    command.note += "; " + remark;
  for (const std::string& remark : dropped_addresses) command.note += "; " + remark;
  AddIdentityNotes(view, stack.name, command);
  if (const std::string remark = Ipv6OnlyRemark(view, stack); !remark.empty()) command.note += "; " + remark;
  for (const std::string& remark : PathRemarks(view, stack)) command.note += "; " + remark;
  for (const std::string& remark : ReturnRemarks(view, command.documents, stack.name))
    command.note += "; " + remark;
  for (const std::string& remark : SlotRemarks(view, command.documents, stack.name))
    command.note += "; " + remark;
  return command;
}

ApiResult DeleteStack(const RouteCall& call) {
  const auto& name = call.path.at("stack");
  WriteCommand command;
  command.documents = RemoveStackWrites(DocumentMap(call.view), name);
  if (command.documents.empty()) return NoStack(call.view, name);
  command.note = fmt::format("{} is removed; its replicas drain and stop", name);
  return command;
}

ApiResult PutScale(const RouteCall& call) {
  const auto& name = call.path.at("service");
  const auto* service = ServiceOrNumber(call.view, name);
  if (service == nullptr) return NoService(call.view, name);
  const auto body = BodyObject(call, {"replicas"});
  if (!body) return ErrorResponse(body.error());
  const auto replicas = WholeNumber(*body, "replicas", -1, 100000);
  if (!replicas) return ErrorResponse(replicas.error());
  if (*replicas < 0) return ErrorResponse(400, "the body must be {\"replicas\": N}");
  if (service->spec.name != name) return ScaleNumbers(call.view, name, static_cast<std::uint32_t>(*replicas));
  if (IsNumberOfSet(service->spec) && *replicas > 1)
    return ErrorResponse(400, fmt::format("{0} is a numbered replica of the service {1}; scale the service "
                                          "instead: homeostat scale {1}={2}",
                                          name, service->spec.set.name, *replicas));
  if (!service->spec.ipv4_address.empty() && *replicas > 1)
    return ErrorResponse(400, fmt::format("{} has an ipv4_address, which only one replica can have", name));
  if (service->spec.singleton != Singleton::kNone && *replicas > 1)
    return ErrorResponse(400, fmt::format("{} has x-singleton: it can be scaled only to 0 or 1", name));
  if (service->spec.cron && *replicas > 1)
    return ErrorResponse(
        400, fmt::format("{} has x-cron: it runs one replica at each scheduled time; 0 pauses it", name));
  if (const auto place = OnlyOneWrites(service->spec); place && *replicas > 1)
    return ErrorResponse(
        400, fmt::format(
                 "{} writes {}, and two replicas at a time can corrupt its data: nothing was changed. If the "
                 "replicas can safely share the data, set the count in the compose file: deploy.replicas: {}",
                 name, PlaceInWords(*place), *replicas));
  WriteCommand command;
  command.documents.emplace_back(ScaleKey(name), ScaleOverride{name, static_cast<std::uint32_t>(*replicas)});
  if (const auto fits = CheckQuotasAfter(DocumentMap(call.view), command.documents); !fits)
    return ErrorResponse(fits.error());
  command.note =
      fmt::format("{} is being scaled to {} replica{}", name, *replicas, *replicas == 1 ? "" : "s");
  return command;
}

ApiResult DeleteScale(const RouteCall& call) {
  const auto& name = call.path.at("service");
  if (!HasLive(call.view, ScaleKey(name)))
    return ErrorResponse(
        404, fmt::format("{} was not scaled with homeostat scale, so there is no override to remove", name));
  if (!NumbersIn(call.view, name).empty()) return ScaleNumbers(call.view, name, std::nullopt);
  WriteCommand command;
  command.documents.emplace_back(ScaleKey(name), std::monostate{});
  command.note = fmt::format("{} goes back to the replica count of its compose file", name);
  return command;
}

ApiResult PutQuota(const RouteCall& call) {
  const auto& subject = call.path.at("subject");
  const auto body = BodyObject(call, {"replicas", "cpu_millicores", "memory_bytes"});
  if (!body) return ErrorResponse(body.error());
  const auto replicas = WholeNumber(*body, "replicas", 0, 1'000'000);
  if (!replicas) return ErrorResponse(replicas.error());
  const auto cpu = WholeNumber(*body, "cpu_millicores", 0, 1ll << 40);
  if (!cpu) return ErrorResponse(cpu.error());
  const auto memory = WholeNumber(*body, "memory_bytes", 0, 1ll << 60);
  if (!memory) return ErrorResponse(memory.error());
  QuotaDoc quota{subject, static_cast<std::uint32_t>(*replicas), static_cast<std::uint64_t>(*cpu),
                 static_cast<std::uint64_t>(*memory)};
  if (quota.replicas_max == 0 && quota.cpu_millicores_max == 0 && quota.memory_bytes_max == 0)
    return ErrorResponse(400,
                         "a quota must set replicas, cpu_millicores or memory_bytes above 0; to remove all "
                         "its limits, delete the quota");
  if (!IsQuotaSubject(subject))
    return ErrorResponse(
        400,
        fmt::format("'{}' cannot have a quota: the subject must be 'services', 'batch' or 'service.NAME'",
                    subject));
  WriteCommand command;
  command.documents.emplace_back(QuotaKey(subject), quota);
  if (const auto fits = CheckQuotasAfter(DocumentMap(call.view), command.documents); !fits)
    return ErrorResponse(fits.error());
  command.note = fmt::format("{} is limited to {}", subject, QuotaWords(quota));
  constexpr std::string_view kOfOne = "service.";
  if (subject.starts_with(kOfOne) && FindService(call.view, subject.substr(kOfOne.size())) == nullptr)
    command.note += "; there is no service of that name now: the quota applies once one is deployed";
  return command;
}

ApiResult DeleteQuota(const RouteCall& call) {
  const auto& subject = call.path.at("subject");
  if (!HasLive(call.view, QuotaKey(subject)))
    return ErrorResponse(404, fmt::format("{} has no quota", subject));
  WriteCommand command;
  command.documents.emplace_back(QuotaKey(subject), std::monostate{});
  command.note = fmt::format("the quota of {} is removed", subject);
  return command;
}

ApiResult PutDrain(const RouteCall& call) {
  const auto node = FindNode(call.view, call.path.at("node"));
  if (!node) return ErrorResponse(404, node.error().message);
  WriteCommand command;
  command.documents.emplace_back(DrainKey((*node)->id), DrainOrder{(*node)->id});
  command.note = fmt::format("{} is being drained: its replicas move to other boxes where possible",
                             (*node)->meta->name);
  if (const std::string data = DataOnlyOn(call.view, (*node)->id); !data.empty())
    command.note += "; this data stays on the box: " + data;
  return command;
}

ApiResult DeleteDrain(const RouteCall& call) {
  const auto node = FindNode(call.view, call.path.at("node"));
  if (!node) return ErrorResponse(404, node.error().message);
  if (!HasLive(call.view, DrainKey((*node)->id))) {
    return ErrorResponse(404, fmt::format("{} is not drained", (*node)->meta->name));
  }
  WriteCommand command;
  command.documents.emplace_back(DrainKey((*node)->id), std::monostate{});
  command.note = fmt::format("{} is no longer drained, and accepts replicas again", (*node)->meta->name);
  return command;
}

ApiResult DeleteNode(const RouteCall& call) {
  const auto& view = call.view;
  const auto found = FindNodeToRemove(view, call.path.at("node"));
  if (!found) return ErrorResponse(404, found.error().message, found.error().code);
  const auto& [id, name] = *found;
  if (id == view.self)
    return ErrorResponse(
        409, fmt::format(
                 "{} is the node that received this request: to remove it, run homeostat leave on that box",
                 name));
  const auto runs = std::ranges::count_if(ReplicasOf(view), [&](const auto& row) { return row.node == id; });
  const Member* member = FindMember(view, id);
  const bool here = member != nullptr && IsPresent(member->state);
  if (here && (runs > 0 || !IsDrained(view, id)) && !call.HasFlag("force")) {
    return ErrorResponse(
        409, fmt::format("{0} is {1} and runs {2} replicas: homeostat leave on that box moves the replicas "
                         "away and stops the node; homeostat drain {0} only moves the replicas; --force "
                         "removes the node without draining, and its replicas are rescheduled on other boxes",
                         name, ToString(member->state), runs));
  }
  const std::string stored = DataOnlyOn(view, id);
  const auto objects_survive = CheckObjectsSurviveRemoval(view, id, name);
  const bool refuses =
      !objects_survive || ((here || call.HasFlag("ask")) && !stored.empty() && !call.HasFlag("force"));
  if (refuses && !call.HasFlag("confirm"))
    return RefuseLoss(name, stored,
                      objects_survive ? "--yes or --force removes the box" : "--yes removes the box",
                      objects_survive);
  WriteCommand command;
  command.documents.emplace_back(NodeKey(id), std::monostate{});
  for (auto& write : ObjectWritesOfRemoval(view, id)) command.documents.push_back(std::move(write));
  if (HasLive(view, StartNoteOf(id).Key())) command.documents.push_back(StartNoteOf(id).Remove());
  if (HasLive(view, DrainKey(id))) command.documents.emplace_back(DrainKey(id), std::monostate{});
  if (HasLive(view, LabelNote(id).Key())) command.documents.push_back(LabelNote(id).Remove());
  command.note = fmt::format("{} is removed: its key is no longer trusted", name);
  if (!objects_survive) command.note += "; objects that were stored only on that box are lost";
  if (member != nullptr && member->state == MemberState::kAgentDown)
    command.note +=
        "; start the agent on that box once more (homeostat up), so that it removes its remaining replicas "
        "and networks";
  if (!stored.empty())
    command.note += "; the cluster loses the data that only that box had: " + stored +
                    ". The files stay on its disk. To get a volume back, pack the content of volumes/NAME in "
                    "its data directory with tar. Then run the homeostat commands: stop SERVICE; volume rm "
                    "NAME; volume import NAME FILE; start SERVICE";
  return command;
}

ApiResult PostRestored(const RouteCall& call) {
  const auto node = FindNode(call.view, call.path.at("node"));
  if (!node) return ErrorResponse(404, node.error().message);
  const Member& box = **node;
  // Else the next disk that starts with its id would be accepted, whichever it is.
  if (!IsPresent(box.state))
    return ErrorResponse(
        409,
        fmt::format("{} is unreachable: start it from the restored disk first, then run this command again",
                    box.meta->name));
  if (StartRankOf(*box.meta).claimed || !HasLive(call.view, StartNoteOf(box.id).Key()))
    return ErrorResponse(409, fmt::format("{} already uses the data on its disk: this command is needed only "
                                          "after a box's disk was restored from a snapshot",
                                          box.meta->name));
  WriteCommand command;
  command.documents.push_back(StartNoteOf(box.id).Remove());
  command.note = fmt::format("{} now uses the data on its current disk; the box's address is {}",
                             box.meta->name, box.meta->address.ToString());
  return command;
}

ApiResult PostLeave(const RouteCall& call) {
  if (!call.HasFlag("shutdown") && !call.HasFlag("confirm")) {
    const std::string stored = DataLeftBehind(call.view, call.HasFlag("now"));
    const auto objects_survive = CheckObjectsSurviveLeaving(call.view, call.HasFlag("now"));
    if (!stored.empty() || !objects_survive)
      return RefuseLoss(NodeName(call.view, call.view.self), stored, "--yes lets the box leave",
                        objects_survive);
  }
  return LeaveCommand{call.HasFlag("now"), call.HasFlag("shutdown")};
}

ApiResult HeadBundle(const RouteCall& call) {
  const auto digest = DigestIn(call);
  if (!digest) return ErrorResponse(digest.error());
  return SendBundleCommand{*digest, true};
}

ApiResult GetBundle(const RouteCall& call) {
  const auto digest = DigestIn(call);
  if (!digest) return ErrorResponse(digest.error());
  return SendBundleCommand{*digest, false};
}

ApiResult PutBundle(const RouteCall& call) {
  const auto digest = DigestIn(call);
  if (!digest) return ErrorResponse(digest.error());
  return StoreBundleCommand{*digest};
}

}  // namespace hs

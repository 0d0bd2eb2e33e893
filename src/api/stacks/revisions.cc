#include "api/stacks/revisions.h"

#include <algorithm>

#include "api/find.h"
#include "api/stacks/failed_rollouts.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/format_check.h"
#include "core/intent/identities.h"
#include "core/intent/keys.h"
#include "core/intent/numbers.h"
#include "core/intent/origin.h"
#include "core/intent/versions.h"
#include "core/model/members.h"
#include "core/model/notes.h"
#include "core/model/sleep.h"
#include "core/network/kept_addresses.h"

namespace hs {
namespace {

constexpr std::size_t kOriginBytesMax = 8192;

bool AllKnowFormatOf(const DocumentBody& body, const NodeView& view, const Documents& documents) {
  MemberTable members;
  for (const Member& member : view.members) members.emplace(member.id, member);
  return CheckFormats({{"", body}}, documents, members).has_value();
}

bool AllKnowIdentities(const NodeView& view, const Documents& documents) {
  StackSpec fourth_format;
  fourth_format.services.emplace_back().numbering = Numbering::kFromOne;
  return AllKnowFormatOf(fourth_format, view, documents);
}

// With any number of replicas, since `scale` changes that without a revision.
bool MayKeepAddresses(const StackSpec& stack) {
  if (std::ranges::any_of(stack.services, IsNumbered)) return true;  // its numbers may make members of others
  std::set<std::uint64_t> images;
  return std::ranges::any_of(stack.services, [&](const ServiceSpec& spec) {
    return spec.container && CanKeepAddress(spec, 1) && !images.insert(ImageOf(*spec.container)).second;
  });
}

}  // namespace

bool AllKeepNotes(const NodeView& view, const Documents& documents) {
  return AllKnowFormatOf(SecretDoc{}, view, documents);
}

Documents DocumentMap(const NodeView& view) {
  Documents out;
  for (const auto& document : view.documents) out.emplace(document.key, document);
  return out;
}

Documents DocumentsAfter(const NodeView& view, const Writes& writes) {
  Documents documents = DocumentMap(view);
  Stamp newest{view.wall_ms, 0, view.self};
  for (const Document& document : view.documents) newest = std::max(newest, document.stamp);
  newest.wall_ms += 1;
  for (const auto& [key, body] : writes) documents[key] = Document{key, newest, body, {}};
  return documents;
}

RevisionWriter WriterOf(const NodeView& view) {
  RevisionWriter::Facts facts{.revisions_kept = view.tunables.revisions_kept};
  for (const ReplicaRow& row : ReplicasOf(view)) facts.running.insert(row.status->spec);
  for (const DesiredService& service : view.services) {
    if (!service.fallback.empty()) facts.running.insert(service.hash);  // also while it sleeps or is stopped
  }
  Documents documents = DocumentMap(view);
  if (AllKeepNotes(view, documents))
    facts.failure = [&view](const std::string& stack) { return WhyNotRolledOut(view, stack); };
  return {std::move(documents), std::move(facts)};
}

bool IsUnchanged(const NodeView& view, const SecretDoc& fresh) {
  const auto found = std::ranges::find(view.documents, SecretKey(fresh.name), &Document::key);
  const auto* present = found == view.documents.end() ? nullptr : std::get_if<SecretDoc>(&found->body);
  return present != nullptr && view.has_text && view.has_text(*present, fresh.sealed);
}

void RestartForFormerFolders(const NodeView& view, const Documents& documents, std::uint64_t again,
                             StackSpec& stack) {
  std::map<std::string, Digest> brought;  // by volume
  for (const DesiredService& service : view.services) {
    const auto has_started = [&](const ReplicaRow& row) { return row.status->spec == service.hash; };
    if (service.stack != stack.name || std::ranges::none_of(ReplicasOf(view, service.spec.name), has_started))
      continue;
    for (const Mount& mount : service.spec.mounts) {
      if (mount.kind == MountKind::kVolume && mount.content) brought[mount.source] = mount.content;
    }
  }
  const auto has_other_files = [&](const Mount& mount) {
    return mount.kind == MountKind::kVolume && mount.content && brought.contains(mount.source) &&
           brought.at(mount.source) != mount.content;
  };
  const std::vector<ServiceSpec> versions = VersionsOf(documents, stack, again);
  for (std::size_t i = 0; i < versions.size(); ++i) {
    const SpecHash version = HashOf(versions[i]);
    const auto runs = [&](const ReplicaRow& row) {
      return row.status->spec == version && IsServing(*row.status);
    };
    if (std::ranges::any_of(versions[i].mounts, has_other_files) &&
        std::ranges::any_of(ReplicasOf(view, versions[i].name), runs))
      std::ranges::find(stack.services, StoredNameOf(versions[i]), &ServiceSpec::name)->generation =
          versions[i].generation + 1;
  }
}

void KeepFallbacks(const NodeView& view, std::uint64_t present, const std::set<std::string>& untouched,
                   WriteCommand& command) {
  const auto& [key, body] = command.documents.back();
  const StackSpec& stack = std::get<StackSpec>(body);
  const std::uint64_t revision = ParseKey(key)->revision;
  const Documents documents = DocumentMap(view);
  Writes notes;
  VersionsOf(documents, stack, present, [&](ServiceSpec& spec) {
    const DesiredService* service = FindService(view, spec.name);
    const FallbackDoc* note = FallbackOf(documents, spec.name);
    if (service == nullptr || service->stack != stack.name || service->fallback.empty() || note == nullptr ||
        !untouched.contains(StoredNameOf(spec)))
      return;
    notes.emplace_back(FallbackKey(spec.name),
                       FallbackDoc{spec.name, revision, HashOf(spec), note->to, note->cause, note->replica});
    spec = service->spec;  // others may restart with it
  });
  // Before the stack: the write is answered with the stamp of the last one.
  command.documents.insert(command.documents.begin(), notes.begin(), notes.end());
}

std::optional<DataPlace> OnlyOneWrites(const ServiceSpec& spec) {
  if (spec.replicas > 1 || ScalesOut(spec) || spec.global) return std::nullopt;
  const auto volume = WrittenPlace(spec, PlaceKind::kVolume);
  return volume ? volume : WrittenPlace(spec, PlaceKind::kBoxPath);
}

Result<void> CheckVolumesRemain(const Documents& documents, const Revision& revision,
                                const Revision& present) {
  std::set<std::string> in_use;
  for (const ServiceSpec& spec : WithNumbers(documents, present.spec())) {
    for (std::string& volume : BindingVolumes(spec)) in_use.insert(std::move(volume));
  }
  for (const ServiceSpec& spec : WithNumbers(documents, revision.spec())) {
    for (const std::string& volume : BindingVolumes(spec)) {
      const bool never_made = !documents.contains(VolumeKey(volume)) && (spec.replicas == 0 || spec.cron);
      if (in_use.contains(volume) || never_made || FindVolume(documents, volume) != nullptr) continue;
      return BadInput("revision " + std::to_string(revision.number) + " uses the volume " + volume +
                      ", which does not exist: " + spec.name +
                      " would start with an empty volume. Nothing was changed. Create the volume first, with "
                      "homeostat volume import or volume create");
    }
  }
  return {};
}

Result<void> NoteOrigin(const RouteCall& call, const StackSpec& stack, WriteCommand& command) {
  const auto word = [&](const char* key) {
    const auto found = call.query.find(key);
    return found == call.query.end() ? std::string() : found->second;
  };
  const Origin from{word("directory"), word("root_commit"), word("remote"), word("path")};
  if (from.directory.empty()) return {};
  const auto note = OriginNote(stack.name);
  if (note.Body(from).sealed.size() > kOriginBytesMax)
    return BadInput("the path of the compose file is longer than 8192 bytes");
  const Documents documents = DocumentMap(call.view);
  const std::optional<Origin> before = note.In(documents);
  if (const Document* deployed = FindStack(call.view, stack.name);
      deployed != nullptr && call.HasFlag("named_by_folder")) {
    const Origin deployed_from = before.value_or(Origin{});
    const auto& written =
        std::get<StackSpec>(command.documents.back().second);  // with its names in the cluster
    if (auto same = CheckSameProject(std::get<StackSpec>(deployed->body), deployed_from, written, from);
        !same)
      return same;
  }
  if (before == from || !AllKeepNotes(call.view, documents)) return {};
  command.documents.insert(command.documents.begin(), note.Write(from));
  return {};
}

void AddIdentityNotes(const NodeView& view, const std::string& stack, WriteCommand& command) {
  const Documents documents = DocumentMap(view);
  const std::vector<DesiredService> after = DesiredServices(DocumentsAfter(view, command.documents));
  for (const std::string& remark : HostnameRemarks(documents, after, stack)) command.note += "; " + remark;
  // A box of an earlier version would start the replica under another name than the noted one.
  if (!AllKnowIdentities(view, documents)) return;
  const Writes notes = IdentityWrites(documents, DesiredServices(documents), after);
  command.documents.insert(command.documents.begin(), notes.begin(), notes.end());
}

std::vector<std::string> DropUnavailableAddresses(const NodeView& view, StackSpec& stack) {
  std::vector<std::string> warnings;
  const auto asks = [](const ServiceSpec& spec) { return !spec.ipv4_address.empty(); };
  if (std::ranges::none_of(stack.services, asks)) return warnings;
  const Documents documents = DocumentMap(view);
  RevisionWriter writer = WriterOf(view);
  writer.Deploy(stack);
  const std::vector<DesiredService> before = DesiredServices(documents);
  const std::vector<DesiredService> after = DesiredServices(DocumentsAfter(view, writer.writes()));
  for (ServiceSpec& spec : stack.services) {
    const DesiredService* service = FindDesired(after, spec.name);
    if (!asks(spec) || service == nullptr) continue;
    const DesiredService* deployed = FindDesired(before, spec.name);
    const bool supported =
        (deployed != nullptr && asks(deployed->spec)) || AllKnowIdentities(view, documents);
    const std::string why = supported ? WhyAddressIsNotFree(documents, before, after, *service)
                                      : "it needs homeostat 0.4.0 on every box";
    if (why.empty()) continue;
    warnings.push_back("the ipv4_address " + spec.ipv4_address + " of " + spec.name +
                       " has no effect: " + why);
    spec.ipv4_address.clear();
  }
  return warnings;
}

void NoteOwnAddresses(const NodeView& view, WriteCommand& command) {
  const StackSpec& stack = std::get<StackSpec>(command.documents.back().second);
  if (!MayKeepAddresses(stack)) return;
  const Documents documents = DocumentMap(view);
  auto stacks = RevisionsOf(documents);
  for (const Revision& revision : stacks[stack.name])
    if (MayKeepAddresses(revision.spec())) return;
  for (const NotedIdentity& note : TypedNote<NotedIdentity>::All(documents))
    if (note.stack == stack.name && IsKeptAddress(note.identity.address)) return;
  StackSpec third_format;
  third_format.services.emplace_back().dnsrr = true;
  if (!AllKnowFormatOf(third_format, view, documents)) return;
  command.documents.insert(command.documents.begin(), OwnAddressesNote(stack.name).Write({}));
}

}  // namespace hs

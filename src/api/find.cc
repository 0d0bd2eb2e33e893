#include "api/find.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <functional>
#include <iterator>
#include <map>

#include "api/data/objects_at_stake.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/closed_ports.h"
#include "core/intent/keys.h"
#include "core/model/numbered.h"
#include "core/model/places.h"

namespace hs {
namespace {

constexpr WallMs kReturnToldMs = 86'400'000;  // of a volume that came back: a day

const NodeReport* ReportIn(const std::shared_ptr<const RecordBody>& body) {
  return body == nullptr ? nullptr : std::get_if<NodeReport>(body.get());
}

bool IsGone(const Member* member) {
  return member == nullptr || member->state == MemberState::kDead || member->state == MemberState::kLeft;
}

// The box stays agent-down after that, and its last report still lists the replica.
bool EndedWithItsShim(const NodeView& view, const Member& member, const ReplicaStatus& status) {
  if (member.state != MemberState::kAgentDown) return false;
  const std::string name = ReplicaName(status.service, status.id);
  return std::ranges::any_of(view.events, [&](const auto& body) {
    const auto* event = body == nullptr ? nullptr : std::get_if<Event>(body.get());
    return event != nullptr && event->kind == "plan.lost" && event->subject == name &&
           event->reason.code == ReasonCode::kShimPortRefuses && event->at_ms >= status.since_ms;
  });
}

// `service`: null for all services.
std::vector<ReplicaRow> SortedReplicaRows(const NodeView& view, const std::string* service) {
  std::vector<ReplicaRow> rows;
  for (const auto& [node, body] : view.reports) {
    const auto* report = ReportIn(body);
    const auto* member = FindMember(view, node);
    if (report == nullptr || IsGone(member)) continue;
    for (const auto& status : report->replicas) {
      if (service != nullptr && status.service != *service) continue;
      const bool outdated =
          member->state == MemberState::kUnreachable || EndedWithItsShim(view, *member, status);
      rows.push_back({&status, node, member, outdated});
    }
  }
  std::ranges::sort(rows, [](const ReplicaRow& a, const ReplicaRow& b) {
    return std::tie(a.status->service, a.member->meta->name, a.status->id) <
           std::tie(b.status->service, b.member->meta->name, b.status->id);
  });
  return rows;
}

}  // namespace

bool HasLive(const NodeView& view, const std::string& key) {
  const auto it = std::ranges::find(view.documents, key, &Document::key);
  return it != view.documents.end() && !it->IsTombstone();
}

std::vector<ReplicaRow> ReplicasOf(const NodeView& view) { return SortedReplicaRows(view, nullptr); }

std::vector<ReplicaRow> ReplicasOf(const NodeView& view, const std::string& service) {
  return SortedReplicaRows(view, &service);
}

const Member* FindMember(const NodeView& view, NodeId id) {
  const auto it = std::ranges::lower_bound(view.members, id, {}, &Member::id);
  return it == view.members.end() || it->id != id ? nullptr : &*it;
}

Error SeveralNodes(const NodeView& view, std::string_view word, const std::vector<const Member*>& found) {
  std::vector<std::string> each;
  for (const Member* member : found) {
    const bool removed = !IsPresent(member->state) && IsRemoved(view, member->id);
    each.push_back(fmt::format("{} ({})", member->id.Short(), removed ? "removed" : ToString(member->state)));
  }
  return {Reaction::kFixInput,
          fmt::format("'{}' matches {} nodes: {}; use the id", word, found.size(), fmt::join(each, ", "))};
}

Result<const Member*> FindNode(const NodeView& view, std::string_view word) {
  std::vector<const Member*> exact, prefixed;
  for (const auto& member : view.members) {
    const std::string hex = member.id.Hex();
    if (member.meta->name == word || hex == word || member.meta->address.ToString() == word)
      exact.push_back(&member);
    if (word.size() >= 4 && hex.starts_with(word)) prefixed.push_back(&member);
  }
  // A box that was replaced may have left its name behind: the one that is here is meant, else one that may
  // return.
  const auto prefer = [&exact](auto good) {
    if (std::ranges::any_of(exact, good)) std::erase_if(exact, std::not_fn(good));
  };
  prefer([](const Member* m) { return IsPresent(m->state); });
  prefer([](const Member* m) { return m->state != MemberState::kLeft; });
  auto& found = exact.empty() ? prefixed : exact;
  if (found.size() == 1) return found.front();
  std::vector<std::string> names;
  for (const auto& member : view.members) {
    if (member.state != MemberState::kLeft) names.push_back(member.meta->name);
  }
  std::ranges::sort(names);
  if (found.empty())
    return BadInput(fmt::format("no node '{}'; there are: {}", word, fmt::join(names, ", ")));
  return std::unexpected(SeveralNodes(view, word, found));
}

const DesiredService* FindService(const NodeView& view, std::string_view name) {
  const auto it = std::ranges::find_if(view.services, [&](const auto& s) { return s.spec.name == name; });
  return it == view.services.end() ? nullptr : &*it;
}

std::string ServiceMeant(const NodeView& view, const std::string& word) {
  if (FindService(view, word) != nullptr) return word;
  const auto short_name = [](const DesiredService& service) -> const std::string& {
    return NameInFile(service.spec);
  };
  std::vector<std::string> found;
  for (const DesiredService& service : view.services) {
    const std::string& name = short_name(service);
    if (name == word || service.stack + "/" + name == word) found.push_back(service.spec.name);
    if (!IsNumberOfSet(service.spec)) continue;
    const NumberedSet& set = service.spec.set;
    if (set.name == word) return word;
    if ((set.name_in_file == word || service.stack + "/" + set.name_in_file == word) &&
        std::ranges::count(found, set.name) == 0)
      found.push_back(set.name);
  }
  return found.size() == 1 ? found.front() : word;
}

const Shortage* ShortageOf(const NodeView& view, const DesiredService& service) {
  const Shortage* found = nullptr;
  for (const Shortage& shortage : view.steady.shortages) {
    if (shortage.service != service.spec.name) continue;
    if (shortage.of != ShortOf::kVersion) {
      if (found == nullptr || shortage.memory_missing_bytes > 0) found = &shortage;
      continue;
    }
    const auto rows = ReplicasOf(view, service.spec.name);
    const bool wanted_ails = std::ranges::any_of(rows, [&](const ReplicaRow& row) {
      return row.status->spec == service.hash && row.status->health != Health::kHealthy;
    });
    // Or the wanted version has not started: it has no place, or a service that it depends on failed.
    const auto is_wanted = [&](const ReplicaRow& row) { return row.status->spec == service.hash; };
    if (wanted_ails || (!rows.empty() && std::ranges::none_of(rows, is_wanted))) return &shortage;
  }
  return found;
}

std::optional<ReplicaRow> FindReplica(const NodeView& view, std::string_view name) {
  for (const auto& row : ReplicasOf(view)) {
    if (ReplicaName(row.status->service, row.status->id) == name) return row;
  }
  return std::nullopt;
}

std::vector<std::string> StackNames(const NodeView& view) {
  std::vector<std::string> names;
  for (const auto& document : view.documents) {
    if (const auto* stack = std::get_if<StackSpec>(&document.body)) names.push_back(stack->name);
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

const Document* FindStack(const NodeView& view, std::string_view name) {
  const Document* newest = nullptr;
  for (const auto& document : view.documents) {
    const auto* stack = std::get_if<StackSpec>(&document.body);
    if (stack == nullptr || stack->name != name) continue;
    if (newest == nullptr || newest->stamp < document.stamp) newest = &document;
  }
  return newest;
}

bool IsDrained(const NodeView& view, NodeId node) {
  return std::ranges::any_of(view.documents, [&](const Document& document) {
    const auto* order = std::get_if<DrainOrder>(&document.body);
    return order != nullptr && order->node == node;
  });
}

bool IsRemoved(const NodeView& view, NodeId node) {
  const auto it = std::ranges::find(view.documents, NodeKey(node), &Document::key);
  return it != view.documents.end() && it->IsTombstone();
}

const char* WordForAbsentBox(const NodeView& view, NodeId node) {
  const auto it = std::ranges::find(view.documents, NodeKey(node), &Document::key);
  return it != view.documents.end() && !it->IsTombstone() ? "unseen" : "removed";
}

std::vector<NodeDoc> UnseenBoxes(const NodeView& view) {
  std::vector<NodeDoc> boxes;
  for (const Document& document : view.documents) {
    const auto* box = std::get_if<NodeDoc>(&document.body);
    if (box == nullptr || FindMember(view, box->node) != nullptr) continue;
    if (std::ranges::none_of(view.members,
                             [box](const Member& member) { return member.meta->name == box->name; }))
      boxes.push_back(*box);
  }
  return boxes;
}

const NodeReport* ReportOf(const NodeView& view, NodeId node) {
  const auto it = view.reports.find(node);
  return it == view.reports.end() ? nullptr : ReportIn(it->second);
}

namespace {

std::vector<NodesSaying> Together(const NodeView& view, std::string NodeReport::*words) {
  std::map<std::string, std::vector<std::string>> by_words;
  for (const Member& member : view.members) {
    const NodeReport* report = ReportOf(view, member.id);
    if (report == nullptr || !IsPresent(member.state) || (report->*words).empty()) continue;
    by_words[report->*words].push_back(member.meta->name);
  }
  std::vector<NodesSaying> out;
  for (auto& [what, nodes] : by_words) {
    std::ranges::sort(nodes);
    out.push_back({what, std::move(nodes)});
  }
  return out;
}

}  // namespace

std::vector<NodesSaying> DoorTroubles(const NodeView& view) {
  auto troubles = Together(view, &NodeReport::door_error);
  for (auto& trouble : troubles) {
    const bool is_about_services = std::ranges::any_of(view.members, [&](const Member& member) {
      const NodeReport* report = ReportOf(view, member.id);
      return report != nullptr && report->door_error == trouble.what && !report->door_services.empty();
    });
    trouble.what.insert(
        0, is_about_services ? "the door cannot serve a route or port: " : "the door does not work: ");
  }
  return troubles;
}

std::vector<NodesSaying> ReportedTroubles(const NodeView& view) {
  std::vector<NodesSaying> troubles;
  std::map<Condition, std::vector<std::string>> boxes;
  for (const Member& member : view.members) {
    const NodeReport* report = ReportOf(view, member.id);
    if (report == nullptr || !IsPresent(member.state)) continue;
    for (const Condition& trouble : report->troubles) boxes[trouble].push_back(member.meta->name);
  }
  for (auto& [trouble, nodes] : boxes) {
    std::ranges::sort(nodes);
    troubles.push_back({trouble.message, std::move(nodes), trouble.reason});
  }
  return troubles;
}

std::string BeganFromBackup(const VolumeDoc& volume) {
  if (volume.copy.empty() && !volume.name.contains('.'))  // a project folder is named STACK.PATH
    return fmt::format("the volume {} was restored here by hand", volume.name);
  if (volume.copy.empty())
    return fmt::format(
        "the folder {} was recreated here from the deployed files; no service is known to have changed it",
        volume.name);
  return fmt::format("the volume {} was restored here from a backup made {}", volume.name,
                     WhenText(volume.copied_ms));
}

std::vector<const VolumeDoc*> KeptBeside(const NodeView& view, const std::string& volume) {
  std::vector<const VolumeDoc*> kept;
  for (const Document& document : view.documents) {
    const auto* other = std::get_if<VolumeDoc>(&document.body);
    if (other != nullptr && other->name.starts_with(volume + ".kept-")) kept.push_back(other);
  }
  return kept;
}

std::vector<NodesSaying> ContainmentNotes(const NodeView& view) {
  auto notes = Together(view, &NodeReport::containment);
  std::ranges::move(ForgottenBoxNotes(view), std::back_inserter(notes));
  for (const Document& document : view.documents) {
    const auto* used = std::get_if<VolumeDoc>(&document.body);
    if (used == nullptr || used->before || IsHold(used->name)) continue;
    for (const VolumeDoc* kept : KeptBeside(view, used->name)) {
      const std::string what =
          kept->box == used->box
              ? fmt::format("keeps the previous content of the volume {} under the name {}", used->name,
                            kept->name)
              : fmt::format("has a separate copy of the volume {}, kept as {}; services use the copy on {}",
                            used->name, kept->name, NodeName(view, used->box));
      notes.push_back({fmt::format("{}. The unused copy may contain writes that the volume in use lacks: "
                                   "'homeostat volume export {}' saves it",
                                   what, kept->name),
                       {NodeName(view, kept->box)}});
    }
  }
  for (const Document& document : view.documents) {
    const auto* volume = std::get_if<VolumeDoc>(&document.body);
    const bool returned =
        volume != nullptr && volume->before && volume->state == VolumeState::kHere && !IsHold(volume->name);
    if (!returned || view.wall_ms - document.stamp.wall_ms > kReturnToldMs) continue;
    notes.push_back({fmt::format("{}; {} keeps its old copy of the data", BeganFromBackup(*volume),
                                 NodeName(view, volume->before)),
                     {NodeName(view, volume->box)}});
  }
  const auto mark = std::ranges::find(view.documents, ClosedPortsKey(), &Document::key);
  const auto open = LeftOpen(view.services, mark == view.documents.end() ? nullptr : &*mark);
  if (!open.empty()) {
    notes.push_back({fmt::format("deployed by an earlier version of Homeostat: the ports of its processes "
                                 "are open to the whole network until it is deployed again"),
                     open});
  }
  return notes;
}

std::string ToText(const NodesSaying& saying) {
  return fmt::format("{}: {}", fmt::join(saying.nodes, ", "), saying.what);
}

bool HasBundle(const NodeView& view, const Digest& digest) {
  return std::ranges::any_of(view.reports, [&](const auto& entry) {
    const NodeReport* report = ReportIn(entry.second);
    return report != nullptr && std::ranges::binary_search(report->bundles, digest);
  });
}

std::string NodeName(const NodeView& view, NodeId id) {
  const auto* member = FindMember(view, id);
  if (member != nullptr && !member->meta->name.empty()) return member->meta->name;
  // One that this cluster has not met since all of its boxes were lost.
  const auto document = std::ranges::find(view.documents, NodeKey(id), &Document::key);
  const auto* known = document == view.documents.end() ? nullptr : std::get_if<NodeDoc>(&document->body);
  return known == nullptr || known->name.empty() ? id.Short() : known->name;
}

ServiceCount CountService(const NodeView& view, const DesiredService& service) {
  ServiceCount count{.desired = service.replicas};
  for (const auto& [node, body] : view.reports) {
    const auto* report = ReportIn(body);
    if (report == nullptr) continue;
    const Member* member = nullptr;  // looked up for boxes that have some
    for (const auto& status : report->replicas) {
      if (status.service != service.spec.name) continue;
      if (status.state == ReplicaState::kDone && (service.done || status.spec != service.hash)) continue;
      if (member == nullptr) member = FindMember(view, node);
      if (IsGone(member) || member->state == MemberState::kUnreachable) break;
      if (EndedWithItsShim(view, *member, status)) continue;
      if (status.state == ReplicaState::kRunning) ++count.running;
      if (status.state == ReplicaState::kPreparing || status.state == ReplicaState::kStarting)
        ++count.starting;
      if (status.health == Health::kHealthy) ++count.healthy;
    }
  }
  for (const RegionSeen& region : view.regions) {
    const auto* summary =
        region.summary == nullptr ? nullptr : std::get_if<RegionReport>(region.summary.get());
    if (view.joined || region.region == view.region || summary == nullptr) continue;
    const auto summed =
        std::ranges::lower_bound(summary->services, service.spec.name, {}, &ServiceInRegion::service);
    if (summed == summary->services.end() || summed->service != service.spec.name) continue;
    for (const ServiceAtNode& at : summed->nodes) count.running += at.running;
    count.healthy += summed->healthy;
    count.starting += summed->starting;
  }
  return count;
}

bool IsAbout(std::string_view subject, std::string_view asked) {
  if (subject == asked) return true;
  constexpr std::size_t kIdDigits = 8;  // ReplicaName
  if (!subject.starts_with(asked) || subject.size() != asked.size() + 1 + kIdDigits) return false;
  const std::string_view id = subject.substr(asked.size() + 1);
  return subject[asked.size()] == '-' && id.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::vector<const Event*> EventsAbout(const NodeView& view, const std::vector<std::string>& subjects,
                                      std::size_t count) {
  std::vector<const Event*> found;
  for (auto it = view.events.rbegin(); it != view.events.rend() && found.size() < count; ++it) {
    const auto* event = *it == nullptr ? nullptr : std::get_if<Event>(it->get());
    const auto fits = [&](const std::string& asked) { return IsAbout(event->subject, asked); };
    if (event != nullptr && std::ranges::any_of(subjects, fits)) found.push_back(event);
  }
  return found;
}

std::vector<Role> RolesOf(const NodeView& view, const Member& member) {
  std::vector<Role> roles;
  if (!IsPresent(member.state)) return roles;
  for (const RoleRow& row : RoleTable()) {
    // Two nodes may claim control for a moment; what counts here is whom this node follows.
    const bool one = row.role == Role::kController && view.controller && view.regions.empty();
    const bool has = one ? view.controller == member.id : member.meta->roles.*row.claim;
    if (has) roles.insert(roles.begin(), row.role);
  }
  return roles;
}

const RoleHeld* HeldBy(const NodeView& view, NodeId node, Role role) {
  const NodeReport* report = ReportOf(view, node);
  if (report == nullptr) return nullptr;
  const auto held = std::ranges::find(report->roles, role, &RoleHeld::role);
  return held == report->roles.end() ? nullptr : &*held;
}

std::string WhenText(WallMs wall_ms) {
  const std::time_t seconds = static_cast<std::time_t>(wall_ms / 1000);
  std::tm parts{};
  if (wall_ms <= 0 || ::gmtime_r(&seconds, &parts) == nullptr) return "an unknown time";
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", parts);
}

std::set<NodeId> BoxesClosedToWork(const NodeView& view) {
  std::set<NodeId> nodes;
  for (const Member& member : view.members) {
    if (IsDrained(view, member.id) || IsBarred(member.meta->labels, Role::kWorker)) nodes.insert(member.id);
  }
  return nodes;
}

}  // namespace hs

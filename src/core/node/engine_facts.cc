#include "core/node/engine_facts.h"

#include <algorithm>
#include <map>

#include "core/intent/engine_notes.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "core/model/shutdown_label.h"
#include "core/node/node_impl.h"

namespace hs {
namespace {

// What a view and a node both have.
struct EngineSources {
  std::function<const Document*(const std::string& key)> find;
  std::function<const RecordBody*(NodeId)> report;
  std::function<bool(NodeId)> counts;      // a box that is no member as far as this node knows
  std::vector<const Document*> documents;  // at least those of nodes, rosters and mirrors
  std::vector<const Member*> members;
};

std::string EngineNeed(Engine engine, const std::vector<DesiredService>& services,
                       const std::vector<const Document*>& documents) {
  for (const DesiredService& service : services) {
    const ServiceSpec& spec = service.spec;
    if (engine == Engine::kBus) {
      if (spec.bus) return spec.name + " uses the bus";
    } else if (spec.singleton == Singleton::kFence) {
      return spec.name + " has x-singleton: fence";
    } else if (service.bond.survives) {
      return spec.name + " has x-survive";
    }
  }
  const auto is_mirror = [](const Document* document) { return MirrorOrderIn(document).has_value(); };
  return engine == Engine::kEtcd && std::ranges::any_of(documents, is_mirror) ? "a volume is mirrored" : "";
}

EngineBox EngineBoxOf(Engine engine, const Member& member, const EngineSources& sources) {
  const auto zone = member.meta->labels.find("zone");
  const Document* drain = sources.find(DrainKey(member.id));
  EngineBox box{.id = member.id,
                .name = BoxName(member),
                .zone = zone == member.meta->labels.end() ? "" : zone->second,
                .present = IsPresent(member.state),
                .leaving = drain != nullptr && !drain->IsTombstone(),
                .unfit = IsShuttingDown(*member.meta) || member.meta->roles.disk != DiskFault::kNone};
  const RecordBody* report = box.present ? sources.report(member.id) : nullptr;
  if (report == nullptr) return box;
  for (const EngineStatus& status : std::get<NodeReport>(*report).engines) {
    if (status.engine == engine) box.status = status;
  }
  return box;
}

void GatherEngineFacts(Engine engine, const EngineSources& sources, EngineFacts& facts) {
  std::map<NodeId, EngineBox> boxes;
  for (const Document* document : sources.documents) {
    auto roster = ReadRoster(*document);
    if (roster && roster->engine == engine) facts.rosters.push_back(*std::move(roster));
  }
  std::ranges::sort(facts.rosters, {}, &Roster::generation);
  for (const Document* document : sources.documents) {
    const auto* node = std::get_if<NodeDoc>(&document->body);
    if (node == nullptr) continue;
    const auto has_seat = [&](const Roster& roster) {
      return roster.phase != RosterPhase::kOver && SeatOf(roster, node->node) != nullptr;
    };
    if (sources.counts(node->node) || std::ranges::any_of(facts.rosters, has_seat))
      boxes[node->node] = {.id = node->node, .name = node->name};
  }
  for (const Member* member : sources.members) {
    const Document* key = sources.find(NodeKey(member->id));
    // A box of version 0.2 neither runs a member nor seeds any.
    const bool takes_part = FormatOfVersion(member->meta->version) > kFormatSecond;
    if (member->state == MemberState::kLeft || (key != nullptr && key->IsTombstone())) {
      boxes.erase(member->id);
    } else if (takes_part || boxes.contains(member->id)) {
      boxes[member->id] = EngineBoxOf(engine, *member, sources);
    }
  }
  for (auto& [id, box] : boxes) facts.boxes.push_back(std::move(box));
}

}  // namespace

EngineFacts FactsOf(Engine engine, const NodeView& view) {
  EngineSources sources;
  sources.find = [&](const std::string& key) {
    const auto found = std::ranges::lower_bound(view.documents, key, {}, &Document::key);
    return found == view.documents.end() || found->key != key ? nullptr : &*found;
  };
  sources.report = [&](NodeId id) {
    const auto found = view.reports.find(id);
    return found == view.reports.end() ? nullptr : found->second.get();
  };
  sources.counts = [](NodeId) { return false; };
  for (const Document& document : view.documents) sources.documents.push_back(&document);
  for (const Member& member : view.members) sources.members.push_back(&member);
  EngineFacts facts{.need = EngineNeed(engine, view.services, sources.documents),
                    .self = view.self,
                    .partial = !view.regions.empty() && !view.joined};
  GatherEngineFacts(engine, sources, facts);
  return facts;
}

// A node that leaves waits for the successors of its members, but not for one that fails again and again.
bool Node::Impl::HandsSeatsOver() {
  constexpr Duration kHandOverMax = 90s;
  parting_since_ =
      departure_.stage() == Departure::Stage::kDraining ? std::min(parting_since_, now_.mono) : kNever;
  if (parting_since_ == kNever || now_.mono > parting_since_ + kHandOverMax) return false;
  return IsSeatMoving(kEtcdRules, FactsOf(Engine::kEtcd), self_) ||
         IsSeatMoving({.engine = Engine::kBus}, FactsOf(Engine::kBus), self_);
}

EngineFacts Node::FactsOf(Engine engine) const { return impl_->FactsOf(engine); }

EngineFacts Node::Impl::FactsOf(Engine engine) const {
  EngineSources sources;
  const auto add = [&](const std::string& prefix) {
    for (const auto& [key, document] : DocumentsUnder(intent_.documents(), prefix))
      sources.documents.push_back(&document);
  };
  add(RosterKeys(engine));
  add(SecretKey(kMirrorNotes));
  EngineFacts facts{.need = EngineNeed(engine, wanted_.asked(), sources.documents),
                    .decides = (map_.Several() ? Stewards() : Leads()) && intent_known_,
                    .self = self_,
                    .partial = map_.Several()};
  const auto is_roster = [](const Document* document) { return ReadRoster(*document).has_value(); };
  if (facts.need.empty() && std::ranges::none_of(sources.documents, is_roster)) return facts;
  add("node/");
  const auto reports = board_.Reports();
  sources.find = [this](const std::string& key) { return FindDocument(key); };
  sources.report = [&](NodeId id) {
    const auto found = reports.find(id);
    return found == reports.end() ? nullptr : found->second.get();
  };
  sources.counts = [this](NodeId id) {
    return !membership_.members().contains(id) && steady_view_.Counts(id);
  };
  for (const auto& [id, member] : membership_.members()) sources.members.push_back(&member);
  GatherEngineFacts(engine, sources, facts);
  return facts;
}

}  // namespace hs

#include "core/node/engine_facts.h"

#include <algorithm>
#include <map>

#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "core/model/format.h"
#include "core/model/notes.h"
#include "core/model/pool_label.h"
#include "core/model/shutdown_label.h"
#include "core/regions/excerpts.h"

namespace hs {
namespace {

EngineBox EngineBoxOf(Engine engine, const Member& member, const EngineSources& sources,
                      const std::map<NodeId, const NodeReport*>& excerpts) {
  const auto zone = member.meta->labels.find("zone");
  const Document* drain = sources.find(DrainKey(member.id));
  EngineBox box{.id = member.id,
                .name = BoxName(member),
                .zone = zone == member.meta->labels.end() ? "" : zone->second,
                .present = IsPresent(member.state),
                .leaving = drain != nullptr && !drain->IsTombstone(),
                .unfit = IsShuttingDown(*member.meta) || KeepsNoData(*member.meta) ||
                         member.meta->roles.disk != DiskFault::kNone};
  const RecordBody* body = sources.report(member.id);
  const auto excerpt = excerpts.find(member.id);
  if (!box.present || (body == nullptr && excerpt == excerpts.end())) return box;
  const NodeReport& report = body != nullptr ? std::get<NodeReport>(*body) : *excerpt->second;
  for (const EngineStatus& status : report.engines) {
    if (status.engine == engine) box.status = status;
  }
  return box;
}

}  // namespace

std::string EngineNeed(Engine engine, const std::vector<DesiredService>& services,
                       const std::vector<const Document*>& documents) {
  for (const DesiredService& service : services) {
    const ServiceSpec& spec = service.spec;
    if (engine == Engine::kBus) {
      if (spec.bus) return spec.name + " uses the bus";
    } else if (spec.singleton == Singleton::kFence) {
      return spec.name + " has x-singleton: fence";
    } else if (service.group.survives) {
      return spec.name + " has x-survive";
    }
  }
  const auto is_mirror = [](const Document* document) {
    return TypedNote<MirrorOrder>::Read(document).has_value();
  };
  return engine == Engine::kEtcd && std::ranges::any_of(documents, is_mirror) ? "a volume is mirrored" : "";
}

void GatherEngineFacts(Engine engine, const EngineSources& sources, EngineFacts& facts) {
  std::map<NodeId, EngineBox> boxes;
  for (const Document* document : sources.documents) {
    auto member_list = TypedNote<MemberList>::Read(document);
    if (member_list && member_list->engine == engine) facts.member_lists.push_back(*std::move(member_list));
  }
  std::ranges::sort(facts.member_lists, {}, &MemberList::generation);
  // Only a tombstone says that a member's box was removed. A box that this node knows nothing of is away.
  for (const MemberList& member_list : facts.member_lists) {
    if (member_list.phase == MemberListPhase::kOver) continue;
    for (const EngineMember& member : member_list.members) {
      const Document* key = sources.find(NodeKey(member.box));
      if (key == nullptr || !key->IsTombstone())
        boxes[member.box] = {.id = member.box, .name = "box " + member.box.Short()};
    }
  }
  for (const Document* document : sources.documents) {
    const auto* node = std::get_if<NodeDoc>(&document->body);
    if (node != nullptr && (sources.counts(node->node) || boxes.contains(node->node)))
      boxes[node->node] = {.id = node->node, .name = node->name};
  }
  const auto excerpts = ExcerptsByBox(sources.summaries);
  for (const Member* member : sources.members) {
    const Document* key = sources.find(NodeKey(member->id));
    // A box of version 0.2 neither runs a member nor seeds any.
    const bool takes_part = FormatOfVersion(member->meta->version) > kFormatSecond;
    if (member->state == MemberState::kLeft || (key != nullptr && key->IsTombstone())) {
      boxes.erase(member->id);
    } else if (takes_part || boxes.contains(member->id)) {
      boxes[member->id] = EngineBoxOf(engine, *member, sources, excerpts);
    }
  }
  for (auto& [id, box] : boxes) facts.boxes.push_back(std::move(box));
}

bool RegionsHideEngines(const NodeView& view) {
  return !view.regions.empty() && std::ranges::any_of(view.members, DropsExcerpts);
}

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
  for (const RegionSeen& region : view.regions) {
    if (region.summary) sources.summaries.push_back(&std::get<RegionReport>(*region.summary));
  }
  EngineFacts facts{.need = EngineNeed(engine, view.services, sources.documents),
                    .self = view.self,
                    .partial = RegionsHideEngines(view) && !view.joined};
  GatherEngineFacts(engine, sources, facts);
  // The node that would open it has the reports of one region, also where this view has all.
  if (engine == Engine::kEtcd && OpenMemberList(facts.member_lists) == nullptr)
    facts.partial = RegionsHideEngines(view);
  return facts;
}

}  // namespace hs

// What a node knows of the governed engines (engine_facts.h).
#include <algorithm>

#include "core/bus/bus.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "core/model/notes.h"
#include "core/node/engine_facts.h"
#include "core/node/node_impl.h"
#include "core/regions/excerpts.h"

namespace hs {

bool Node::Impl::HandsMembersOver() const {
  return IsMemberMoving(kEtcdRules, FactsOf(Engine::kEtcd), self_) ||
         IsMemberMoving(kBusRules, FactsOf(Engine::kBus), self_);
}

EngineFacts Node::FactsOf(Engine engine) const { return impl_->FactsOf(engine); }

EngineFacts Node::Impl::FactsOf(Engine engine) const {
  EngineSources sources;
  const auto add = [&](const std::string& prefix) {
    for (const auto& [key, document] : DocumentsUnder(intent_.documents(), prefix))
      sources.documents.push_back(&document);
  };
  add(TypedNote<MemberList>::Keys());
  add(TypedNote<MirrorOrder>::Keys());
  EngineFacts facts{.need = EngineNeed(engine, wanted_.asked(), sources.documents),
                    .decides = (regions_.map().Several() ? IsRegionLeader() : Leads()) && sync_.known(),
                    .self = self_};
  const auto is_member_list = [engine](const Document* document) {
    const auto member_list = TypedNote<MemberList>::Read(document);
    return member_list && member_list->engine == engine;
  };
  if (facts.need.empty() && std::ranges::none_of(sources.documents, is_member_list)) return facts;
  add("node/");
  facts.partial = regions_.map().Several() && !ExcerptsArrive(membership_.members());
  if (regions_.map().Several()) sources.summaries = See().summaries;
  const auto reports = board_.Reports();
  sources.find = [this](const std::string& key) { return FindDocument(key); };
  sources.report = [&](NodeId id) {
    const auto found = reports.find(id);
    return found == reports.end() ? nullptr : found->second.get();
  };
  sources.counts = [this](NodeId id) {
    return !membership_.members().contains(id) && steady_.view().Counts(id);
  };
  for (const auto& [id, member] : membership_.members()) sources.members.push_back(&member);
  GatherEngineFacts(engine, sources, facts);
  return facts;
}

}  // namespace hs

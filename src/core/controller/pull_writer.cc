#include "core/controller/pull_writer.h"

#include <utility>

#include "core/model/notes.h"

namespace hs {
namespace {

std::map<std::string, CountByNode> RunningByService(const Sight& sight) {
  std::map<std::string, CountByNode> running;
  for (const auto& [node, observed] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& status : observed.report->replicas) {
      if (status.state == ReplicaState::kRunning) ++running[status.service][node];
    }
  }
  for (const RegionReport* summary : sight.summaries) {
    if (summary->region == sight.map.own() || !sight.map.Has(summary->region)) continue;
    for (const ServiceInRegion& service : summary->services) {
      for (const ServiceAtNode& at : service.nodes) {
        if (at.staying > 0) running[service.service][at.node] = at.staying;
      }
    }
  }
  return running;
}

}  // namespace

PullWriter::Outcome PullWriter::Step(const Sight& sight, const LoadReport& load) {
  std::optional<LoadMeans> means = minute_.Step(sight.now, sight.members, load);
  // The smaller part of a cut cluster sees a part of the traffic, and its note would hold for all when the cut heals.
  if (!means || !sight.intent_known || !sight.steady_view.PresenceOf(sight.members).Majority()) return {};
  const auto running = RunningByService(sight);
  Outcome outcome;
  for (PullChange& change :
       rule_.Step({sight.now, sight.members, sight.wanted.services(), running}, *std::move(means))) {
    const std::string& service = change.decision.subject;
    std::string key = PullNote(change.stack, service).Key();
    const auto note = sight.documents.find(key);
    if (change.pull) {
      outcome.writes.emplace_back(std::move(key), PullNote(change.stack, service).Body(*change.pull));
    } else if (note != sight.documents.end() && !note->second.IsTombstone()) {
      outcome.writes.emplace_back(std::move(key), std::monostate{});
    } else {
      continue;
    }
    outcome.events.push_back(std::move(change.decision));
  }
  return outcome;
}

}  // namespace hs

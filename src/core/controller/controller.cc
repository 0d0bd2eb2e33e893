#include "core/controller/controller.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/hash.h"
#include "core/control/asking.h"
#include "core/controller/counts.h"
#include "core/controller/mirror_pending.h"
#include "core/controller/region_summary.h"
#include "core/controller/sleep_facts.h"
#include "core/intent/mirror_notes.h"
#include "core/intent/path_notes.h"
#include "core/intent/quota.h"
#include "core/model/sleep.h"
#include "core/worker/teardown.h"

namespace hs {
namespace {

constexpr Duration kPlanPause = 15ms;
// A look costs more the more members there are, and so do what it publishes and the bursts: 1 ms for each.
constexpr Duration kPlanPausePerMember = 1ms;
constexpr Duration kPlanPauseMax = 250ms;
// What was written is among the documents long before, unless nothing came of it.
constexpr Duration kWriteAgainAfter = 10s;
// Every node reads all stacks again after a write, so these notes go in batches.
constexpr Duration kTriedNotesPause = 1s;

// Whether this part of the cluster is the greater one, and since when this node, as its controller, has seen so.
SteadyView::Presence PresenceOf(const Sight& sight, ControlMemory& memory) {
  SteadyView::Presence presence = sight.steady_view.PresenceOf(sight.members);
  if (!presence.Majority()) memory.minority_seen_at = sight.now;
  presence.since = memory.minority_seen_at;
  return presence;
}

// One of `uncompared` that runs replicas, which this node's documents may not know yet. Zero: there is none.
NodeId UncomparedWorker(const std::vector<NodeId>& uncompared, const NodeReports& reports) {
  const auto found = std::ranges::find_if(uncompared, [&](NodeId id) {
    const auto seen = reports.find(id);
    return seen != reports.end() && !seen->second.report->replicas.empty();
  });
  return found == uncompared.end() ? NodeId{} : *found;
}

// Services of which as many replicas as are wanted ran to their end, in all regions together.
std::vector<DoneDoc> DoneIn(const Sight& sight, const PlanDraft& draft) {
  std::vector<DoneDoc> done;
  if (!sight.intent_known) return done;
  for (const DesiredService& service : sight.wanted.services()) {
    const auto here = draft.ended.find(service.spec.name);
    if (here == draft.ended.end() || service.done) continue;
    if (here->second + EndedElsewhere(sight, service.spec.name) >= service.replicas)
      done.push_back({service.spec.name, service.hash, service.spec.run});
  }
  return done;
}

// A change of control should be nothing to what runs: here is what it was.
Decision FirstPlan(const Sight& sight, const std::vector<Decision>& decisions) {
  const auto count = [&](std::string_view kind) {
    return std::to_string(std::ranges::count(decisions, kind, &Decision::kind));
  };
  const auto members =
      std::ranges::count_if(sight.Here(), [](const auto& entry) { return IsPresent(entry.second.state); });
  return {"plan.first", NameOf(sight.members, sight.self),
          "first placement plan as controller in election term " + std::to_string(sight.region.term) +
              ", for " + std::to_string(members) + " members: " + count("plan.start") + " to start, " +
              count("plan.stop") + " to stop"};
}

}  // namespace

void Controller::PlanSoon(std::size_t members) {
  const Duration pause = kPlanPausePerMember * static_cast<std::int64_t>(members);
  plan_at_ = std::min(plan_at_, planned_at_ + std::clamp(pause, kPlanPause, kPlanPauseMax));
}

// Just come together with others: what they run is not known here yet.
bool Controller::MustWaitForReports(const Sight& sight) const {
  const Time since = sight.map.own_since();
  return since != Time{} && sight.now < since + sight.tunables.start_patience && !sight.KnowsWhatRuns();
}

Controller::Outcome Controller::Plan(const Sight& sight, const Input& input, ControlMemory& memory,
                                     ShareOfRegion& share, Prng& prng) {
  planned_at_ = sight.now;
  plan_at_ = sight.now + sight.tunables.plan_interval;
  if (MustWaitForReports(sight)) return {};
  NodeReports reports = sight.Reports();
  for (const auto& [id, record] : memory.last_words)
    reports.try_emplace(id, {&std::get<NodeReport>(*record.body), record.version.boot});
  std::set<SpecHash> paced;
  for (const DesiredService& service : sight.wanted.services()) {
    if (service.spec.update.delay + service.spec.update.monitor > Duration{}) paced.insert(service.hash);
    if (MaySleep(service.spec) && !service.tried_on) paced.insert(service.hash);
  }
  memory.health.Observe(sight.now, reports, paced);

  Divider::Outcome divided;
  const bool divides = region_leader && sight.map.Several();
  if (divides) divided = region_leader->divider.Step(sight, division_);
  if (divided.own != nullptr)
    share.Take(*divided.own, {sight.region.term, sight.self, division_}, AllotmentsHere(sight, false));

  VersionWatch::Outcome judged = versions_.Look(sight, reports);
  PlanDraft draft = Draft(sight, input, reports, memory, share, std::move(judged.gates), prng);
  draft.pending.insert(draft.pending.begin(), judged.pending.begin(), judged.pending.end());
  draft.pending.insert(draft.pending.end(), divided.pending.begin(), divided.pending.end());
  std::ranges::move(MirrorsPending(MirrorOrders(sight.documents), sight.Here(), reports),
                    std::back_inserter(draft.pending));
  plan_at_ = std::min({plan_at_, divided.look_again_at, draft.look_again_at, judged.look_again_at});
  VolumeReturn::Outcome back = returns_.Look(sight, reports, PresenceOf(sight, memory).Majority());
  plan_at_ = std::min(plan_at_, back.look_again_at);
  for (Shortage& shortage : draft.shortages) {
    const auto wait = back.waits.find(shortage.service);
    if (wait != back.waits.end() && shortage.of == ShortOf::kVolume) shortage.reason += "; " + wait->second;
  }
  if (region_leader) std::ranges::copy(region_leader->levels.withheld(), std::back_inserter(draft.shortages));
  std::ranges::stable_sort(draft.shortages, {}, &Shortage::service);
  DealMaximums(sight, share, draft);

  RegionReport report = SummaryOf(sight, draft, reports);
  if (region_leader) {
    report.levels = region_leader->levels.levels();
  } else {
    for (auto& [service, level] : PublishedLevels(sight)) report.levels.push_back(std::move(level));
  }
  if (sight.map.Several()) report.follows = dealt_for_;
  if (divides) {
    report.division = region_leader->divider.shares();
    report.division_sequence = division_;
  }
  PlanUpdate update = table_.Apply(sight.region.term, draft, std::move(report), sight.Here(), reports);
  Outcome outcome{NewsOf(sight, std::move(update.decisions)), std::move(update.changed), {}, {}};
  const auto write = [&](SpecHash version, std::string key, DocumentBody body) {
    Time& written = written_[version];
    if (written != Time{} && sight.now < written + kWriteAgainAfter) return;
    written = sight.now;
    outcome.writes.emplace_back(std::move(key), std::move(body));
  };
  for (const FallbackDoc& fallback : draft.fallbacks)
    write(SpecHash{CombineHash(fallback.failed.value, fallback.revision)}, FallbackKey(fallback.service),
          fallback);
  for (const DoneDoc& done : DoneIn(sight, draft)) write(done.spec, DoneKey(done.service), done);
  if (sight.intent_known && sight.now >= tried_noted_at_ + kTriedNotesPause) {
    Writes tried = TriedNotesDue(sight, memory.health);
    if (!tried.empty()) tried_noted_at_ = sight.now;
    std::ranges::move(tried, std::back_inserter(outcome.writes));
  }
  std::ranges::move(uses_.Step(sight), std::back_inserter(outcome.writes));
  std::ranges::move(judged.writes, std::back_inserter(outcome.writes));
  std::ranges::move(judged.events, std::back_inserter(outcome.events));
  std::ranges::move(back.writes, std::back_inserter(outcome.writes));
  std::ranges::move(back.events, std::back_inserter(outcome.events));
  Timetable::Outcome due = timetable_.Look(sight, reports, PresenceOf(sight, memory));
  std::ranges::move(due.writes, std::back_inserter(outcome.writes));
  std::ranges::move(due.events, std::back_inserter(outcome.events));
  plan_at_ = std::min(plan_at_, due.look_again_at);
  if (update.report_changed) outcome.report = voice_.Tell(sight, std::move(update.report));
  return outcome;
}

PlanDraft Controller::Draft(const Sight& sight, const Input& input, const NodeReports& reports,
                            ControlMemory& memory, const ShareOfRegion& share,
                            std::map<SpecHash, RolloutGate> gates, Prng& prng) {
  const KnownSlices previous = table_.Known(sight.Slices());
  const std::set<NodeId> not_for_work = sight.NotForWork();
  std::vector<DesiredService> here;  // as many as this region may have of each
  if (sight.map.Several()) here = sight.wanted.services();
  const std::vector<DesiredService>& services = sight.map.Several() ? here : sight.wanted.services();
  const NodeId uncompared = UncomparedWorker(input.uncompared, reports);
  ReconcileInput look{.now = sight.now,
                      .started_at = sight.started,
                      .tunables = sight.tunables,
                      .members = sight.Here(),
                      .drained = not_for_work,
                      .services = services,
                      .specs = sight.wanted.specs(),
                      .reports = reports,
                      .previous = previous,
                      .evidence = input.evidence,
                      .health = memory.health,
                      .moves = memory.moves,
                      .faults = memory.faults,
                      .presence = PresenceOf(sight, memory),
                      .intent_known = sight.intent_known && !uncompared,
                      .unmet = input.unmet,
                      .on_trial = memory.on_trial};
  look.compares_again = sight.intent_known && uncompared;
  look.gates = std::move(gates);
  look.paths = PathRecords(sight.documents);
  look.memory = std::move(memory_plan_);
  look.sick = &memory.sick;
  // In the smaller part of a cut cluster, what pauses there must not wait.
  if (look.presence.Majority())
    look.held_by_callers = HeldByCallers(sight.wanted, reports, sight.Here(), sight.wall_ms);
  look.runs_unconfirmed = confirmations_.Lacking(sight, look.presence);
  if (!look.runs_unconfirmed.empty())
    plan_at_ = std::min(plan_at_, sight.now + sight.tunables.probe_interval / 2);
  if (sight.map.Several()) {
    here = share.Services(sight, CountStaying(look));
    look.all_members = &sight.members;
    look.survivors_elsewhere = SurvivorsElsewhere(sight);
  }
  PlanDraft draft = Reconcile(look, prng);
  if (uncompared) {
    const std::string name = NameOf(sight.members, uncompared);
    draft.pending.push_back({"the controller is synchronizing the cluster configuration with " + name,
                             {ReasonCode::kBoxAwaited, name}});
  }
  memory.moves.Note(sight.now, draft.moves_begun, draft.moves_failed);
  memory.faults.Note(sight.now, draft.faults);
  memory.sick.Note(sight.now, draft.sick_replaced);
  memory.on_trial = draft.on_trial;
  memory_plan_ = std::move(draft.memory);
  return draft;
}

// Hard maximums are dealt to the nodes while nobody is silent, so that they hold in every part when it is cut.
void Controller::DealMaximums(const Sight& sight, const ShareOfRegion& share, PlanDraft& draft) {
  const auto quotas = Quotas(sight.documents);
  const auto& asked = sight.wanted.asked();
  AllotmentTotals totals =
      TotalsOf(RequestsOf(asked, {}, quotas), StrictServices(asked), ClassQuotasOf(quotas));
  if (sight.map.Several()) totals = share.Totals(sight, totals);
  const auto reports = sight.Reports();
  std::vector<Allotments::Carrier> carriers;
  for (const auto& [id, member] : sight.Here()) {
    if (!IsPresent(member.state)) continue;
    Allotments::Carrier carrier{.node = id};
    const auto seen = reports.find(id);
    const auto slice = table_.slices().find(id);
    if (seen != reports.end() && seen->second.boot >= member.incarnation.boot) {
      carrier.held = seen->second.report->allotments;
      carrier.acked = slice != table_.slices().end() && slice->second.stamp.term == sight.region.term &&
                      seen->second.report->plan == slice->second.stamp;
    }
    carriers.push_back(std::move(carrier));
  }
  Allotments::Deal deal = dealer_.Step(
      {.totals = totals, .carriers = carriers, .complete = sight.intent_known && sight.Complete()});
  draft.allotments = std::move(deal.told);
  if (deal.settled) dealt_for_ = share.follows();
  if (!deal.settled)
    draft.pending.emplace_back(
        "the scaling limits (x-scale.max and quotas) are still being applied to the boxes");
}

std::vector<Decision> Controller::NewsOf(const Sight& sight, std::vector<Decision> decisions) {
  std::vector<Decision> news;
  // A loss that the plans on the board still show is decided upon again in each look; it is told once.
  std::ranges::copy_if(decisions, std::back_inserter(news), [this](const Decision& decision) {
    return std::ranges::find(decisions_, decision) == decisions_.end();
  });
  if (std::exchange(planned_term_, sight.region.term) != sight.region.term)
    news.push_back(FirstPlan(sight, decisions));
  decisions_ = std::move(decisions);
  return news;
}

// Nobody trusts the digest of other documents than its own.
std::optional<RegionReport> Controller::TellWhetherAllAgree(const Sight& sight) {
  const auto body = sight.board.Region(sight.self);
  if (body == nullptr || voice_.IsWaiting()) return std::nullopt;
  const auto& said = std::get<RegionReport>(*body);
  const std::uint64_t documents = sight.DocumentsHere();
  if (said.region != sight.map.own() || said.stamp.term != sight.region.term || said.documents == documents)
    return std::nullopt;
  if (documents == 0 && said.documents != sight.documents_digest) return std::nullopt;
  RegionReport report = said;
  report.documents = documents;
  return voice_.Tell(sight, std::move(report));
}

}  // namespace hs

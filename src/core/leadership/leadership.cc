#include "core/leadership/leadership.h"

#include <algorithm>
#include <tuple>

#include "base/hash.h"
#include "base/text.h"
#include "core/model/format.h"

namespace hs {
namespace {

// A member younger than this is chosen only when no older one is fit: a box that has just come may just be
// going.
constexpr Duration kYouth = 10s;
// To a newcomer all others look as new as itself: so long it leaves a place to those who know better.
constexpr Duration kNewcomer = 2s;
// So many overloaded members, if they are a quarter of the region, keep their roles.
constexpr std::size_t kManyStrained = 8;
// Offers of relief count after this time. By then all have arrived, and every node picks the same successor.
constexpr Duration kReliefOffersWait = 2s;
constexpr std::string_view kFirstReleaseWithOffers = "0.6.0";
// Of those that were not fit, so many are named.
constexpr std::size_t kPassedOverNamed = 3;

std::uint64_t Draw(NodeId id, std::uint64_t salt) {
  static const std::uint64_t kName = Hash64("leadership");
  return CombineHash(CombineHash(kName, salt), id.Prefix64());
}

// Where many are overloaded, the cause is common, and each hand-over or offer would add to it.
bool IsOverloadCommon(std::size_t strained, std::size_t members) {
  return strained >= kManyStrained && strained * 4 >= members;
}

std::string Needs(const RoleRow& row, std::size_t members) {
  return Plural(members, "member") + (members == 1 ? " needs " : " need ") +
         Plural(row.demand(members), ToString(row.role));
}

}  // namespace

struct Leadership::Look {
  struct Present {
    const Member* member;
    std::uint64_t draw;
    Unfit unfit;
    bool suspect;
    bool young;
  };
  Time now;
  const LeadershipInput& input;
  std::vector<Present> present = {};  // by id
  bool uses_offers = true;            // Invariant 8 applies.

  const Member* Find(NodeId id) const {
    const auto it = input.members.find(id);
    return it == input.members.end() ? nullptr : &it->second;
  }
  std::string NameOf(NodeId id) const {
    const Member* member = Find(id);
    return member == nullptr ? id.Short() : BoxName(*member);
  }
};

// Those who may hold a role.
struct Leadership::Pool {
  std::vector<NodeId> fit;      // in order of preference for a new holder
  std::vector<NodeId> holders;  // whose claim to it counts
  bool Takes(NodeId id) const { return std::find(fit.begin(), fit.end(), id) != fit.end(); }
};

Leadership::Leadership(const Tunables& tunables, NodeId self, Time start)
    : self_(self), patience_until_(start + tunables.start_patience), grown_at_(start + kNewcomer) {}

Time Leadership::NextDeadline() const {
  return std::min({settled_ ? kNever : patience_until_, grown_ ? kNever : grown_at_,
                   offers_count_ ? kNever : offers_count_at_});
}

// What we decided last counts for ourselves: the table may lag behind.
const RoleClaim& Leadership::ClaimOf(const Member& member) const {
  return member.id == self_ ? own_ : member.meta->roles;
}

// Strain and its disk are each node's own word and drains are documents: on these all agree. Quarantine is an
// opinion.
Fitness Leadership::FitnessOf(const Look& look, const Member& member) const {
  const RoleClaim& claim = ClaimOf(member);
  return {.strained = claim.strained,
          .quarantined = member.quarantined_until > look.now,
          .drained = look.input.drained.contains(member.id),
          .disk = claim.disk};
}

// A node announces that it keeps up only while that can move a role, so that changing load causes no gossip.
void Leadership::UpdateOffers(Look& look) {
  bool wanted = false, quarantined = false;
  std::size_t strained = 0;
  for (const Look::Present& who : look.present) {
    const RoleClaim& claim = ClaimOf(*who.member);
    strained += claim.strained ? 1 : 0;
    if (claim.strained && (claim.controller || claim.standby || claim.monitor)) wanted = true;
    if (who.member->id == self_) quarantined = (who.unfit & kUnfitQuarantined) != 0;
    if (PrecedesRelease(who.member->meta->version, kFirstReleaseWithOffers)) look.uses_offers = false;
  }
  const bool is_common = IsOverloadCommon(strained, look.present.size());
  own_.keeps_up = look.uses_offers && wanted && !is_common && !quarantined && look.input.keeps_up;
  const bool offered = !is_common && std::ranges::any_of(look.present, [&](const Look::Present& who) {
    return OffersRelief(*who.member);
  });
  offers_count_at_ = offered ? std::min(offers_count_at_, look.now + kReliefOffersWait) : kNever;
  offers_count_ = look.now >= offers_count_at_;
}

bool Leadership::OffersRelief(const Member& member) const {
  return ClaimOf(member).keeps_up && !ClaimOf(member).strained;
}

// Returns whether a member that keeps up can take the role. The holder of a higher role is no replacement.
bool Leadership::HasRelief(const Look& look, const RoleRow& row) const {
  const auto can_relieve = [&](const Look::Present& who) {
    const RoleClaim& claim = ClaimOf(*who.member);
    const bool holds_higher =
        (claim.controller && row.role != Role::kController) || (claim.standby && row.role == Role::kMonitor);
    return OffersRelief(*who.member) && !holds_higher && (who.unfit & row.unfit & ~kUnfitQuarantined) == 0 &&
           !IsBarred(who.member->meta->labels, row.role);
  };
  return offers_count_ && std::ranges::any_of(look.present, can_relieve);
}

Leadership::Pool Leadership::PoolFor(const Look& look, const RoleRow& row) const {
  struct Candidate {
    int rank;  // suspect, then strained, then without an offer, then young, then no monitor
    std::uint64_t draw;
    NodeId id;
    Unfit unfit;
    auto Order() const { return std::tie(rank, draw, id); }
  };
  std::vector<Candidate> candidates;
  candidates.reserve(look.present.size());
  const bool has_relief = HasRelief(look, row);
  for (const Look::Present& who : look.present) {
    const Member& member = *who.member;
    if (IsBarred(member.meta->labels, row.role)) continue;
    if (row.role == Role::kMonitor && member.id == self_ && !grown_ && !own_.monitor) continue;
    // A monitor has its subgraph's loads already: control is better off there.
    const bool apart = row.role != Role::kMonitor && !ClaimOf(member).monitor;
    int rank = (who.suspect ? 16 : 0) + (who.young ? 2 : 0) + (apart ? 1 : 0);
    Unfit unfit = who.unfit & row.unfit;
    if (look.uses_offers) {
      rank += (ClaimOf(member).strained ? 8 : 0) + (has_relief && !OffersRelief(member) ? 4 : 0);
      if (!has_relief || ClaimOf(member).keeps_up) unfit &= ~kUnfitStrained;
    }
    candidates.push_back({rank, who.draw, member.id, unfit});
  }
  std::sort(candidates.begin(), candidates.end(),
            [](const Candidate& a, const Candidate& b) { return a.Order() < b.Order(); });
  const auto pick = [&](Unfit ruled_out) {
    std::vector<NodeId> ids;
    ids.reserve(candidates.size());
    for (const Candidate& candidate : candidates) {
      if ((candidate.unfit & ruled_out) == 0) ids.push_back(candidate.id);
    }
    return ids;
  };
  const auto is_strained = [](const Candidate& candidate) { return (candidate.unfit & kUnfitStrained) != 0; };
  const auto strained = static_cast<std::size_t>(std::ranges::count_if(candidates, is_strained));
  if (IsOverloadCommon(strained, candidates.size())) {
    for (Candidate& candidate : candidates) candidate.unfit &= ~kUnfitStrained;
  }
  Pool pool;
  for (const Unfit ruled_out : {~Unfit{0}, ~kUnfitStrained, ~(kUnfitStrained | kUnfitDisk),
                                ~(kUnfitStrained | kUnfitDisk | kUnfitQuarantined), Unfit{0}}) {
    if (pool.fit.empty()) pool.fit = pick(ruled_out);
    // Were claims judged by opinions, two nodes with other opinions would follow two controllers.
    if (pool.holders.empty()) pool.holders = pick(ruled_out & ~kUnfitQuarantined);
    if (!row.essential) break;
  }
  return pool;
}

NodeId Leadership::ChooseController(const Look& look, const Pool& pool) {
  const auto greatest = [&](const auto& ids) {
    NodeId winner;
    Term term = 0;
    for (const NodeId id : ids) {
      const RoleClaim& claim = ClaimOf(*look.Find(id));
      if (claim.controller && std::tie(claim.term, id) > std::tie(term, winner))
        std::tie(winner, term) = std::tie(id, claim.term);
    }
    return winner;
  };
  const Member* self = look.Find(self_);
  if (self != nullptr && self->quarantined_until > look.now && !pool.Takes(self_)) own_.controller = false;
  const NodeId winner = greatest(pool.holders);
  if (winner || !settled_ || pool.fit.empty()) return winner;

  NodeId elected = pool.fit.front();
  elected_by_ = "ranks first among the candidates";
  const bool needs_offer = offers_count_ && OffersRelief(*look.Find(elected));
  for (const NodeId id : pool.fit) {
    const Member& member = *look.Find(id);
    if (!ClaimOf(member).standby || (needs_offer && !OffersRelief(member))) continue;
    elected = id;
    elected_by_ = "was the stand-by controller";
    break;
  }
  if (elected != self_) return greatest(Relieved(look));
  if (own_.controller) return self_;
  own_.controller = true;
  own_.term = ++term_max_;
  return self_;
}

// Who gives control up as unfit, and goes on with it until another's claim is seen.
std::vector<NodeId> Leadership::Relieved(const Look& look) const {
  const RoleRow& row = RowOf(Role::kController);
  std::vector<NodeId> relieved;
  if (row.hand_over != HandOver::kWhenClaimed) return relieved;
  for (const auto& [id, member] : look.input.members) {
    if (!IsPresent(member.state) || IsBarred(member.meta->labels, row.role)) continue;
    if ((FitnessOf(look, member).bits() & row.unfit & ~kUnfitQuarantined) != 0) relieved.push_back(id);
  }
  return relieved;
}

NodeId Leadership::ChooseStandby(const Look& look, const Pool& pool, NodeId controller) const {
  // A hand-over is under way: the mate keeps its place until it is done.
  if (!controller) return pool.Takes(view_.standby) ? view_.standby : NodeId{};
  NodeId standby, claimant;
  for (const NodeId id : pool.fit) {
    if (id == controller) continue;
    if (!standby) standby = id;
    // Among claimants by draw alone: preference by age or suspicion would let roles wander.
    if (ClaimOf(*look.Find(id)).standby && (!claimant || Draw(id, 0) < Draw(claimant, 0))) claimant = id;
  }
  return claimant ? claimant : standby;
}

std::vector<NodeId> Leadership::ChooseMonitors(const Look& look, const Pool& pool, std::size_t watched,
                                               NodeId controller, NodeId standby) const {
  // Controller and stand-by are monitors first, then those who already are, then by preference.
  std::vector<NodeId> order;
  const auto add = [&](NodeId id) {
    if (std::find(order.begin(), order.end(), id) == order.end()) order.push_back(id);
  };
  for (const NodeId id : {controller, standby}) {
    const Member* member = look.Find(id);
    if (member != nullptr && !IsBarred(member->meta->labels, Role::kMonitor)) add(id);
  }
  std::vector<NodeId> holders = pool.holders;
  std::sort(holders.begin(), holders.end());
  for (const NodeId id : holders) {
    if (ClaimOf(*look.Find(id)).monitor) add(id);
  }
  const RoleRow& row = RowOf(Role::kMonitor);
  const std::size_t needed = std::clamp(order.size(), row.demand(watched), row.quota(watched));
  for (const NodeId id : pool.fit) {
    if (order.size() >= needed) break;
    add(id);
  }
  order.resize(std::min(order.size(), needed));
  std::sort(order.begin(), order.end());
  return order;
}

// Rendezvous with a bound: each member goes to the monitor it draws highest among those with room, not to
// itself where another has room. When too many are gone to watch everyone, the rest stays unwatched.
std::vector<MonitorView> Leadership::DivideAmong(std::vector<NodeId> monitors,
                                                 const std::vector<NodeId>& watched) const {
  std::vector<MonitorView> views;
  for (const NodeId id : monitors) views.push_back({id, {}});
  for (const NodeId id : watched) {
    MonitorView* best = nullptr;
    std::tuple<bool, std::uint64_t> best_key;
    for (MonitorView& monitor : views) {
      if (monitor.watches.size() >= kSubgraphMax) continue;
      const std::tuple<bool, std::uint64_t> key{monitor.monitor != id, Draw(monitor.monitor, id.Prefix64())};
      if (best == nullptr || key > best_key) std::tie(best, best_key) = std::make_tuple(&monitor, key);
    }
    if (best != nullptr) best->watches.push_back(id);
  }
  return views;
}

RoleClaim Leadership::OwnClaim(const Look& look, const RegionView& view) const {
  RoleClaim own = own_;
  const Member* self = look.Find(self_);
  const RoleRow& worker = RowOf(Role::kWorker);
  const Unfit unfit = Fitness{.drained = look.input.drained.contains(self_)}.bits() & worker.unfit;
  const bool fit = unfit == 0 && (self == nullptr || !IsBarred(self->meta->labels, worker.role));
  own.worker = fit || (own.worker && worker.hand_over == HandOver::kWhenPutDown && look.input.holds_work);
  own.door = self != nullptr && self->meta->door.port != 0;
  if (own.controller && view.controller != self_) {
    own.controller = false;
    own.term = 0;
  }
  own.standby = settled_ && view.standby == self_ && !own.controller;
  own.monitor = settled_ && std::any_of(view.monitors.begin(), view.monitors.end(),
                                        [&](const MonitorView& monitor) { return monitor.monitor == self_; });
  return own;
}

// -------------------------------------------------------------------------------------------------- in words

// "; skipped: n3 (overloaded), n4 (excluded by its labels)": who comes to mind and was not taken.
std::string Leadership::PassedOver(const Look& look, const RoleRow& row) const {
  std::string words;
  std::size_t named = 0;
  for (const auto& [id, member] : look.input.members) {
    if (id == self_ || !IsPresent(member.state)) continue;
    const Fitness fitness = FitnessOf(look, member);
    const bool barred = IsBarred(member.meta->labels, row.role);
    if (!barred && (fitness.bits() & row.unfit) == 0) continue;
    if (++named > kPassedOverNamed) continue;
    words += (named == 1 ? "; skipped: " : ", ") + BoxName(member) + " (" +
             (barred ? "excluded by its labels" : Describe(fitness)) + ")";
  }
  if (named > kPassedOverNamed) words += " and " + std::to_string(named - kPassedOverNamed) + " more";
  return words;
}

std::string Leadership::WhyTaken(const Look& look, Role role, const RegionView& view,
                                 std::size_t watched) const {
  const RoleRow& row = RowOf(role);
  switch (role) {
    case Role::kWorker:
      return "this node is not drained, and its labels allow the worker role";
    case Role::kDoor:
      return "this node was started with the door enabled";
    case Role::kMonitor: {
      const std::string need = Needs(row, watched);
      if (view.controller == self_) return need + ", and the controller is always a monitor";
      if (view.standby == self_) return need + ", and the stand-by controller is always a monitor";
      return need + ", " + std::to_string(view_.monitors.size()) +
             " already had the role, and this node ranks first among the candidates: " +
             "those that joined earliest are preferred" + PassedOver(look, row);
    }
    case Role::kStandby:
      return "stands by for " + look.NameOf(view.controller) + " in region " + std::to_string(view.region) +
             ": it ranks first among the candidates" + PassedOver(look, row);
    case Role::kController: {
      std::string words = "took control of region " + std::to_string(view.region) + " with term " +
                          std::to_string(own_.term) +
                          ": no other eligible member claims to be the controller, and this node " +
                          elected_by_;
      const Member* before = look.Find(view_.controller);
      if (before != nullptr && view_.controller != self_) {
        const std::string fitness = Describe(FitnessOf(look, *before));
        words += "; " + BoxName(*before) + ", the previous controller, is " +
                 (IsPresent(before->state) && !fitness.empty() ? fitness : ToString(before->state));
      }
      return words + PassedOver(look, row);
    }
  }
  return {};
}

std::string Leadership::WhyGiven(const Look& look, Role role, const RegionView& view,
                                 std::size_t watched) const {
  const RoleRow& row = RowOf(role);
  Fitness fitness{.strained = own_.strained, .disk = own_.disk};
  if (const Member* self = look.Find(self_)) {
    fitness = FitnessOf(look, *self);
    if (IsBarred(self->meta->labels, role)) return "this node's labels exclude it from the role";
  }
  const std::string unfit = (fitness.bits() & row.unfit) == 0 ? "" : "this node is " + Describe(fitness);
  switch (role) {
    case Role::kWorker:
      return unfit.empty() ? "this node's labels exclude it from the role"
                           : unfit + " and its work has moved to other nodes";
    case Role::kDoor:
      return "the door is no longer enabled on this node";
    case Role::kMonitor:
      if (!unfit.empty()) return unfit + " and other nodes are eligible";
      return Plural(watched, "member") + " need " + Plural(row.demand(watched), "monitor") +
             ", and there are " + std::to_string(view.monitors.size()) + " others";
    case Role::kStandby:
      if (view.controller == self_) return "this node is now the controller";
      return unfit.empty() ? look.NameOf(view.standby) + " is now the stand-by controller"
                           : unfit + " and other nodes are eligible";
    case Role::kController: {
      if (!view.controller)
        return unfit.empty() ? "its region has no controller now" : unfit + " and another node is eligible";
      const Member* next = look.Find(view.controller);
      const Term term = next == nullptr ? 0 : ClaimOf(*next).term;
      return look.NameOf(view.controller) + " claims region " + std::to_string(view.region) + " with term " +
             std::to_string(term) + (unfit.empty() ? "" : "; " + unfit);
    }
  }
  return {};
}

LeadershipOutcome Leadership::Step(Time now, const LeadershipInput& input) {
  settled_ = settled_ || input.table_known || now >= patience_until_;
  grown_ = grown_ || now >= grown_at_;
  for (const auto& [id, member] : input.members) term_max_ = std::max(term_max_, member.meta->roles.term);

  const RoleClaim before = own_;
  own_.strained = input.strained;
  own_.disk = input.disk;
  Look look{now, input};
  std::vector<NodeId> watched;
  for (const auto& [id, member] : input.members) {
    if (member.state != MemberState::kDead && member.state != MemberState::kLeft) watched.push_back(id);
    if (!IsPresent(member.state)) continue;
    look.present.push_back({&member, Draw(id, 0), FitnessOf(look, member).bits(),
                            member.state == MemberState::kSuspect, now - member.alive_since < kYouth});
  }
  UpdateOffers(look);
  RegionView view;
  view.region = input.region;
  view.controller = ChooseController(look, PoolFor(look, RowOf(Role::kController)));
  if (view.controller) view.term = ClaimOf(*look.Find(view.controller)).term;
  view.standby = ChooseStandby(look, PoolFor(look, RowOf(Role::kStandby)), view.controller);
  view.monitors = DivideAmong(ChooseMonitors(look, PoolFor(look, RowOf(Role::kMonitor)), watched.size(),
                                             view.controller, view.standby),
                              watched);
  own_ = OwnClaim(look, view);

  LeadershipOutcome outcome;
  for (const RoleRow& row : RoleTable()) {
    const bool had = before.*row.claim;
    const bool has = own_.*row.claim;
    if (had == has) continue;
    outcome.changes.push_back({row.role, has,
                               has ? WhyTaken(look, row.role, view, watched.size())
                                   : WhyGiven(look, row.role, view, watched.size())});
  }
  outcome.changed = view != view_ || own_ != before;
  view_ = view;
  outcome.view = std::move(view);
  outcome.own = own_;
  return outcome;
}

const MonitorView* WatcherOf(const RegionView& region, NodeId node) {
  for (const MonitorView& monitor : region.monitors) {
    if (std::binary_search(monitor.watches.begin(), monitor.watches.end(), node)) return &monitor;
  }
  return nullptr;
}

}  // namespace hs

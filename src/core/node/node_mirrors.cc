// Mirrored volumes on this box: its orders, and the replicas that have to stop or to be kept from doors.
#include <algorithm>
#include <utility>

#include "core/intent/mirror_ends.h"
#include "core/intent/mirror_notes.h"
#include "core/mirror/world.h"
#include "core/model/shutdown_label.h"
#include "core/node/node_impl.h"
#include "core/regions/excerpts.h"

namespace hs {
namespace {

// Nobody waits for the answers. Writes of the controller count from 3 << 62.
constexpr std::uint64_t kMirrorRequests = (std::uint64_t{3} << 62) + (std::uint64_t{1} << 61);
// A writer whose other copy is lost holds its writes for 2 s at most. After that it may be the one that is cut off.
constexpr Duration kHeldServesFor = 3s;

// After a mirror's end no box reports its record. A copy that a forced takeover left behind needs it, or it would be erased.
mirror::World WithForcedEnds(mirror::World world, const Documents& documents) {
  for (const auto& [id, end] : MirrorEnds(documents)) {
    if (end.lineage == 0 || end.box == world.self) continue;
    auto box = std::ranges::find(world.boxes, end.box, &mirror::Box::id);
    if (box == world.boxes.end()) box = world.boxes.insert(box, {.id = end.box, .state = MemberState::kDead});
    const MirrorRecord record{
        .epoch = 1, .writer = end.box, .in_step = {end.box}, .lineage = end.lineage, .ended = true};
    box->mirrors.push_back({.id = id, .state = MirrorState::kEnded, .record = record});
  }
  return world;
}

// Empty where there is one region, or where summaries do not carry the status of mirrors.
std::span<const RegionReport* const> SummariesForMirrors(const Sight& sight) {
  if (!sight.map.Several() || !ExcerptsArrive(sight.members)) return {};
  return sight.summaries;
}

}  // namespace

MirrorFacts Node::Impl::OwnMirrors() const {
  return {self_, CanMirror(meta_), intent_.documents(), wanted_.services(), mirror_orders_, mirrors_};
}

mirror::World Node::MirrorWorld() const { return impl_->MirrorWorld(); }

mirror::World Node::Impl::MirrorWorld() const {
  mirror::World world{
      .self = self_, .orders = mirror_orders_, .removed = RemovedMirrors(intent_.documents())};
  if (mirror_orders_.empty() && mirrors_.empty())
    return WithForcedEnds(std::move(world), intent_.documents());
  std::set<NodeId> named{self_};
  for (const MirrorOrder& order : mirror_orders_) {
    named.insert(order.boxes.begin(), order.boxes.end());
    named.insert(order.origin);
    for (const std::string& volume : order.volumes) {
      if (OwnMirrors().PlaceOf(volume) == self_) world.placed_here.push_back(volume);
    }
  }
  std::ranges::sort(world.placed_here);
  for (const MirrorStatus& status : mirrors_)
    named.insert(status.record.in_step.begin(), status.record.in_step.end());
  const auto excerpts = ExcerptsByBox(SummariesForMirrors(See()));
  for (const auto& [id, member] : membership_.members()) {
    std::shared_ptr<const RecordBody> report = board_.Report(id);
    const auto last = memory_.last_words.find(id);
    if (report == nullptr && last != memory_.last_words.end()) report = last->second.body;
    const NodeReport* said = report == nullptr ? nullptr : &std::get<NodeReport>(*report);
    if (said == nullptr && excerpts.contains(id)) said = excerpts.at(id);
    if (removed_.contains(id) || (!named.contains(id) && (said == nullptr || said->mirrors.empty())))
      continue;
    world.boxes.push_back({id, BoxName(member), member.state,
                           drained_.contains(id) || IsShuttingDown(*member.meta),
                           said == nullptr ? std::vector<MirrorStatus>() : said->mirrors});
  }
  return WithForcedEnds(std::move(world), intent_.documents());
}

template <typename Use>
auto Node::Impl::WithMirrorCluster(Use use) const {
  const Sight sight = See();
  const std::set<NodeId> closed = sight.NotForWork();
  const auto summaries = SummariesForMirrors(sight);
  NodeReports reports = sight.Reports();
  for (const auto& [id, excerpt] : ExcerptsByBox(summaries)) {
    if (!excerpt->mirrors.empty()) reports.try_emplace(id, {excerpt, 0});
  }
  return use(OwnMirrors(), MirrorCluster{now_.mono, sight.members, sight.Here(), closed, wanted_.specs(),
                                         reports, KnowsPlaces(), sight.wall_ms, summaries});
}

void Node::Impl::SettleMirrors() {
  const Time now = now_.mono;
  mirrors_at_ = kNever;
  const auto is_here = [this](const DesiredService& service) {
    return service.bond.survives && service.bond.box == self_;
  };
  if (!mirrors_.empty() || !mirror_writer_.troubles().empty() ||
      std::ranges::any_of(wanted_.services(), is_here) || !VoidOrderWrites(intent_.documents()).empty()) {
    const std::vector<Condition> troubles = mirror_writer_.troubles();
    MirrorOrderWriter::Outcome outcome =
        WithMirrorCluster([this](const MirrorFacts& facts, const MirrorCluster& cluster) {
          return mirror_writer_.Look(facts, cluster);
        });
    mirrors_at_ = mirror_writer_.NextDeadline();
    if (troubles != mirror_writer_.troubles()) dirty_.statuses = true;
    EmitAll(std::move(outcome.events));
    if (!outcome.writes.empty())
      Intend(ClientWrite{RequestId{kMirrorRequests + ++controller_writes_}, std::move(outcome.writes)});
  }
  const std::map<std::string, Time> before = std::exchange(hidden_from_, {});
  for (const MirrorStatus& status : mirrors_) {
    if (status.state != MirrorState::kHeld) continue;
    const auto known = before.find(status.id);
    const Time from = hidden_from_[status.id] = known == before.end() ? now + kHeldServesFor : known->second;
    if (from > now) mirrors_at_ = std::min(mirrors_at_, from);
  }
  if (!mirror_orders_.empty()) WithdrawVolumes();
}

void Node::Impl::WithdrawVolumes() {
  VolumesWithdrawn withdrawn;
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    if (status.pid == 0) continue;
    MirrorVerdict verdict = VerdictOnService(OwnMirrors(), *supervisor_.SpecOf(status.id));
    if (verdict.access >= MirrorAccess::kStop)
      withdrawn.ends.push_back({status.id, verdict.access == MirrorAccess::kKill, std::move(verdict.why)});
  }
  if (!withdrawn.ends.empty()) Supervise(std::move(withdrawn));
}

// Why doors and names must not lead to a replica here, whatever its checks say; empty: they may.
std::string Node::Impl::WhyMirrorHides(const ServiceSpec& spec) const {
  if (mirror_orders_.empty()) return {};
  MirrorVerdict verdict = VerdictOnService(OwnMirrors(), spec);
  const auto held_for_long = [this](const Mount& mount) {
    const MirrorOrder* order = OwnMirrors().OrderOf(mount.source);
    const auto from = order == nullptr ? hidden_from_.end() : hidden_from_.find(order->id);
    return from != hidden_from_.end() && from->second <= now_.mono;
  };
  const bool hides =
      verdict.access >= MirrorAccess::kStop ||
      (verdict.access == MirrorAccess::kHeld && std::ranges::any_of(spec.mounts, held_for_long));
  return hides ? std::move(verdict.why) : std::string();
}

std::set<std::string> Node::Impl::MirroredServicesToMove() const {
  return mirrors_.empty() ? std::set<std::string>() : WithMirrorCluster(ServicesToHandOver);
}

bool Node::Impl::KeepsMirrorCopy() const {
  return departure_.stage() == Departure::Stage::kDraining && WithMirrorCluster(IsMirrorCopyNeeded);
}

}  // namespace hs

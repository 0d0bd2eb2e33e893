#include "api/box_loss.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "api/find.h"
#include "api/json.h"
#include "api/revisions.h"
#include "api/trials.h"
#include "core/control/asking.h"
#include "core/intent/bonds.h"
#include "core/placement/fleet.h"
#include "core/volumes/backup_delivery.h"
#include "core/volumes/backups.h"

namespace hs {
namespace {

constexpr const char* kLossKinds[] = {"data", "writes", "outage", "interruption"};
constexpr std::size_t kNamedInSummary = 3;

// Paths of a box that hold no data of a service.
bool IsSystemPath(std::string_view path) {
  for (const std::string_view top : {"/dev", "/proc", "/sys", "/run", "/var/run", "/tmp"}) {
    if (path == top || (path.starts_with(top) && path[top.size()] == '/')) return true;
  }
  return path == "/etc/localtime" || path == "/etc/timezone";
}

class LossSurvey {
 public:
  explicit LossSurvey(const NodeView& view) : view_(view), documents_(DocumentMap(view)) {
    MemberTable members;
    std::set<NodeId> drained;
    for (const Member& member : view.members) {
      members.emplace(member.id, member);
      if (!IsPresent(member.state)) continue;
      ++present_;
      if (member.meta->door.port != 0) ++doors_;
    }
    for (const Document& document : view.documents) {
      if (const auto* drain = std::get_if<DrainOrder>(&document.body)) drained.insert(drain->node);
      const auto* volume = std::get_if<VolumeDoc>(&document.body);
      if (volume != nullptr && !IsHold(volume->name)) volumes_[volume->box].push_back(volume);
    }
    for (const NamedBox& box : BoxesOf(view.now, members, drained)) {
      const Member* member = FindMember(view, box.id);
      if (member->meta->roles.worker) free_[box.id] = {member, box.room};
    }
    for (const DesiredService& service : view.services) {
      for (const CopyPlan& plan : service.spec.copies) plans_[plan.volume] = &plan;
      routed_ = routed_ || service.spec.http || !service.spec.ports.empty();
    }
    for (const ReplicaRow& row : ReplicasOf(view)) Count(row);
  }

  std::vector<Loss> Of(const Member& box) const {
    std::vector<Loss> losses;
    if (present_ == 1) {
      losses.push_back({LossKind::kData, "", "",
                        "It is the only box: all services stop, and stacks, secrets and objects are lost."});
    }
    if (const auto volumes = volumes_.find(box.id); volumes != volumes_.end()) {
      for (const VolumeDoc* volume : volumes->second) losses.push_back(OfVolume(volume->name));
    }
    AddServices(box.id, losses);
    if (present_ > 1 && routed_ && doors_ == 1 && box.meta->door.port != 0)
      losses.push_back({LossKind::kOutage, "", "", "It has the only door: no request gets in."});
    std::ranges::stable_sort(losses, {}, &Loss::kind);
    return losses;
  }

 private:
  struct FreeRoom {
    const Member* member = nullptr;
    BoxRoom room;
  };
  using Rooms = std::map<NodeId, FreeRoom>;

  static void Take(BoxRoom& room, const Resources& reserve) {
    room.cpu_millicores -= std::min<std::uint64_t>(room.cpu_millicores, reserve.cpu_millicores);
    room.memory_bytes -= std::min(room.memory_bytes, reserve.memory_bytes);
  }

  void Count(const ReplicaRow& row) {
    const DesiredService* service = FindService(view_, row.status->service);
    if (service == nullptr || row.unreachable || row.status->state >= ReplicaState::kDraining) return;
    if (const auto box = free_.find(row.node); box != free_.end())
      Take(box->second.room, service->spec.reserve);
    // One that is not healthy counts for its files and its room, and not as a replica that answers.
    std::uint32_t& here = serving_on_[row.node][service->spec.name];
    if (!IsServing(*row.status)) return;
    ++here;
    ++serving_[service->spec.name];
  }

  // Why a volume has no backup that outlives its box; empty: it has one, made at `made_ms`.
  std::string WhyNoBackup(const std::string& volume, WallMs& made_ms) const {
    const auto found = plans_.find(volume);
    if (found == plans_.end()) return "it has no backups. Add x-copies to it";
    const CopyPlan& plan = *found->second;
    for (const std::string& name : {CopyNoteOf(volume), GoodBackupNoteOf(volume)}) {
      const VolumeDoc* note = FindVolume(documents_, name);
      if (note != nullptr && !note->copy.empty()) made_ms = std::max(made_ms, note->copied_ms);
    }
    if (made_ms == 0) return "no backup of it has succeeded yet";
    if (!plan.outside.starts_with("s3://") && (present_ == 1 || BoxesAskedFor(plan) == 1)) {
      return plan.outside.empty()
                 ? "only one box holds each backup, which may be this one"
                 : "its backups survive only if " + plan.outside + " is mounted from another machine";
    }
    const auto trial = LastTrial(view_, volume);
    return trial && trial->outcome == TrialOutcome::kFailed ? "its backup failed the last test" : "";
  }

  Loss OfVolume(const std::string& volume) const {
    WallMs made_ms = 0;
    if (const std::string why = WhyNoBackup(volume, made_ms); !why.empty())
      return {LossKind::kData, volume, "", fmt::format("All of the volume {}: {}.", volume, why)};
    return {
        LossKind::kWrites, volume, "",
        fmt::format("What was written to the volume {} since its backup of {}.", volume, WhenText(made_ms))};
  }

  // Reserves room for one replica on another box. `lost` is left out, and so is the constraint that binds the service to it.
  static bool Replace(const DesiredService& service, NodeId lost, Rooms& rooms) {
    ServiceSpec wish;
    wish.container = service.spec.container;
    wish.constraints = service.spec.constraints;
    if (service.bond.box && !wish.constraints.empty()) wish.constraints.pop_back();
    const Resources& reserve = service.spec.reserve;
    for (auto& [id, box] : rooms) {
      const bool fits =
          box.room.cpu_millicores >= reserve.cpu_millicores && box.room.memory_bytes >= reserve.memory_bytes;
      if (id == lost || !fits || !Fleet::Matches(*box.member, wish)) continue;
      Take(box.room, reserve);
      return true;
    }
    return false;
  }

  // The conditions are those of core/controller/volume_return.h.
  Loss OfBound(const DesiredService& service, NodeId box, Rooms& rooms) const {
    const std::string& name = service.spec.name;
    const auto stays = [&](const std::string& why) {
      return Loss{LossKind::kOutage, "", name, fmt::format("{} stops until you act: {}.", name, why)};
    };
    Duration after = 0s;
    for (const DesiredService& other : view_.services) {
      if (other.bond.name != service.bond.name) continue;
      for (const std::string& volume : BindingVolumes(other.spec)) {
        WallMs made_ms = 0;
        if (!WhyNoBackup(volume, made_ms).empty()) return stays("the volume " + volume + " is on that box");
        if (FindVolume(documents_, CopyNoteOf(volume)) == nullptr)
          return stays("the x-copies of " + volume + " have no `back` that reads a backup in");
        const Duration asked = plans_.at(volume)->after;
        after = std::max(after, asked == 0s ? kReturnAfter : asked);
      }
    }
    if (present_ < 3) return stays("a backup is restored automatically only with three boxes or more");
    if (!Replace(service, box, rooms)) return stays("no other box can run it");
    if (!StopsInCut(service.spec))
      return stays("it starts from its backup on another box once you remove the dead one");
    return {LossKind::kInterruption, "", name,
            fmt::format("{} stops for {} s or more, then starts from its backup on another box.", name,
                        ToMs(after) / 1000)};
  }

  static void AddFolders(const ServiceSpec& spec, std::vector<Loss>& losses) {
    for (const Mount& mount : spec.mounts) {
      const bool folder = mount.kind == MountKind::kHostPath && !IsSystemPath(mount.source);
      const bool own_volume = mount.kind == MountKind::kVolume && spec.global;
      if (mount.read_only || (!folder && !own_volume)) continue;
      losses.push_back({LossKind::kData, "", spec.name,
                        fmt::format("What {} keeps in {} on this box: the cluster has no backup of it.",
                                    spec.name, mount.source)});
    }
  }

  void AddReplicas(const DesiredService& service, std::uint32_t here, NodeId box, Rooms& rooms,
                   std::vector<Loss>& losses) const {
    const std::string& name = service.spec.name;
    const auto add = [&](LossKind kind, const std::string& text) {
      losses.push_back({kind, "", name, name + text});
    };
    const std::uint32_t elsewhere = serving_.at(name) - here;
    if (service.spec.global) {
      if (elsewhere == 0) add(LossKind::kOutage, " stops: it runs on no other box.");
      return;
    }
    if (service.bond.box) return losses.push_back(OfBound(service, box, rooms));
    std::uint32_t replaced = 0;
    while (replaced < here && Replace(service, box, rooms)) ++replaced;
    if (elsewhere + replaced == 0)
      return add(LossKind::kOutage, " stops until you act: no other box can run it.");
    if (elsewhere == 0) return add(LossKind::kInterruption, " stops until it has started on another box.");
    if (replaced < here) {
      add(LossKind::kInterruption,
          fmt::format(" goes on with {} of {} replicas: no other box can run the rest.", elsewhere + replaced,
                      elsewhere + here));
    }
  }

  void AddServices(NodeId box, std::vector<Loss>& losses) const {
    // Half of the boxes are no majority, wherever the replica runs.
    std::set<std::string> paused;
    for (const DesiredService& service : view_.services) {
      const std::string& name = service.spec.name;
      if (present_ != 2 || service.spec.singleton != Singleton::kPause || !serving_.contains(name)) continue;
      paused.insert(name);
      losses.push_back(
          {LossKind::kOutage, "", name,
           name + " stops until you act: x-singleton: pause needs more than half of the boxes."});
    }
    const auto here = serving_on_.find(box);
    if (here == serving_on_.end()) return;
    std::vector<const DesiredService*> services;
    for (const auto& [name, count] : here->second) services.push_back(FindService(view_, name));
    std::ranges::stable_sort(services, [](const DesiredService* a, const DesiredService* b) {
      return a->spec.priority > b->spec.priority;
    });
    Rooms rooms = free_;
    for (const DesiredService* service : services) {
      AddFolders(service->spec, losses);
      const std::uint32_t count = here->second.at(service->spec.name);
      if (present_ > 1 && count > 0 && !service->spec.cron && !paused.contains(service->spec.name))
        AddReplicas(*service, count, box, rooms, losses);
    }
  }

  const NodeView& view_;
  const Documents documents_;
  std::size_t present_ = 0;
  std::size_t doors_ = 0;
  bool routed_ = false;  // some service takes requests from outside
  Rooms free_;           // of boxes that take work, less what their replicas reserve
  std::map<NodeId, std::vector<const VolumeDoc*>> volumes_;
  std::map<std::string, const CopyPlan*> plans_;                       // by volume
  std::map<std::string, std::uint32_t> serving_;                       // healthy replicas, by service
  std::map<NodeId, std::map<std::string, std::uint32_t>> serving_on_;  // the same, by box
};

}  // namespace

std::vector<BoxLoss> LossesOf(const NodeView& view) {
  const LossSurvey survey(view);
  std::vector<BoxLoss> boxes;
  for (const Member& member : view.members) {
    if (!IsPresent(member.state)) continue;
    std::vector<Loss> losses = survey.Of(member);
    if (!losses.empty()) boxes.push_back({member.meta->name, std::move(losses)});
  }
  std::ranges::sort(boxes, [](const BoxLoss& a, const BoxLoss& b) {
    const LossKind worst_a = a.losses.front().kind;
    const LossKind worst_b = b.losses.front().kind;
    return worst_a != worst_b ? worst_a < worst_b : a.box < b.box;
  });
  return boxes;
}

std::string LossSummary(const std::vector<BoxLoss>& boxes) {
  if (boxes.empty()) return "Nothing. Every service that runs now would go on.";
  const LossKind worst = boxes.front().losses.front().kind;
  std::vector<std::string> names;
  for (const BoxLoss& box : boxes) {
    if (box.losses.front().kind == worst) names.push_back(box.box);
  }
  const std::string which = names.size() > kNamedInSummary ? fmt::format("one of {} boxes", names.size())
                                                           : fmt::format("{}", fmt::join(names, " or "));
  switch (worst) {
    case LossKind::kData:
      return fmt::format("Data, if {} died.", which);
    case LossKind::kWrites:
      return fmt::format("The writes since the last backup, if {} died.", which);
    case LossKind::kOutage:
      return fmt::format("No data. A service would stay down if {} died.", which);
    case LossKind::kInterruption:
      break;
  }
  return fmt::format("No data. A service would be interrupted or lose replicas if {} died.", which);
}

ApiResult GetLosses(const RouteCall& call) {
  const std::vector<BoxLoss> boxes = LossesOf(call.view);
  json::array rows;
  for (const BoxLoss& box : boxes) {
    json::array losses;
    for (const Loss& loss : box.losses) {
      json::object row{{"kind", kLossKinds[static_cast<std::size_t>(loss.kind)]},
                       {"text", SafeText(loss.text)}};
      if (!loss.volume.empty()) row["volume"] = SafeText(loss.volume);
      if (!loss.service.empty()) row["service"] = SafeText(loss.service);
      losses.push_back(std::move(row));
    }
    rows.push_back(json::object{{"node", SafeText(box.box)}, {"losses", std::move(losses)}});
  }
  return ApiResponse{200, json::serialize(json::object{{"summary", SafeText(LossSummary(boxes))},
                                                       {"boxes", std::move(rows)}})};
}

}  // namespace hs

#include "api/nodes/box_loss.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/backup/backup_test_results.h"
#include "api/backup/restore_views.h"
#include "api/backup/return_remarks.h"
#include "api/find.h"
#include "api/json.h"
#include "api/load/free_room.h"
#include "api/recovery/cluster_backup.h"
#include "api/stacks/revisions.h"
#include "base/size_text.h"
#include "core/backup/backup_delivery.h"
#include "core/backup/backups.h"
#include "core/backup/restic_place.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/path_notes.h"
#include "core/model/places.h"
#include "core/model/sleep.h"
#include "core/node/engine_facts.h"

namespace hs {
namespace {

constexpr const char* kLossKinds[] = {"data", "writes", "outage", "interruption"};
constexpr std::string_view kRunsNowhereElse = "stops until you act: no other box can run it";
constexpr std::size_t kNamedInSummary = 3;

bool HasCopies(const MirrorHealth* mirror) { return mirror != nullptr && !mirror->copies.empty(); }

// `sentence` follows the service's name, and lacks its full stop.
Loss LossOfRoom(LossKind kind, const std::string& service, std::string_view sentence,
                const FreeRoom::Answer& answer) {
  const std::uint64_t missing = answer.memory_missing_bytes;
  const std::string amount =
      missing == 0 ? "" : fmt::format(" ({} of memory are missing)", SizeText(missing));
  return {kind, "", service, fmt::format("{} {}{}.", service, sentence, amount), false, missing};
}

void AddDisplaced(const DesiredService& service, const FreeRoom::Answer& answer, std::vector<Loss>& losses) {
  for (const DesiredService* other : answer.displaced) {
    const bool stops = std::ranges::count(answer.displaced, other) >= other->replicas;
    Loss loss = LossOfRoom(
        stops ? LossKind::kOutage : LossKind::kInterruption, other->spec.name,
        fmt::format("{} to make room for {}", stops ? "stops" : "loses replicas", service.spec.name), answer);
    if (std::ranges::count(losses, loss.text, &Loss::text) == 0) losses.push_back(std::move(loss));
  }
}

class LossSurvey {
 public:
  LossSurvey(const NodeView& view, const std::vector<MirrorHealth>& mirrors, const EngineHealth& etcd)
      : view_(view), mirrors_(mirrors), etcd_(etcd), documents_(DocumentMap(view)), free_(view) {
    for (const Member& member : view.members) {
      if (!IsPresent(member.state)) continue;
      ++present_;
      if (member.meta->door.port != 0) ++doors_;
    }
    for (const Document& document : view.documents) {
      const auto* volume = std::get_if<VolumeDoc>(&document.body);
      if (volume != nullptr && !IsHold(volume->name) && !HasCopies(HealthOfVolume(mirrors, volume->name)))
        volumes_[volume->box].push_back(volume);
    }
    for (const DesiredService& service : view.services) {
      for (const BackupPlan& plan : service.spec.copies) plans_[plan.volume] = &plan;
      if (!service.spec.copies.empty()) {
        for (const VolumeOutlook& outlook : OutlookOf(documents_, GroupedWith(view.services, service))) {
          if (outlook.way == ReturnWay::kFromDeployedFiles) unchanged_.insert(outlook.volume);
        }
      }
      routed_ = routed_ || service.spec.http || !service.spec.ports.empty();
    }
    for (const ReplicaRow& row : ReplicasOf(view)) Count(row);
    for (const DesiredService& service : view.services) {
      // It would wake on the box of its data.
      if (IsAsleep(service) && service.group.box && serving_.try_emplace(service.spec.name, 1).second)
        serving_on_[service.group.box][service.spec.name] = 1;
    }
  }

  std::vector<Loss> Of(const Member& box) const {
    std::vector<Loss> losses;
    if (present_ == 1) {
      losses.push_back({LossKind::kData, "", "",
                        "It is the only box: all services stop, and stacks, secrets and objects are lost."});
    }
    if (const auto volumes = volumes_.find(box.id); volumes != volumes_.end()) {
      for (const VolumeDoc* volume : volumes->second) {
        if (!unchanged_.contains(volume->name)) losses.push_back(OfVolume(volume->name));
      }
    }
    FreeRoom rooms = free_;
    for (const MirrorHealth& mirror : mirrors_) AddMirror(mirror, box.id, rooms, losses);
    AddServices(box.id, rooms, losses);
    if (present_ > 1 && routed_ && doors_ == 1 && box.meta->door.port != 0)
      losses.push_back({LossKind::kOutage, "", "",
                        "It has the only door (reverse proxy): no outside request reaches the cluster."});
    std::ranges::stable_sort(losses, {}, &Loss::kind);
    return losses;
  }

  bool HasBackup(const std::string& volume) const {
    WallMs made_ms = 0;
    return WhyNoBackup(volume, made_ms).empty();
  }

 private:
  void Count(const ReplicaRow& row) {
    const DesiredService* service = FindService(view_, row.status->service);
    if (service == nullptr || !OccupiesRoom(row)) return;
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
    const BackupPlan& plan = *found->second;
    bool gone = false;
    for (const std::string& name : {BackupNoteOf(volume), GoodBackupNoteOf(volume)}) {
      const VolumeDoc* note = FindVolume(documents_, name);
      if (note != nullptr && !note->copy.empty()) made_ms = std::max(made_ms, note->copied_ms);
      gone = gone || (note != nullptr && SaysNoBackup(*note));
    }
    if (made_ms == 0)
      return gone ? "its backups were removed or cannot be reached" : "no backup of it has succeeded yet";
    const bool off_site = !plan.outside.empty() && !IsFolderOfBox(plan.outside);
    if (!off_site && (UsesRestic(plan) || present_ == 1 || BoxesAskedFor(plan) == 1)) {
      return plan.outside.empty()
                 ? "each backup is stored on only one box, possibly this box"
                 : "its backups survive only if " + plan.outside + " is mounted from another machine";
    }
    const auto backup_test = LastBackupTest(view_, volume);
    return backup_test && backup_test->outcome == BackupTestOutcome::kFailed
               ? "its backup failed the last test"
               : "";
  }

  Loss OfVolume(const std::string& volume) const {
    WallMs made_ms = 0;
    if (const std::string why = WhyNoBackup(volume, made_ms); !why.empty())
      return {LossKind::kData, volume, "", fmt::format("All of the volume {}: {}.", volume, why)};
    return {LossKind::kWrites, volume, "",
            fmt::format("What was written to the volume {} since the backup made {}. Restore history: {}.",
                        volume, WhenText(made_ms), RestoredText(view_, volume))};
  }

  void AddMirror(const MirrorHealth& mirror, NodeId box, FreeRoom& rooms, std::vector<Loss>& losses) const {
    const MirrorSideHealth* copy = mirror.CopyOn(box);
    if (copy == nullptr) return;
    for (const std::string& volume : mirror.volumes) {
      if (!copy->loses_data) break;
      losses.push_back(OfVolume(volume));
      losses.back().text += " Its mirror has no other copy that is known to be in sync.";
    }
    for (const DesiredService* service : mirror.services) {
      if (copy->cost.empty() || !IsOnCall(*service)) continue;
      const std::string& name = service->spec.name;
      const bool by_itself = copy->survival == Survival::kByItself;
      losses.push_back({by_itself ? LossKind::kInterruption : LossKind::kOutage, "", name,
                        fmt::format("{} {}.", name, copy->cost), copy->survival == Survival::kByCommand,
                        copy->memory_missing_bytes});
      if (copy != &mirror.copies.front() || copy->survival == Survival::kNot) continue;
      for (const MirrorSideHealth& next : mirror.copies) {
        for (std::uint32_t i = 0; &next != copy && next.recorded && i < ReplicasOnCall(*service); ++i)
          AddDisplaced(*service, rooms.TakeOn(next.box, *service), losses);
      }
    }
  }

  // The conditions are those of core/controller/volume_return.h. A backup that may not outlive the box does not count.
  Loss OfBound(const DesiredService& service, NodeId box, FreeRoom& rooms, std::vector<Loss>& losses) const {
    const std::string& name = service.spec.name;
    const auto stays = [&](const std::string& why) {
      return Loss{LossKind::kOutage, "", name, fmt::format("{} stops until you act: {}.", name, why)};
    };
    for (const PathRecord& record : BindingRecords(PathRecords(documents_), service.spec)) {
      if (record.box == box) return stays("the host path " + record.path + " is on that box");
    }
    const GroupedServices in_group = GroupedWith(view_.services, service);
    for (const VolumeOutlook& outlook : OutlookOf(documents_, in_group)) {
      if (!outlook.Returns() && AsksForBackups(in_group)) return stays(WhyNoReturn(outlook));
      if (outlook.way != ReturnWay::kFromDeployedFiles && !HasBackup(outlook.volume))
        return stays("the volume " + outlook.volume + " is on that box");
    }
    if (present_ < 3) return stays("a backup is restored automatically only with three boxes or more");
    if (const std::string why = WhyNoOtherBox(view_, in_group); !why.empty()) return stays(why);
    const FreeRoom::Answer answer = rooms.TakeElsewhere(box, service, Urgency::kNeeded);
    if (!answer.fits) return LossOfRoom(LossKind::kOutage, name, kRunsNowhereElse, answer);
    AddDisplaced(service, answer, losses);
    if (!EndInCut(in_group))
      return stays("it starts from its backup on another box once you remove the dead box");
    return {LossKind::kInterruption, "", name,
            fmt::format("{} stops for {} s or more, then starts from its backup on another box.", name,
                        ToMs(ReturnDelay(in_group)) / 1000)};
  }

  static void AddFolders(const ServiceSpec& spec, std::vector<Loss>& losses) {
    for (const DataPlace& place : PlacesOfService(spec)) {
      const bool own_volume = place.kind == PlaceKind::kVolume && spec.global;
      if (!place.writes || (place.kind != PlaceKind::kBoxPath && !own_volume)) continue;
      losses.push_back(
          {LossKind::kData, "", spec.name,
           fmt::format("The data that {} stores in {} on this box: the cluster has no backup of it.",
                       spec.name, place.Name())});
    }
  }

  void AddReplicas(const DesiredService& service, std::uint32_t here, NodeId box, FreeRoom& rooms,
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
    if (HasCopies(HealthOfMirroredService(mirrors_, service))) return;
    if (service.group.box) return losses.push_back(OfBound(service, box, rooms, losses));
    std::uint32_t replaced = 0;
    FreeRoom::Answer answer;
    for (; replaced < here; ++replaced) {
      const bool is_needed = elsewhere + replaced < std::max(1U, MinimumReplicasOf(service));
      answer = rooms.TakeElsewhere(box, service, is_needed ? Urgency::kNeeded : Urgency::kOptional);
      if (!answer.fits) break;
      AddDisplaced(service, answer, losses);
    }
    if (elsewhere + replaced == 0)
      return losses.push_back(LossOfRoom(LossKind::kOutage, name, kRunsNowhereElse, answer));
    if (elsewhere == 0) add(LossKind::kInterruption, " stops until it has started on another box.");
    if (replaced == here) return;
    losses.push_back(LossOfRoom(
        LossKind::kInterruption, name,
        fmt::format("{} with {} of {} replicas: no other box can run the rest",
                    elsewhere == 0 ? "then runs" : "keeps running", elsewhere + replaced, elsewhere + here),
        answer));
  }

  void AddServices(NodeId box, FreeRoom& rooms, std::vector<Loss>& losses) const {
    // Half of the boxes are no majority, wherever the replica runs.
    std::set<std::string> paused;
    for (const DesiredService& service : view_.services) {
      const std::string& name = service.spec.name;
      const Singleton singleton = service.spec.singleton;
      const char* needs = nullptr;
      if (singleton == Singleton::kPause && present_ == 2)
        needs = "pause needs more than half of the boxes to be reachable";
      if (singleton == Singleton::kFence && !KeepsMajority(etcd_, {box}))
        needs = "fence needs a majority of etcd members to be reachable";
      if (needs == nullptr || !serving_.contains(name)) continue;
      paused.insert(name);
      losses.push_back({LossKind::kOutage, "", name,
                        fmt::format("{} stops until you act: x-singleton: {}.", name, needs)});
    }
    const auto here = serving_on_.find(box);
    if (here == serving_on_.end()) return;
    std::vector<const DesiredService*> services;
    for (const auto& [name, count] : here->second) services.push_back(FindService(view_, name));
    std::ranges::stable_sort(services, [](const DesiredService* a, const DesiredService* b) {
      return a->spec.priority > b->spec.priority;
    });
    for (const DesiredService* service : services) {
      AddFolders(service->spec, losses);
      const std::uint32_t count = here->second.at(service->spec.name);
      if (present_ > 1 && count > 0 && !service->spec.cron && !paused.contains(service->spec.name))
        AddReplicas(*service, count, box, rooms, losses);
    }
  }

  const NodeView& view_;
  const std::vector<MirrorHealth>& mirrors_;
  const EngineHealth& etcd_;
  const Documents documents_;
  const FreeRoom free_;
  std::size_t present_ = 0;
  std::size_t doors_ = 0;
  bool routed_ = false;  // some service takes requests from outside
  std::map<NodeId, std::vector<const VolumeDoc*>> volumes_;
  std::set<std::string> unchanged_;                                    // folders that another box makes again
  std::map<std::string, const BackupPlan*> plans_;                     // by volume
  std::map<std::string, std::uint32_t> serving_;                       // healthy replicas, by service
  std::map<NodeId, std::map<std::string, std::uint32_t>> serving_on_;  // the same, by box
};

bool OneCommandEndsAll(const std::vector<BoxLoss>& boxes) {
  return std::ranges::all_of(boxes, [](const BoxLoss& box) {
    return std::ranges::all_of(
        box.losses, [](const Loss& loss) { return loss.kind != LossKind::kOutage || loss.by_command; });
  });
}

}  // namespace

std::set<std::string> WithBackups(const NodeView& view, const std::vector<std::string>& volumes) {
  const std::vector<MirrorHealth> no_mirrors;
  const EngineHealth no_etcd;
  const LossSurvey survey(view, no_mirrors, no_etcd);
  std::set<std::string> backed_up;
  for (const std::string& volume : volumes) {
    if (survey.HasBackup(volume)) backed_up.insert(volume);
  }
  return backed_up;
}

std::vector<BoxLoss> LossesOf(const NodeView& view) {
  const EngineHealth etcd = HealthOfEtcd(view);
  return LossesOf(view, HealthOfMirrors(view, etcd), etcd);
}

std::vector<BoxLoss> LossesOf(const NodeView& view, const std::vector<MirrorHealth>& mirrors,
                              const EngineHealth& etcd, const std::set<NodeId>* only) {
  const LossSurvey survey(view, mirrors, etcd);
  std::vector<BoxLoss> boxes;
  for (const Member& member : view.members) {
    if (!IsPresent(member.state) || (only != nullptr && !only->contains(member.id))) continue;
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
  if (boxes.empty()) return "Nothing. Every service that runs now would keep running.";
  const LossKind worst = boxes.front().losses.front().kind;
  std::vector<std::string> names;
  for (const BoxLoss& box : boxes) {
    if (box.losses.front().kind == worst) names.push_back(box.box);
  }
  const std::string which = names.size() > kNamedInSummary ? fmt::format("one of {} boxes", names.size())
                                                           : fmt::format("{}", fmt::join(names, " or "));
  switch (worst) {
    case LossKind::kData:
      return fmt::format("Data would be lost if {} died.", which);
    case LossKind::kWrites:
      return fmt::format("The writes since the last backup would be lost if {} died.", which);
    case LossKind::kOutage:
      return fmt::format("No data would be lost. A service would {} if {} died.",
                         OneCommandEndsAll(boxes) ? "wait for a manual failover" : "stay down", which);
    case LossKind::kInterruption:
      break;
  }
  return fmt::format("No data would be lost. A service would be interrupted or lose replicas if {} died.",
                     which);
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
      if (!loss.volume.empty()) AddRestoredJson(call.view, loss.volume, row);
      if (!loss.service.empty()) row["service"] = SafeText(loss.service);
      if (loss.memory_missing_bytes > 0) row["memory_missing_bytes"] = loss.memory_missing_bytes;
      losses.push_back(std::move(row));
    }
    rows.push_back(json::object{{"node", SafeText(box.box)}, {"losses", std::move(losses)}});
  }
  return ApiResponse{200, json::serialize(json::object{{"summary", SafeText(LossSummary(boxes))},
                                                       {"all_boxes", SafeText(LossOfAllBoxes(call.view))},
                                                       {"boxes", std::move(rows)}})};
}

}  // namespace hs

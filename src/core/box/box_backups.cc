#include "core/box/box_backups.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "core/backup/backup_memory.h"
#include "core/backup/restore_history.h"
#include "core/box/migration_reruns.h"
#include "core/controller/return_rule.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/folder_notes.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "core/intent/mirror_reclaims.h"
#include "core/model/rerun.h"
#include "core/model/sleep.h"
#include "core/worker/sight.h"

namespace hs {
namespace {

constexpr std::uint64_t kTicksBetweenBackups = 5;
constexpr std::uint64_t kTicksBetweenStrays = 60;
constexpr std::uint64_t kFirstStrays = 20;   // after a start the documents may be old
constexpr Duration kDatabaseWaitMax = 1min;  // its health check may need the migration

const VolumeDoc* VolumeAt(const Node& node, const std::string& name) {
  const Document* document = node.FindDocument(VolumeKey(name));
  return document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
}

// Its mirror makes and removes its plain folder.
bool IsMirrored(const Node& node, const std::string& volume) {
  return MirrorOfVolume(node.MirrorOrders(), volume) != nullptr;
}

// The replicas that run with the volume. One of an earlier version of its service may have another volume.
std::vector<ReplicaStatus> RunningWith(const Node& node, const BoxFacts& host, const std::string& volume) {
  const std::vector<std::string> users = host.Users(volume);
  if (users.empty()) return {};
  std::vector<ReplicaStatus> replicas = node.OwnReplicas();
  std::erase_if(replicas, [&](const ReplicaStatus& status) {
    return status.pid == 0 || std::ranges::count(users, ReplicaName(status.service, status.id)) == 0;
  });
  return replicas;
}

ReplicaId ServingAmong(const std::vector<ReplicaStatus>& replicas, const std::string& service) {
  const auto found = std::ranges::find_if(
      replicas, [&](const ReplicaStatus& status) { return status.service == service && IsServing(status); });
  return found == replicas.end() ? ReplicaId{} : found->id;
}

VolumeDoc NoteAt(const Node& node, const std::string& name) {
  const VolumeDoc* note = VolumeAt(node, name);
  return note == nullptr ? VolumeDoc{.name = name} : *note;
}

VolumeLife LifeAt(const Node& node, const std::string& volume) {
  return LifeIn(node.FindDocument(VolumeKey(LifeNoteOf(volume))));
}

BackupRequest RequestAt(const Node& node, const std::string& volume, Now now) {
  return BackupRequestIn(node.FindDocument(VolumeKey(BackupRequestOf(volume))),
                         node.FindDocument(VolumeKey(BackupAnswerOf(volume))), now.wall_ms);
}

bool IsBoxAway(const Node& node, NodeId box) {
  const auto member = node.Members().find(box);
  return member == node.Members().end() || !IsPresent(member->second.state);
}

// A test may have begun or ended since the scheduler got its duties.
void SpareRestoredBackups(Now now, const Node& node, BackupScheduler& scheduler) {
  const VolumeDocuments find = [&node](const std::string& name) {
    return node.FindDocument(VolumeKey(name));
  };
  for (const DesiredService& service : node.Services()) {
    for (const BackupPlan& plan : service.spec.copies)
      scheduler.Spare(plan.volume, SparedBackups(find, plan.volume, now.wall_ms));
  }
}

bool HasPlaceOutside(const Node& node, const std::string& volume) {
  return std::ranges::any_of(node.Services(), [&](const DesiredService& service) {
    const auto plan = std::ranges::find(service.spec.copies, volume, &BackupPlan::volume);
    return plan != service.spec.copies.end() && !plan->outside.empty();
  });
}

void AddMissingMemory(const Node& node, NodeId self, std::vector<BackupDuty>& duties) {
  const auto report = node.ReportOf(self);
  if (!report) return;
  const Footprints footprints = FootprintsOf(node.Services(), node.See().Reports());
  for (BackupDuty& duty : duties) {
    duty.memory_missing_bytes = MemoryMissingForBackup(duty.plan, node.Members().at(self).meta->capacity,
                                                       std::get<NodeReport>(*report), footprints);
  }
}

}  // namespace

bool NeedsLease(const ServiceSpec& spec) { return StopsInCut(spec) && !spec.copies.empty(); }

BackupOutputs BoxBackups::Step(Now now, const Node& node, const BoxFacts& host, const Input& input) {
  now.wall_ms = node.MedianWall(now);
  if (const auto* kept = std::get_if<VolumeKept>(&input)) {
    Kept(node, *kept);
  } else if (const auto* compared = std::get_if<FolderCompared>(&input)) {
    Compared(now, node, host, *compared);
  } else if (const auto* done = std::get_if<BackupTaskDone>(&input)) {
    const bool restores = done->role == BackupRole::kRestorer;
    SpareRestoredBackups(now, node, scheduler_);
    Add(restores ? restorer_.Step(now, *done) : scheduler_.Step(now, *done));
    if (restores) LookAtReturns(now, node, host);
  } else if (node.SpeaksForDisk()) {
    const bool backups_due = ++ticks_ % kTicksBetweenBackups == 0;
    if (ticks_ % kTicksBetweenStrays == kFirstStrays) LookAtStrays(node, host);
    // A volume is marked before its first backup. Without the mark, a missing folder would begin empty.
    if (backups_due || HasOpenRequest(now, node)) LookAtHomes(node, host);
    RerunMigrations(now, node, host);
    LookAtReturns(now, node, host);
    LookAtFolders(now, node, host);
    if (backups_due || turns_.HasTicket() || HasOpenRequest(now, node)) LookAtBackups(now, node, host);
  }
  turns_.RecordMaking(now.mono, scheduler_);
  return std::exchange(outputs_, {});
}

ServicesUsed BoxBackups::Needed(Now now, const Node& node) {
  ServicesUsed used{scheduler_.Needed(now)};
  const auto is_read = [&](const BackupPlan& plan) {
    const VolumeDoc* volume = VolumeAt(node, plan.volume);
    return volume != nullptr && volume->box == self_ && volume->state == VolumeState::kReading;
  };
  for (const DesiredService& service : node.Services()) {
    if (SleepsWhenIdle(service) && std::ranges::any_of(service.spec.copies, is_read))
      used.services.push_back(service.spec.name);
  }
  return used;
}

void BoxBackups::Add(BackupOutputs outputs) { std::ranges::move(outputs, std::back_inserter(outputs_)); }

// Folders that no service uses, since the cluster has a volume of that name on another box: left by a cut, for example.
void BoxBackups::LookAtStrays(const Node& node, const BoxFacts& host) {
  for (const std::string& name : host.Folders()) {
    const VolumeDoc* volume = VolumeAt(node, name);
    if (volume == nullptr || volume->box == self_ || IsHold(name)) continue;
    const auto is_made_plain = [&](const MirrorOrder& order) {
      return order.ends && std::ranges::count(order.volumes, name) > 0;
    };
    if (std::ranges::any_of(node.MirrorOrders(), is_made_plain)) continue;
    if (ReclaimAfterEnd(node.AllDocuments(), name, self_)) continue;
    const auto has_own = [&](const DesiredService& service) {
      return service.spec.global && std::ranges::count(service.spec.mounts, name, &Mount::source) > 0;
    };
    if (std::ranges::none_of(node.Services(), has_own) && !host.IsInUse(name))
      outputs_.emplace_back(KeepFormerVolume{name});
  }
}

// Notes which volumes are here. One whose folder is gone begins again from its newest backup.
void BoxBackups::LookAtHomes(const Node& node, const BoxFacts& host) {
  for (const DesiredService& service : node.Services()) {
    for (const std::string& name : BindingVolumes(service.spec)) {
      const VolumeDoc* volume = VolumeAt(node, name);
      if (volume == nullptr || volume->box != self_ || volume->state != VolumeState::kHere) continue;
      if (IsMirrored(node, name)) continue;
      const Stamp stamp = node.FindDocument(VolumeKey(name))->stamp;
      outputs_.emplace_back(MarkVolumeHome{name, stamp});
      if (std::ranges::count(service.spec.copies, name, &BackupPlan::volume) == 0) continue;
      if (!host.IsGone(name, stamp) || host.IsInUse(name)) continue;
      outputs_.emplace_back(
          WriteVolumeDoc{{.name = name, .box = self_, .state = VolumeState::kComing, .before = self_}});
    }
  }
}

void BoxBackups::LookAtReturns(Now now, const Node& node, const BoxFacts& host) {
  ReturnDuties returns;
  // An unused volume waits for the first service that mounts it. Only a place outside can have a backup to begin from.
  std::set<std::string> begin_empty;
  for (const DesiredService& service : node.Services()) {
    for (const std::string& name : BindingVolumes(service.spec)) {
      const VolumeDoc* volume = VolumeAt(node, name);
      if (volume == nullptr || volume->box != self_ || !IsUnused(*volume) || HasPlaceOutside(node, name))
        continue;
      if (begin_empty.insert(name).second)
        outputs_.emplace_back(WriteVolumeDoc{{.name = name, .box = self_}});
    }
  }
  for (const DesiredService& service : node.Services()) {
    for (const BackupPlan& plan : service.spec.copies) {
      const std::string& name = plan.volume;
      const VolumeDoc* volume = VolumeAt(node, name);
      if (volume == nullptr || begin_empty.contains(name)) continue;
      if (volume->box != self_) {
        // An agent that ended in the middle may have left it.
        if (volume->before == self_ && !IsMirrored(node, name) && host.HasContent(name))
          outputs_.emplace_back(KeepFormerVolume{name});
        continue;
      }
      const auto same = [&](const ReturnDuty& other) { return other.volume.name == name; };
      if (std::ranges::any_of(returns.duties, same)) continue;
      ReturnDuty& duty = returns.duties.emplace_back(
          ReturnDuty{.volume = *volume, .service = service.spec.name, .version = service.hash, .plan = plan});
      if (volume->state == VolumeState::kHere) continue;
      Add(scheduler_.Step(now, ForgetBackups{name}));
      const std::vector<ReplicaStatus> users = RunningWith(node, host, name);
      for (const ReplicaStatus& user : users) duty.users.push_back(user.id);
      duty.replica = ServingAmong(users, service.spec.name);
      duty.has_content = host.HasContent(name);
      duty.in_use = host.IsInUse(name);
      duty.is_transferred = host.IsCopied(name);
      duty.has_migrations = std::ranges::any_of(node.Services(), [&](const DesiredService& other) {
        return other.stack == service.stack &&
               std::ranges::count(other.spec.depends_on, DependencyCondition::kCompleted,
                                  &Dependency::condition) > 0;
      });
      duty.owner = {cluster_, LifeAt(node, name), now.wall_ms,
                    FormerVolumeNote(name).In(node.AllDocuments())};
      returns.in_greater_part = node.InGreaterPart();
    }
  }
  Add(restorer_.Step(now, returns));
}

void BoxBackups::LookAtBackups(Now now, const Node& node, const BoxFacts& host) {
  const auto is_here = [&](const std::string& name) {
    const VolumeDoc* volume = VolumeAt(node, name);
    return volume == nullptr || (volume->box == self_ && volume->state == VolumeState::kHere);
  };
  BackupDuties copies;
  for (const DesiredService& service : node.Services()) {
    if (service.spec.copies.empty() || IsDrill(node.AllDocuments())) continue;
    const bool all_here = std::ranges::all_of(BindingVolumes(service.spec), is_here);
    for (const BackupPlan& plan : service.spec.copies) {
      const VolumeDoc* volume = VolumeAt(node, plan.volume);
      if (volume == nullptr) continue;
      // The notes of a box that is away decide whether its volume returns, so the controller keeps them true.
      const bool stands_in = node.following().controller == self_ && IsBoxAway(node, volume->box);
      if (volume->box != self_ && !stands_in) continue;
      BackupDuty duty{.service = service.spec.name,
                      .plan = plan,
                      .leased = NeedsLease(service.spec),
                      .note = NoteAt(node, BackupNoteOf(plan.volume)),
                      .good = NoteAt(node, GoodBackupNoteOf(plan.volume)),
                      .audit_only = !is_here(plan.volume),
                      .sleeps = SleepsWhenIdle(service)};
      duty.record = {
          .cluster = cluster_,
          .life = LifeAt(node, plan.volume),
          .revision = service.number,
          .way = WayOf(plan),
          .migrations = MigrationsOf(node.AllDocuments(), node.Services(), plan.volume, cluster_).applied};
      if (UsesRestic(plan)) {
        duty.checked = NoteAt(node, UpkeepNoteOf(UpkeepKind::kCheck, plan, volume->box));
        duty.pruned = NoteAt(node, UpkeepNoteOf(UpkeepKind::kPrune, plan, volume->box));
      }
      if (const BackupRequest request = RequestAt(node, plan.volume, now); request.box == self_)
        duty.request = request;
      if (all_here) {
        duty.replica = ServingAmong(RunningWith(node, host, plan.volume), service.spec.name);
        duty.stopped = service.replicas == 0 && !host.IsCopied(plan.volume) &&
                       (IsMirrored(node, plan.volume) || host.HasContent(plan.volume));
      }
      copies.duties.push_back(std::move(duty));
    }
  }
  if (!copies.duties.empty()) {
    AddMissingMemory(node, self_, copies.duties);
    copies.cluster_boxes = host.ClusterBoxes();
    copies.in_greater_part = node.InGreaterPart();
  }
  Add(turns_.Assign(now, node, scheduler_, copies));
  Add(scheduler_.Step(now, copies));
}

void BoxBackups::RerunMigrations(Now now, const Node& node, const BoxFacts& host) {
  std::map<std::string, Time> former = std::exchange(undone_since_, {});
  for (const auto& [key, note] : DocumentsUnder(node.AllDocuments(), VolumeKey(SourceNoteOf("")))) {
    const auto* source = std::get_if<VolumeDoc>(&note.body);
    if (source == nullptr) continue;
    const std::string name = source->name.substr(SourceNoteOf("").size());
    const VolumeDoc* volume = VolumeAt(node, name);
    if (volume == nullptr || volume->box != self_ || volume->state != VolumeState::kHere ||
        host.IsCopied(name))
      continue;
    const VolumeMigrations migrations = MigrationsOf(node.AllDocuments(), node.Services(), name, cluster_);
    if (migrations.undone.empty()) continue;
    const auto [since, is_news] = former.try_emplace(name, now.mono);
    undone_since_.insert(*since);
    const bool mixed = std::ranges::any_of(node.Members(), [](const auto& member) {
      return IsPresent(member.second.state) && FormatOfVersion(member.second.meta->version) <= kFormatFourth;
    });
    const auto is_ready = [&, waited = now.mono - since->second](const DesiredService* database) {
      return ServingAmong(RunningWith(node, host, name), database->spec.name) || waited >= kDatabaseWaitMax;
    };
    for (const DesiredService* migration : migrations.undone) {
      const std::string& service = migration->spec.name;
      if (is_news)
        outputs_.emplace_back(Decision{
            "migration.undone", service,
            "the volume " + name + " was restored to a state from before the database migration service " +
                service + " ran. " +
                (mixed ? "A box has an older version of Homeostat, so run the "
                         "service again yourself: homeostat restart " +
                             service
                       : service + " runs again")});
      const std::vector<const DesiredService*> databases = DatabasesOf(node.Services(), name, *migration);
      const auto is_stopped = [](const DesiredService* database) {
        return database->replicas == 0 && !SleepsWhenIdle(*database);
      };
      if (!databases.empty() && std::ranges::all_of(databases, is_stopped)) {
        undone_since_[name] = now.mono;
      } else if (!mixed && std::ranges::all_of(databases, is_ready)) {
        outputs_.emplace_back(RerunMigration{{service, migrations.filled_ms, 0, kRerunSchedule}});
      }
    }
  }
}

bool BoxBackups::HasOpenRequest(Now now, const Node& node) const {
  return std::ranges::any_of(node.Services(), [&](const DesiredService& service) {
    return std::ranges::any_of(service.spec.copies, [&](const BackupPlan& plan) {
      const BackupRequest request = RequestAt(node, plan.volume, now);
      return request.IsOpen() && request.box == self_;
    });
  });
}

void BoxBackups::LookAtFolders(Now now, const Node& node, const BoxFacts& host) {
  std::vector<CompareFolder> folders;
  std::set<std::string> groups;
  for (const DesiredService& service : node.Services()) {
    if (service.spec.copies.empty() || service.group.box != self_ ||
        !groups.insert(service.group.name).second)
      continue;
    for (CompareFolder& folder : FoldersWithoutBackups(GroupedWith(node.Services(), service))) {
      const VolumeDoc* volume = VolumeAt(node, folder.volume);
      if (volume != nullptr && volume->box == self_ && !IsMirrored(node, folder.volume) &&
          !host.IsCopied(folder.volume))
        folders.push_back(std::move(folder));
    }
  }
  if (auto next = folders_.Next(now.mono, folders)) outputs_.emplace_back(*std::move(next));
}

void BoxBackups::Compared(Now now, const Node& node, const BoxFacts& host, const FolderCompared& result) {
  const std::string& name = result.volume;
  const VolumeDoc note = FolderNote(name, self_, folders_.Compared(now.mono, result));
  const VolumeDoc* volume = VolumeAt(node, name);
  if (volume == nullptr || volume->box != self_) return;
  const Document* place = node.FindDocument(VolumeKey(name));
  const VolumeDoc* noted = ValidFolderNote(place, node.FindDocument(VolumeKey(note.name)));
  const bool known = noted != nullptr && *noted == note;
  if (!result.absent || !host.IsGone(name, place->stamp)) {
    if (!known) outputs_.emplace_back(WriteVolumeDoc{note});
  } else if (known && !host.IsInUse(name)) {
    // The disk has lost an unchanged folder. Under a new document it is made again.
    outputs_.emplace_back(WriteVolumeDoc{{.name = name, .box = self_, .before = self_}});
  }
}

void BoxBackups::Kept(const Node& node, const VolumeKept& kept) {
  const VolumeDoc* volume = VolumeAt(node, kept.volume);
  const std::string why = volume != nullptr && volume->box == self_
                              ? "this volume is being restored from a backup"
                              : "services use the volume of that name on another box";
  outputs_.emplace_back(WriteVolumeDoc{{.name = kept.kept, .box = self_}});
  outputs_.emplace_back(Decision{"volume.kept", kept.volume,
                                 why + "; this box's earlier data is kept as the volume " + kept.kept});
}

}  // namespace hs

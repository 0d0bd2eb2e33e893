#include "sim/volumes/volume_hosts.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "base/overloaded.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "sim/mirror/mirrored_service.h"
#include "sim/volumes/transfer_checker.h"

namespace hs::sim {
namespace {

constexpr Duration kStartTime = 2ms;  // from StartReplica to the process, at most
constexpr WallMs kRightDateMs = 2000;

std::unexpected<Error> TaskFails(std::string why) { return Fail(Reaction::kRetryLater, std::move(why)); }

bool UseOne(std::uint64_t& left) {
  if (left == 0) return false;
  --left;
  return true;
}

}  // namespace

std::vector<std::string> VolumeHosts::Box::Folders() const {
  std::vector<std::string> names;
  for (const auto& [name, folder] : folders) names.push_back(name);
  return names;
}

std::vector<std::string> VolumeHosts::Box::Users(Time now, const std::string& volume) const {
  std::vector<std::string> users;
  for (const auto& [replica, writer] : writers) {
    if (writer.volume == volume) users.push_back(ReplicaName(writer.service, replica));
  }
  if (now < start_asked + kStartTime) users.emplace_back("a replica that starts");
  return users;
}

VolumeHosts::VolumeHosts(World& world, VolumeChecker& checker, Prng prng,
                         std::map<std::string, std::uint64_t>& counts)
    : world_(world),
      checker_(checker),
      prng_(prng),
      counts_(counts),
      stores_(world, checker),
      boxes_(world.size()) {
  for (HostIndex i = 0; i < world.size(); ++i) {
    world.host(i).facts.folders = [this, i, others = world.host(i).facts.folders] {
      std::vector<std::string> names = others();
      for (const std::string& name : boxes_[i].Folders()) names.push_back(name);
      return names;
    };
    world.host(i).facts.users = [this, i](const std::string& volume) {
      return boxes_[i].Users(world_.now(), volume);
    };
    boxes_[i].id = world.host(i).disk.node;
  }
  world.Watch(this);
  world.At(world.now(), [this] { EachSecond(); });
}

Rows VolumeHosts::NewRows(std::size_t count) {
  Rows rows(count);
  for (std::uint32_t& row : rows) row = ++rows_;
  return rows;
}

// ------------------------------------------------------------------------------------------------ processes

void VolumeHosts::OnInput(Time /*now*/, const Host& /*host*/, const Input& input) {
  if (std::holds_alternative<ReplicaStarted>(input)) FindWriters();
}

void VolumeHosts::OnOutput(Time now, const Host& host, const Output& output) {
  if (const auto* start = std::get_if<StartReplica>(&output);
      start != nullptr && !BindingVolumes(*start->spec).empty())
    boxes_[host.index].start_asked = now;
  if (const auto* drop = std::get_if<DropVolume>(&output))
    Later(host.index, 0s, [this, index = host.index, name = drop->name] { KeepFormer(index, name); });
  const auto* emit = std::get_if<EmitEvent>(&output);
  if (emit == nullptr) return;
  if (emit->event.kind == "copy.made") ++counts_["backups made"];
  if (emit->event.kind == "volume.back" && emit->event.reason.other.contains("backups/"))
    ++counts_["restores"];
}

void VolumeHosts::OnStarted(Time /*now*/, const Host& host) {
  Box& box = boxes_[host.index];
  box.drafts = {};
  if (std::exchange(box.id, host.disk.node) != host.disk.node) box.folders.clear();
  const auto lives = [](const auto& entry) { return entry.second.alive; };
  if (host.life == 1 || std::ranges::any_of(host.processes, lives)) return;
  checker_.OnReboot(host.index);
  box.lease = {};
  for (auto& [name, folder] : box.folders) folder->rows.resize(folder->durable);
}

bool VolumeHosts::EndsOnKeptData(HostIndex host, ReplicaId id) const {
  const Writer& writer = boxes_[host].writers.at(id);
  const auto folder = boxes_[host].folders.find(writer.volume);
  if (folder != boxes_[host].folders.end() && folder->second == writer.folder) return false;
  return world_.host(host).Running() &&
         std::ranges::any_of(world_.host(host).node->OwnReplicas(), [&](const ReplicaStatus& status) {
           return status.id == id && status.state == ReplicaState::kStopping;
         });
}

void VolumeHosts::FindWriters() {
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const auto& processes = world_.host(i).processes;
    std::erase_if(boxes_[i].writers, [&](const auto& entry) {
      const auto process = processes.find(entry.first);
      return process == processes.end() || !process->second.alive || process->second.pid != entry.second.pid;
    });
  }
  for (HostIndex i = 0; i < world_.size(); ++i) {
    Box& box = boxes_[i];
    for (const auto& [id, process] : world_.host(i).processes) {
      if (!process.alive || process.spec.mounts.empty() || box.writers.contains(id)) continue;
      const std::vector<std::string> volumes = BindingVolumes(process.spec);
      if (volumes.empty() || volumes.front() == kMirroredVolume || IsMovedVolume(volumes.front())) continue;
      const std::string& volume = volumes.front();
      std::vector<HostIndex> others;
      for (HostIndex other = 0; other < world_.size(); ++other) {
        for (const auto& [replica, writer] : boxes_[other].writers) {
          if (writer.volume == volume && (other == i || !EndsOnKeptData(other, replica)))
            others.push_back(other);
        }
      }
      checker_.OnStart(i, process.spec.name, volume, others);
      std::shared_ptr<Folder>& folder = box.folders[volume];
      if (!folder) folder = std::make_shared<Folder>();
      for (const Mount& mount : process.spec.mounts) {
        if (mount.kind != MountKind::kVolume || !mount.content) continue;
        const auto seeded = box.folders.try_emplace(mount.source, std::make_shared<Folder>()).first;
        checker_.OnFolderMounted(i, mount.source, seeded->second->rows);
      }
      box.writers[id] = {process.pid, process.spec.name, volume, folder};
    }
  }
}

void VolumeHosts::EachSecond() {
  checker_.Look();
  FindWriters();
  for (HostIndex i = 0; i < world_.size(); ++i) {
    WriteRows(i);
    KeepLease(i);
  }
  world_.At(world_.now() + 1s, [this] { EachSecond(); });
}

// No request reaches a service whose volume is still being filled.
void VolumeHosts::WriteRows(HostIndex host) {
  const Host& at = world_.host(host);
  for (auto& [id, writer] : boxes_[host].writers) {
    if (!writer.serves) {
      if (!at.Running() || !at.processes.at(id).Answers(world_.now())) continue;
      const Document* document = at.node->FindDocument(VolumeKey(writer.volume));
      const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
      if (volume == nullptr || volume->box != at.disk.node || volume->state != VolumeState::kHere) continue;
      writer.serves = true;
      checker_.OnServes(host, *document, writer.folder->rows);
    }
    if (at.disk_full) continue;
    Folder& folder = *writer.folder;
    // The database syncs its own writes, and nothing else.
    if (folder.durable == folder.rows.size()) ++folder.durable;
    folder.rows.push_back(++rows_);
    checker_.OnWritten(host, writer.volume, folder.rows);
    ++counts_["rows written"];
  }
}

// The shim ends a process at the end of the lease, with or without an agent.
void VolumeHosts::KeepLease(HostIndex host) {
  Host& at = world_.host(host);
  Box& box = boxes_[host];
  if (box.lease == Time{} || world_.now() <= box.lease) return;
  std::vector<ReplicaId> ending;
  for (const auto& [id, process] : at.processes) {
    if (process.alive && NeedsLease(process.spec)) ending.push_back(id);
  }
  for (const ReplicaId id : ending) world_.EndProcess(host, id, 0, SIGKILL);
}

// ------------------------------------------------------------------------------------------------ the agent's part

void VolumeHosts::OnEffect(Time /*now*/, const Host& host, const BoxOutput& output) {
  const HostIndex index = host.index;
  const auto carry_out = Overloaded{
      [&](const BackupTask& task) { Begin(index, task); },
      [&](const DropDraft& drop) { DraftOf(index, drop.role).reset(); },
      [&](const StoreDocuments& store) {
        for (const auto& [key, body] : store.documents) {
          if (const auto* volume = std::get_if<VolumeDoc>(&body)) checker_.OnNoted(index, *volume);
        }
      },
      [&](const KeepFormerVolume& keep) { KeepFormer(index, keep.volume); },
      [&](const CompareFolder& folder) { Compare(index, folder); },
      [&](const RenewLeases& leases) { boxes_[index].lease = std::max(boxes_[index].lease, leases.until); },
      [](const auto&) {},
  };
  std::visit(carry_out, output);
}

void VolumeHosts::ChangeFolder(HostIndex host, const std::string& volume) {
  Folder& folder = *boxes_[host].folders.at(volume);
  folder.rows.push_back(++rows_);
  folder.durable = folder.rows.size();
  checker_.OnFolderChanged(volume, folder.rows);
}

bool VolumeHosts::ReplaceRows(HostIndex host, const std::string& volume, const Rows& rows) {
  FindWriters();
  for (auto& [id, writer] : boxes_[host].writers) {
    if (writer.volume != volume || !writer.serves) continue;
    *writer.folder = {rows, rows.size()};
    checker_.OnWritten(host, volume, rows);
    return true;
  }
  return false;
}

void VolumeHosts::Compare(HostIndex host, const CompareFolder& folder) {
  Later(host, world_.host(host).disk_delay + 1ms, [this, host, folder] {
    const auto found = boxes_[host].folders.find(folder.volume);
    const bool absent = found == boxes_[host].folders.end();
    const bool equal = !absent && found->second->rows.empty();
    world_.Answer(host, FolderCompared{folder.volume, equal ? folder.preload : Digest{}, absent});
  });
}

void VolumeHosts::KeepFormer(HostIndex host, const std::string& volume) {
  auto& folders = boxes_[host].folders;
  auto folder = folders.extract(volume);
  if (!folder) return;
  const std::string kept = volume + ".kept-" + std::to_string(++kept_);
  folder.key() = kept;
  folders.insert(std::move(folder));
  world_.Answer(host, VolumeKept{volume, kept});
}

void VolumeHosts::Later(HostIndex host, Duration delay, std::function<void()> action) {
  world_.At(world_.now() + delay, [this, host, life = world_.host(host).life, action = std::move(action)] {
    if (world_.host(host).life != life) return;
    if (world_.host(host).paused) return Later(host, 100ms, action);
    FindWriters();
    action();
  });
}

void VolumeHosts::Begin(HostIndex host, const BackupTask& task) {
  if (const auto* feed = std::get_if<FeedBackup>(&task.work)) return Feed(host, task.role, feed->replica);
  Later(host, world_.host(host).disk_delay + prng_.Between(1ms, 300ms), [this, host, task] {
    world_.Answer(host, BackupTaskDone{task.role, Finish(host, task)});
  });
}

// The first half arrives at once, so that it stays in the volume whatever ends the feed.
void VolumeHosts::Feed(HostIndex host, BackupRole role, ReplicaId replica) {
  const auto& writers = boxes_[host].writers;
  const Writer reader = writers.contains(replica) ? writers.at(replica) : Writer{};
  HS_CHECK(DraftOf(host, role).has_value());
  Rows rest = DraftOf(host, role)->rows;
  const auto half = rest.begin() + static_cast<std::ptrdiff_t>(rest.size() / 2);
  if (reader.folder) reader.folder->rows.insert(reader.folder->rows.end(), rest.begin(), half);
  rest.erase(rest.begin(), half);
  Later(host, prng_.Between(10ms, 3s), [this, host, role, replica, reader, rest] {
    const auto& present = boxes_[host].writers;
    const bool lives = present.contains(replica) && present.at(replica).pid == reader.pid;
    if (!lives || world_.host(host).disk_full || prng_.Chance(faults_.broken_feed)) {
      ++counts_["restores that broke off"];
      return world_.Answer(host, BackupTaskDone{role, TaskFails("it ended with code 1")});
    }
    reader.folder->rows.insert(reader.folder->rows.end(), rest.begin(), rest.end());
    world_.Answer(host, BackupTaskDone{role, {}});
  });
}

BackupResult VolumeHosts::Finish(HostIndex host, const BackupTask& task) {
  const auto is = [&task]<typename... Works>(const Works&...) {
    return (std::holds_alternative<Works>(task.work) || ...);
  };
  if (is(ListBackups{}, PutBackup{}, RemoveBackup{})) return CallPlace(host, task);
  if (is(PruneRepository{}, CheckRepository{}))
    return prng_.Chance(faults_.refusal) ? TaskFails("no answer") : BackupResult();
  if (world_.host(host).disk_full) return TaskFails("No space left on device");
  if (is(FetchBackup{})) return CallPlace(host, task);
  if (const auto* make = std::get_if<MakeBackup>(&task.work)) return Make(host, task, make->replica);
  const std::string& volume = task.plan.volume;
  auto& folders = boxes_[host].folders;
  if (is(ClearVolume{})) {
    KeepFormer(host, volume);
    return {};
  }
  if (is(UnpackBackup{})) {
    if (folders.contains(volume)) return TaskFails("Directory not empty");
    HS_CHECK(DraftOf(host, task.role).has_value());
    folders[volume] = std::make_shared<Folder>(Folder{DraftOf(host, task.role)->rows});
  }
  if (!folders.contains(volume)) return TaskFails("No such file or directory");
  folders[volume]->durable = folders[volume]->rows.size();
  return {};
}

BackupResult VolumeHosts::Make(HostIndex host, const BackupTask& task, ReplicaId replica) {
  const auto writer = boxes_[host].writers.find(replica);
  if (writer == boxes_[host].writers.end()) return TaskFails("the replica has ended");
  StoredBackup backup{.rows = writer->second.folder->rows, .made = world_.now()};
  if (!task.plan.by.empty() && !UseOne(faults_.whole_dumps)) {
    backup.rows.clear();
    backup.whole = false;
    ++counts_["empty dumps"];
  }
  DraftOf(host, task.role) = std::move(backup);
  return {};
}

BackupResult VolumeHosts::CallPlace(HostIndex host, const BackupTask& task) {
  if (prng_.Chance(faults_.refusal)) return TaskFails("no answer");
  const std::string& volume = task.plan.volume;
  std::optional<StoredBackup>& draft = DraftOf(host, task.role);
  if (const auto* list = std::get_if<ListBackups>(&task.work)) return stores_.List(host, *list, volume);
  if (const auto* fetch = std::get_if<FetchBackup>(&task.work)) {
    Result<StoredBackup> got = stores_.Get(host, fetch->place, volume, fetch->name);
    if (!got) return std::unexpected(got.error());
    draft = *std::move(got);
    return {};
  }
  BackupResult result;
  if (const auto* put = std::get_if<PutBackup>(&task.work)) {
    HS_CHECK(draft.has_value());
    draft->name = put->name;
    draft->provenance = put->provenance;
    const WallMs made_ms = world_.TrueWall() - ToMs(world_.now() - draft->made);
    draft->misdated = std::abs(BackupTime(put->name) - made_ms) > kRightDateMs;
    if (put->place == BackupPlace::kOutside && !UseOne(faults_.kept_puts)) {
      ++counts_["backups that a store dropped"];
      return {};
    }
    result = stores_.Put(host, put->place, volume, *draft);
  } else {
    const auto& old = std::get<RemoveBackup>(task.work);
    result = stores_.Remove(host, old.place, volume, old.name);
    ++counts_["backups removed"];
  }
  if (!prng_.Chance(faults_.lost_answer)) return result;
  ++counts_["lost answers about backups"];
  return TaskFails("the connection broke");
}

}  // namespace hs::sim

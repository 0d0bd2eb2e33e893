#include "core/box/saved_cluster.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/hash.h"
#include "core/backup/backups.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/folder_notes.h"
#include "core/intent/path_notes.h"
#include "core/intent/versions.h"
#include "core/model/mounts.h"
#include "core/model/numbered.h"
#include "core/model/places.h"
#include "core/model/pool.h"
#include "core/volumes/volume_life.h"

namespace hs {
namespace {

class ClusterSelector {
 public:
  explicit ClusterSelector(const SelectionInput& input) : in_(input) {}

  ClusterSelection Select() && {
    saved_.cluster = in_.cluster;
    saved_.order = ClusterBackupOrderNote().In(in_.documents).value_or(ClusterBackupOrder{});
    Count(At(ClusterBackupOrderNote().Key()));
    for (const auto& [name, revisions] : revisions_) AddStack(revisions);
    for (const auto& [key, document] : DocumentsUnder(in_.documents, "quota/")) AddSetting(document);
    for (const auto& [key, document] : DocumentsUnder(in_.documents, "scale/")) AddSetting(document);
    for (const DesiredService& service : in_.services) AddStateOf(service);
    AddVolumes();
    AddLeftOut();
    return {std::move(saved_), fingerprint_};
  }

 private:
  const Document* At(const std::string& key) const {
    const auto found = in_.documents.find(key);
    return found == in_.documents.end() || found->second.IsTombstone() ? nullptr : &found->second;
  }
  void Count(std::uint64_t part) { fingerprint_ = CombineHash(fingerprint_, part); }
  void Count(const Document* document) {
    Count(document == nullptr ? 0 : FingerprintOfStamp(document->stamp));
  }

  void AddNote(const std::string& key) {
    const Document* document = At(key);
    const auto* note = document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
    if (note == nullptr) return;
    saved_.secrets.push_back(*note);
    Count(document);
  }

  const std::vector<ServiceSpec>& VersionsIn(const Revision& revision) {
    const auto [versions, is_new] = versions_.try_emplace(revision.document);
    if (is_new) versions->second = VersionsOf(in_.documents, revision);
    return versions->second;
  }

  // A cron job is saved as deployed, since its next run may be a month away.
  bool IsProven(const ServiceSpec& version) const {
    if (version.cron) return true;
    const Document* document = At(DoneKey(version.name));
    const auto* done = document == nullptr ? nullptr : std::get_if<DoneDoc>(&document->body);
    return in_.running.contains(HashOf(version)) || (done != nullptr && done->spec == HashOf(version));
  }

  // Returns the newest revision with a version of the service that is proven, or that a rollback has chosen.
  const Revision& RevisionThatRuns(const std::vector<Revision>& revisions, const std::string& service) {
    SpecHash rolled_back_to;
    for (const DesiredService& wanted : in_.services) {
      if (StoredNameOf(wanted.spec) == service && !wanted.fallback.empty()) rolled_back_to = wanted.hash;
    }
    const auto runs = [&](const ServiceSpec& spec) {
      if (StoredNameOf(spec) != service) return false;
      return rolled_back_to != SpecHash{} ? HashOf(spec) == rolled_back_to : IsProven(spec);
    };
    for (const Revision& revision : revisions) {
      if (std::ranges::any_of(VersionsIn(revision), runs)) return revision;
    }
    return revisions.front();
  }

  // A revision has one value of each secret. `marks` has those that the stack's other services use.
  void AddSecretsOf(const ServiceSpec& service, const Revision& chosen, const Revision& newest,
                    std::map<std::string, Digest>& marks) {
    for (const Mount& mount : service.mounts) {
      const std::string& name = SecretOf(mount);
      const SecretDoc* used = name.empty() ? nullptr : SecretOfRevision(in_.documents, chosen.id(), name);
      if (used == nullptr) continue;
      if (marks.try_emplace(name, used->mark).first->second != used->mark)
        left_out_.insert("the new value of the secret " + name + " in the stack " + newest.spec().name +
                         ": its rollout had not finished, so all services get the earlier value");
      const SecretDoc own = BroughtBy(newest.id(), Unkept(*used));
      if (IsNote(used->name) && std::ranges::count(saved_.secrets, own.name, &SecretDoc::name) == 0)
        saved_.secrets.push_back(own);
    }
  }

  void AddStack(const std::vector<Revision>& revisions) {
    const Revision& newest = revisions.front();
    SavedStack& stack = saved_.stacks.emplace_back(SavedStack{newest.spec(), newest.number});
    Count(newest.document);
    std::map<std::string, Digest> marks;
    for (ServiceSpec& service : stack.spec.services) {
      const Revision& chosen = RevisionThatRuns(revisions, service.name);
      service = *std::ranges::find(chosen.spec().services, service.name, &ServiceSpec::name);
      Count(chosen.number);
      AddSecretsOf(service, chosen, newest, marks);
    }
    const std::string& name = stack.spec.name;
    for (const std::string& key :
         {OriginNote(name).Key(), OwnAddressesNote(name).Key(), EntrypointsNote(name).Key(),
          PulledImagesNote(name).Key(), CommitNote(newest.id()).Key()})
      AddNote(key);
  }

  bool IsOfRemovedPool(const std::string& name) const {
    return std::ranges::any_of(pools_, [&](const PoolSpec& pool) {
      return pool.removing && (name == PoolNote(pool.name).name || name == PoolProgramName(pool.name) ||
                               name == PoolLoginName(pool.name));
    });
  }

  void AddSetting(const Document& document) {
    if (const auto* secret = std::get_if<SecretDoc>(&document.body)) {
      // AddStack and AddStateOf choose among the notes about stacks.
      if (RecoveryOfSecret(secret->name) != Recovered::kNever && !document.key.starts_with(NotesOfStacks()) &&
          !IsOfRemovedPool(secret->name))
        AddNote(document.key);
    } else if (const auto* quota = std::get_if<QuotaDoc>(&document.body)) {
      saved_.quotas.push_back(*quota);
      Count(&document);
    } else if (const auto* scale = std::get_if<ScaleOverride>(&document.body)) {
      saved_.scales.push_back(*scale);
      Count(&document);
    }
  }

  void AddStateOf(const DesiredService& service) {
    const std::string stop = StopNote(service.stack, service.spec.name).Key();
    if (StopIn(At(ScaleKey(service.spec.name)), At(stop))) AddNote(stop);
    if (service.spec.http) saved_.door_ports.assign(in_.door_ports.begin(), in_.door_ports.end());
  }

  // Returns when the stack was first deployed with this destination, or zero if no kept revision has another.
  Stamp DestinationSince(const std::string& stack, const BackupPlan& plan) {
    const auto has_destination = [&](const ServiceSpec& spec) {
      return std::ranges::any_of(spec.copies, [&](const BackupPlan& other) {
        return other.volume == plan.volume && other.outside == plan.outside;
      });
    };
    Stamp since;
    for (const Revision& revision : revisions_.at(stack)) {
      if (std::ranges::none_of(VersionsIn(revision), has_destination)) return since;
      const Document& document = *revision.document;
      since = document.seen == Stamp{} ? document.stamp : std::min(document.stamp, document.seen);
    }
    return {};
  }

  FormerVolume::Source SourceOf(const std::string& volume) {
    for (const DesiredService& service : in_.services) {
      const auto plan = std::ranges::find(service.spec.copies, volume, &BackupPlan::volume);
      if (plan == service.spec.copies.end() || plan->outside.empty()) continue;
      const Stamp since = DestinationSince(service.stack, *plan);
      const Document* good = At(VolumeKey(GoodBackupNoteOf(volume)));
      const Document* life = At(VolumeKey(LifeNoteOf(volume)));
      const auto* note = good == nullptr ? nullptr : std::get_if<VolumeDoc>(&good->body);
      const bool has_backup = (note != nullptr && !note->copy.empty() && good->stamp > since) ||
                              (LifeIn(life).source_ms != 0 && life->stamp > since);
      return has_backup ? FormerVolume::Source::kBackup : FormerVolume::Source::kNone;
    }
    const VolumeDoc* folder = ValidFolderNote(At(VolumeKey(volume)), At(VolumeKey(FolderNoteOf(volume))));
    return folder != nullptr && !folder->copy.empty() ? FormerVolume::Source::kDeployedFiles
                                                      : FormerVolume::Source::kNone;
  }

  void AddVolumes() {
    std::map<std::string, FormerVolume> volumes;
    // A volume that this cluster has not restored yet still has the data of the cluster before.
    for (FormerVolume& former : TypedNote<FormerVolume>::All(in_.documents)) {
      const auto mounts = [&](const DesiredService& service) {
        return MountsVolume(service.spec, former.name);
      };
      if (At(VolumeKey(LifeNoteOf(former.name))) == nullptr && std::ranges::any_of(in_.services, mounts))
        volumes[former.name] = former;
    }
    for (const auto& [key, document] : DocumentsUnder(in_.documents, VolumeKey(""))) {
      const auto* volume = std::get_if<VolumeDoc>(&document.body);
      if (volume == nullptr || IsHold(volume->name) || volume->name.contains(".kept-") || IsUnused(*volume))
        continue;
      const VolumeLife life = LifeIn(At(VolumeKey(LifeNoteOf(volume->name))));
      volumes[volume->name] = {volume->name, in_.cluster, SourceOf(volume->name), life.since_ms,
                               life.source_ms};
    }
    for (const auto& [name, volume] : volumes) {
      Count(Hash64(FormerVolumeNote(name).Body(volume).sealed));
      saved_.volumes.push_back(volume);
    }
  }

  void AddLeftOut() {
    const std::vector<PathRecord> paths = PathRecords(in_.documents);
    for (const DesiredService& service : in_.services) {
      for (const DataPlace& place : PlacesOfService(service.spec)) {
        const auto was_written = [&](const PathRecord& record) { return record.path == place.Name(); };
        if (place.writes && place.kind == PlaceKind::kBoxPath && std::ranges::any_of(paths, was_written))
          left_out_.insert("the files that " + StoredNameOf(service.spec) + " wrote to the host path " +
                           place.Name() + ": host paths have no backups");
        if (place.writes && place.kind == PlaceKind::kVolume && service.spec.global)
          left_out_.insert("the volume " + place.Name() + " of the global service " + service.spec.name +
                           ": each box had its own");
      }
    }
    if (FindSecret(in_.documents, kBackingSecret) != nullptr)
      left_out_.insert("the objects in the backing store: attach it again with homeostat data backing set");
    saved_.left_out.assign(left_out_.begin(), left_out_.end());
    for (const std::string& sentence : left_out_) Count(Hash64(sentence));
  }

  const SelectionInput& in_;
  const std::map<std::string, std::vector<Revision>> revisions_ = RevisionsOf(in_.documents);
  const std::vector<PoolSpec> pools_ = TypedNote<PoolSpec>::All(in_.documents);
  std::map<const Document*, std::vector<ServiceSpec>>
      versions_;  // only looked up, so its order does not matter
  std::set<std::string> left_out_;
  SavedCluster saved_;
  std::uint64_t fingerprint_ = 0;
};

}  // namespace

ClusterSelection SelectForBackup(const SelectionInput& input) { return ClusterSelector(input).Select(); }

void AddRunningVersions(const NodeReport& report, std::set<SpecHash>& running) {
  for (const ReplicaStatus& replica : report.replicas) {
    if (replica.state == ReplicaState::kRunning) running.insert(replica.spec);
  }
}

std::uint64_t FingerprintOfStamp(const Stamp& stamp) {
  return CombineHash(CombineHash(static_cast<std::uint64_t>(stamp.wall_ms), stamp.logical),
                     stamp.node.Prefix64());
}

}  // namespace hs

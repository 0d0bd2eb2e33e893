// Defines the backup of the cluster's own configuration, and the notes that `backup cluster` and `recover` write
// (docs/decisions/the-cluster-is-backed-up-as-intent.md). notes.cc has their layouts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/notes.h"

namespace hs {

// Records a `backup cluster` command.
struct ClusterBackupOrder {
  std::string repository;  // restic:REPOSITORY
  std::string keys;        // the secret with restic's variables
  NodeId box;              // The box that received the command. It makes the backups while it is present.
  friend bool operator==(const ClusterBackupOrder&, const ClusterBackupOrder&) = default;
};
TypedNote<ClusterBackupOrder> ClusterBackupOrderNote();

// The outcome of the last attempts to back up the cluster.
struct ClusterBackupState {
  std::uint64_t content = 0;    // the fingerprint of the newest backup (core/box/saved_cluster.h)
  WallMs saved_ms = 0;          // when the newest backup began; 0: there is none
  std::string repository = {};  // where the newest backup is
  std::string snapshot = {};
  WallMs tidied_ms = 0;            // when expired backups were last deleted
  WallMs failing_since_ms = 0;     // 0: the last attempt succeeded
  std::uint64_t failed_order = 0;  // the fingerprint of the order under which the last attempt failed
  std::string error = {};
  std::string tidy_error = {};
  friend bool operator==(const ClusterBackupState&, const ClusterBackupState&) = default;
};
TypedNote<ClusterBackupState> ClusterBackupStateNote();

// What a lost cluster knew about one of its volumes. The new cluster restores the backup that the lost cluster
// would have restored, whichever other clusters share the destination.
struct FormerVolume {
  enum class Source : std::uint8_t {
    kNone = 0,           // No backup outside the cluster was known.
    kBackup = 1,         // A good backup was stored outside the cluster.
    kDeployedFiles = 2,  // The volume had exactly the files that a deploy had copied into it.
  };
  std::string name;
  std::string cluster;  // the short id of the lost cluster (ClusterMark)
  Source source = Source::kNone;
  // When the volume's content was last replaced, and the date of the backup that replaced it (VolumeLife).
  WallMs life_since_ms = 0;
  WallMs life_source_ms = 0;
  friend bool operator==(const FormerVolume&, const FormerVolume&) = default;
};
TypedNote<FormerVolume> FormerVolumeNote(std::string_view volume);

// Records that this cluster takes the place of a lost one.
struct RecoveryRecord {
  std::string repository;
  std::string cluster;  // the short id of the lost cluster
  std::string snapshot;
  WallMs saved_ms = 0;    // the date of that snapshot
  WallMs started_ms = 0;  // when `recover` first ran
  // Every stack was deployed. A repeated `recover` then writes nothing, so that it undoes no later command.
  bool finished = false;
  std::vector<std::string> stacks = {};
  std::vector<std::string> left_out = {};  // as in SavedCluster
  std::vector<std::uint16_t> door_ports = {};
  friend bool operator==(const RecoveryRecord&, const RecoveryRecord&) = default;
};
TypedNote<RecoveryRecord> RecoveryNote();

// Marks a cluster that `recover --drill` has filled. It makes no backups, orders no certificates, and all its
// networks are internal. The note needs format 6, since an older release would not obey it.
struct DrillMark {};
TypedNote<DrillMark> DrillNote();
bool IsDrill(const Documents& documents);

// How a recovery treats a secret or a note.
enum class Recovered : std::uint8_t {
  kNever,  // It describes the lost boxes or their keys, or is derived again.
  kAlways,
  kUnlessDrill,  // It makes the cluster act on the outside: alerts, pools and floating addresses.
};
Recovered RecoveryOfSecret(std::string_view name);
// Returns whether the document's value is encrypted with the cluster's key.
bool IsSealedName(std::string_view name);

struct SavedStack {
  StackSpec spec;
  std::uint64_t revision = 0;
  friend bool operator==(const SavedStack&, const SavedStack&) = default;
};

// The content of one backup of the cluster, except for the bundles.
struct SavedCluster {
  std::string cluster = {};  // the short id of the cluster
  ClusterBackupOrder order = {};
  std::vector<SavedStack> stacks = {};
  // The secrets and notes. In a backup, each sealed one has its plain value and no mark.
  std::vector<SecretDoc> secrets = {};
  std::vector<ScaleOverride> scales = {};
  std::vector<QuotaDoc> quotas = {};
  std::vector<FormerVolume> volumes = {};
  std::vector<std::string> left_out = {};  // one sentence for each piece of data that no recovery brings back
  std::vector<std::uint16_t> door_ports = {};  // where the boxes accepted requests, if a service has a route
  friend bool operator==(const SavedCluster&, const SavedCluster&) = default;
};

// Returns the image layers and uploaded files that the stacks and the pushed images need, sorted.
std::vector<Digest> BundlesOf(const SavedCluster& saved);

}  // namespace hs

// The backups and restores of one box. It reads from the node what is due here, and runs the scheduler and the restorer
// (core/volumes). It also finds volumes whose folder is gone, and folders whose volume is on another box,
// and notes whether folders without backups are unchanged.
//
// It runs beside the Node, under runtime/ and under sim/. The caller's duties are in core/backup/backup_tasks.h.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "core/backup/backup_scheduler.h"
#include "core/backup/restorer.h"
#include "core/node/node.h"

namespace hs {

// What the box has at this moment. No call changes anything.
class BackupHost {
 public:
  virtual ~BackupHost() = default;
  virtual std::vector<std::string> Folders() const = 0;  // of volumes
  // Also true when that cannot be told.
  virtual bool HasContent(const std::string& volume) const = 0;
  // Its folder was here under the document with this stamp (MarkVolumeHome), and is no more.
  virtual bool IsGone(const std::string& volume, const Stamp& stamp) const = 0;
  // ReplicaName of the replicas whose processes have the volume, or are about to.
  virtual std::vector<std::string> Users(const std::string& volume) const = 0;
  // It is being exported, imported or moved.
  virtual bool IsCopied(const std::string& volume) const = 0;
  // That may hold objects, present or not.
  virtual std::uint32_t ClusterBoxes() const = 0;
};

// ClearVolume or KeepFormerVolume has given the content of `volume` the name `kept`.
struct VolumeKept {
  std::string volume;
  std::string kept;
};

// Its replicas end when their box is cut off: core/worker/lease.h.
bool NeedsLease(const ServiceSpec& spec);

class BoxBackups {
 public:
  // A Tick is due once a second.
  using Input = std::variant<Tick, BackupTaskDone, VolumeKept, FolderCompared>;

  explicit BoxBackups(NodeId self) : self_(self), scheduler_(self) {}
  BackupOutputs Step(Now now, const Node& node, const BackupHost& host, const Input& input);

 private:
  void LookAtStrays(const Node& node, const BackupHost& host);
  void LookAtHomes(const Node& node, const BackupHost& host);
  void LookAtReturns(Now now, const Node& node, const BackupHost& host);
  void LookAtCopies(Now now, const Node& node, const BackupHost& host);
  void LookAtFolders(Now now, const Node& node, const BackupHost& host);
  void Compared(Now now, const Node& node, const BackupHost& host, const FolderCompared& result);
  bool HasOpenRequest(Now now, const Node& node) const;
  void Kept(const Node& node, const VolumeKept& kept);
  void Add(BackupOutputs outputs);

  NodeId self_;
  BackupScheduler scheduler_;
  Restorer restorer_;
  FolderWatch folders_;
  std::uint64_t ticks_ = 0;
  BackupOutputs outputs_;
};

}  // namespace hs

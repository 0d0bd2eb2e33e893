// Judges what happens to the data of volumes. It knows what processes found in their folders and what the stores hold, and
// shares no code with what it judges.
//
//  1. A volume has one writer.
//  2. A service starts on the rows that it had. Other rows need a person's confirmation, or a document that names their backup.
//  3. A whole backup is removed only while its place has a newer whole one.
//  4. A folder without backups is never mounted without the changes that its box had time to report.
//  5. A note names only a backup that was stored.
//  6. A backup of another cluster is never removed or replaced. By rule 2, a service never starts on the rows of a drill.
//  7. After a person has restored a backup, the volume never returns from another backup that was made before that.
//
// Two exceptions are limits of the design. A volume that is first used during a cut may be made on both sides. And a box that
// restarts may run its service on its own rows until it hears that the volume has come back elsewhere.
// That replica may still be ending, on the rows that were set aside, when the next one starts.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/world.h"

namespace hs::sim {

// What a database has. Each row that is ever written has a number of its own.
using Rows = std::vector<std::uint32_t>;

struct StoredBackup {
  std::string name;  // as in the cluster
  Rows rows;
  bool whole = true;  // false: the dump wrote nothing, and ended with code 0
  Time made{};
  bool misdated = false;           // a calendar was wrong
  std::vector<HostIndex> holders;  // in the cluster
  std::string provenance = {};
  bool foreign = false;  // another cluster made it
};

class VolumeChecker {
 public:
  explicit VolumeChecker(const World& world) : world_(world) {}

  // ---- what people did
  // They asked for this volume at the service's mount, or confirmed it.
  void Allow(const std::string& volume) { volumes_[volume].allowed = true; }
  // Not all boxes knew its place before the faults began.
  void MayBeMadeTwice(const std::string& volume) { volumes_[volume].made_twice = true; }
  // An earlier cluster has left a backup of it.
  void Inherited(const std::string& volume) { volumes_[volume].inherited = true; }
  // All boxes have stored that a person preferred another backup to these.
  void Rejected(const std::string& volume, std::set<std::string> backups) {
    volumes_[volume].rejected = std::move(backups);
  }

  // ---- what happened
  void OnReboot(HostIndex host) { rebooted_[host] = world_.now(); }
  // A process starts with the volume. `others`: the boxes of those that have it already.
  void OnStart(HostIndex host, const std::string& service, const std::string& volume,
               const std::vector<HostIndex>& others);
  // It begins to serve these rows. `document`: the volume's, as its box has it.
  void OnServes(HostIndex host, const Document& document, const Rows& rows);
  void OnWritten(HostIndex host, const std::string& volume, const Rows& rows);
  void OnStored(const std::string& volume, const StoredBackup& backup);
  void OnRemoved(HostIndex by, const std::string& volume, const StoredBackup& removed,
                 const std::vector<StoredBackup>& left);
  void OnFolderChanged(const std::string& volume, const Rows& rows) { changed_folders_[volume] = rows; }
  void OnFolderMounted(HostIndex host, const std::string& volume, const Rows& rows);
  void OnNoted(HostIndex host, const VolumeDoc& note);
  // Once a second.
  void Look();

  const std::vector<std::string>& violations() const { return violations_; }
  // How often a box that had restarted wrote a volume beside another box.
  std::size_t overlaps() const { return overlaps_; }

 private:
  struct Seen {
    Rows rows;
    std::uint32_t restores = 0;  // of the volume, when this box got it
  };
  struct History {
    bool allowed = false;
    bool made_twice = false;
    bool inherited = false;
    bool misdated = false;
    std::map<NodeId, Seen> boxes;
    std::set<std::pair<std::string, Rows>> backups;
    std::set<std::string> rejected;
    std::set<Stamp> restores;  // a document explains one restore
  };

  bool IsKnownToBeBack(HostIndex host) const;
  void Report(HostIndex host, const std::string& what);

  const World& world_;
  std::map<std::string, History> volumes_;
  std::map<HostIndex, Time> rebooted_;  // and when others last may have taken it for dead
  std::map<std::string, Rows> changed_folders_;
  std::size_t overlaps_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim

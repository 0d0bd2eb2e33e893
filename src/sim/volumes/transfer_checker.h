// Judges volumes that are moved and imported. It knows what writers and disks did, and shares no code with what it judges.
//
//  1. A writer finds every acknowledged row: those of the last import, and all that were written since.
//  2. A volume has one writer, and none while an import replaces it.
//  3. An import puts a whole archive in place, or changes nothing. One that is acknowledged was put in place.
//  4. In the end each volume is whole on the box that its document names, and no box holds it.
//
// A volume is excused when its document names a box whose disk is lost.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/volumes/volume_checker.h"
#include "sim/world.h"

namespace hs::sim {

inline constexpr const char* kMovedStack = "depot";
inline bool IsMovedVolume(const std::string& volume) { return volume.starts_with(kMovedStack); }

class TransferChecker {
 public:
  explicit TransferChecker(const World& world) : world_(world) {}

  // ---- what people did and were told
  void OnImportAsked(const std::string& volume, const Rows& archive) {
    volumes_[volume].archives.insert(archive);
  }
  void OnImportAcknowledged(HostIndex host, const std::string& volume, const Rows& archive);

  // ---- what happened. `writers`: the boxes of the processes that have the volume, one entry for each.
  void OnWriterStarted(HostIndex host, const std::string& volume, const Rows& found,
                       const std::vector<HostIndex>& writers);
  // `rows`: of its folder, with the new one at the end.
  void OnRowAcknowledged(HostIndex host, const std::string& volume, const Rows& rows);
  void OnImported(HostIndex host, const std::string& volume, const Rows& rows,
                  const std::vector<HostIndex>& writers);
  // At the end. `rows`: of the folder on the box that has the volume; null: there is no such box or folder.
  void OnEnd(const std::string& volume, bool has_place, const Rows* rows);
  void Report(const std::string& what);

  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct History {
    Rows rows;              // that it must have
    bool promised = false;  // to exist
    std::set<Rows> archives;
    std::set<Rows> installed;
  };

  const World& world_;
  std::map<std::string, History> volumes_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim

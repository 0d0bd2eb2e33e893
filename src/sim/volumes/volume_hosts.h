// The folders of volumes on the simulated boxes, the processes that write them, and the I/O of backups.
//
// This file carries out the backups of each Box as runtime/backup does on a real box. It decides nothing.
//
// A process with a volume is a database: it writes one durable row a second while it serves. What `back` reads in is not
// durable until the volume is synced, and a box that restarts drops the rest. An archive is taken in an instant.
// A folder beside the compose file has no rows while it equals the deployed files.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/backup/backup_stores.h"
#include "sim/volumes/volume_checker.h"

namespace hs::sim {

// Beside those of the world. Shares are of the calls.
struct BackupFaults {
  double lost_answer = 0;  // a put or a removal takes effect, and fails
  double refusal = 0;      // a place does not answer
  double broken_feed = 0;  // `back` fails halfway
  // After so many more dumps, `by` writes nothing and ends with code 0.
  std::uint64_t whole_dumps = std::numeric_limits<std::uint64_t>::max();
  // After so many more puts, the store outside answers with success and stores nothing.
  std::uint64_t kept_puts = std::numeric_limits<std::uint64_t>::max();
};

class VolumeHosts : public Watcher {
 public:
  // Watches the world from now on. `counts`: what was exercised, by name.
  VolumeHosts(World& world, VolumeChecker& checker, Prng prng, std::map<std::string, std::uint64_t>& counts);

  void OnInput(Time now, const Host& host, const Input& input) override;
  void OnOutput(Time now, const Host& host, const Output& output) override;
  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;
  void OnStarted(Time now, const Host& host) override;

  void SetFaults(const BackupFaults& faults) { faults_ = faults; }
  BackupStores& stores() { return stores_; }
  Rows NewRows(std::size_t count);
  // The service on this box writes into a folder beside its compose file.
  void ChangeFolder(HostIndex host, const std::string& volume);
  // The service that serves on this box gets these rows. Returns false if none serves there.
  bool ReplaceRows(HostIndex host, const std::string& volume, const Rows& rows);

 private:
  struct Folder {
    Rows rows;
    std::size_t durable = 0;  // of the rows
  };
  struct Writer {
    std::uint32_t pid = 0;
    std::string service;
    std::string volume;
    std::shared_ptr<Folder> folder;  // stays the same when it is renamed
    bool serves = false;
  };
  struct Box {
    std::vector<std::string> Folders() const;
    std::vector<std::string> Users(Time now, const std::string& volume) const;

    NodeId id;
    std::map<std::string, std::shared_ptr<Folder>> folders;
    std::map<ReplicaId, Writer> writers;
    Time start_asked{};  // of the last process with a volume
    Time lease{};
    std::array<std::optional<StoredBackup>, kBackupRoles> drafts;  // by role
  };

  void EachSecond();
  // Returns whether the writer is stopping, and its box has renamed its folder to VOLUME.kept-N.
  bool EndsOnKeptData(HostIndex host, ReplicaId id) const;
  void FindWriters();
  void WriteRows(HostIndex host);
  void KeepLease(HostIndex host);
  void Compare(HostIndex host, const CompareFolder& folder);
  void KeepFormer(HostIndex host, const std::string& volume);
  // Calls `action` while the present agent of the box runs, after `delay` at the earliest.
  void Later(HostIndex host, Duration delay, std::function<void()> action);
  void Begin(HostIndex host, const BackupTask& task);
  void Feed(HostIndex host, BackupRole role, ReplicaId replica);
  BackupResult Finish(HostIndex host, const BackupTask& task);
  BackupResult Make(HostIndex host, const BackupTask& task, ReplicaId replica);
  BackupResult CallPlace(HostIndex host, const BackupTask& task);
  std::optional<StoredBackup>& DraftOf(HostIndex host, BackupRole role) {
    return boxes_[host].drafts.at(static_cast<std::size_t>(role));
  }

  World& world_;
  VolumeChecker& checker_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  BackupStores stores_;
  BackupFaults faults_;
  std::vector<Box> boxes_;
  std::uint32_t rows_ = 0;
  std::uint32_t kept_ = 0;
};

}  // namespace hs::sim

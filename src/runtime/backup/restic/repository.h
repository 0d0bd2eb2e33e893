// The backups of one volume in a restic repository. core/backup/restic_snapshots.h decides which snapshots those are.
//
// All calls block. List and Get take no lock of the repository, and any thread may call them. The same holds for Delete,
// which relies on the repository's lock. The other calls write, and run one at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "core/backup/restic_place.h"
#include "core/backup/restic_snapshots.h"
#include "runtime/backup/restic/program.h"

namespace hs {

// What is remembered between calls. Each start of restic costs half a second for its key.
struct ResticMemory {
  std::mutex mutex;                        // guards `catalog`
  std::optional<SnapshotCatalog> catalog;  // as last listed
  std::vector<DraftSnapshot> drafts;       // of the backup that is under way, the newest last
  std::optional<Error> forget_failure;     // since the last backup
};

struct ResticSettings {
  ResticProgram program;
  std::string place;  // restic:REPOSITORY
  std::string volume;
  std::string host;  // names this box in snapshots
  InitTurn turn;
};

class ResticRepository {
 public:
  ResticRepository(ResticSettings settings, std::shared_ptr<ResticMemory> memory);

  // By date, with names PLACE/VOLUME/FILE. Empty also if the store answers that the repository does not exist yet.
  Result<std::vector<Backup>> List(const std::stop_token& stop) const;
  // `to` becomes the dump, or the folder with the files, in one step and durably. With `lost`, files that cannot
  // be read are no error: they are left out, and listed there.
  // `only` selects one path inside the volume. If the backup lacks that path, `to` stays as it is.
  Result<void> Get(const std::string& name, const std::filesystem::path& to, const std::stop_token& stop,
                   std::vector<std::string>* lost = nullptr, const std::string& only = {}) const;
  // As List, for the volume and its namesakes (core/backup/unused_backups.h).
  Result<std::vector<Backup>> ListNamesakes(const std::stop_token& stop) const;

  // Begins a backup: creates the repository if needed, and stores a first draft of the folder.
  Result<DraftSnapshot> FirstPass(const std::filesystem::path& folder, const std::stop_token& stop) const;
  // Stores another draft. It reads the files whose ctime differs from the last draft, or all files.
  // A `timeout` of zero is none.
  Result<DraftSnapshot> NextPass(const std::filesystem::path& folder, bool reads_all, Duration timeout,
                                 const std::stop_token& stop) const;
  // Makes the last draft a backup. For the name of a dump, it first stores `dump` as that draft.
  Result<void> Put(const std::string& name, const std::string& provenance, const std::filesystem::path& dump,
                   const std::stop_token& stop) const;
  // Forgets drafts, and replaces receipts with tags. What fails is repeated after the next backup.
  void Tidy(const std::stop_token& stop) const;
  // Forgets one backup. Its data stays until a prune (upkeep.h).
  Result<void> Remove(const std::string& name, const std::stop_token& stop) const;
  // Forgets the backups, and frees their space, also in a full repository. `with_leftovers` is for a box that is not
  // making a backup of the volume.
  Result<void> Delete(const std::vector<std::string>& names, bool with_leftovers,
                      const std::stop_token& stop) const;

  const ResticSettings& settings() const { return settings_; }

 private:
  // Nothing: there is no repository yet. Corrupt snapshots are skipped, and named in the catalog.
  Result<std::optional<SnapshotCatalog>> Read(const std::string& volume, const std::stop_token& stop) const;
  std::optional<SnapshotCatalog> Remembered() const;
  Result<SnapshotCatalog> ReadOrCreate(const std::stop_token& stop) const;
  Result<DraftSnapshot> Store(ResticCall call, const std::string& parent, const std::stop_token& stop) const;
  Result<void> StoreDump(const std::filesystem::path& dump, const std::stop_token& stop) const;
  Result<void> Forget(std::vector<std::string> ids, const std::stop_token& stop,
                      Duration lock_wait = 0s) const;
  Result<void> SalvageFiles(const ResticEnd& restore, const std::filesystem::path& target,
                            std::vector<std::string>* lost, const std::stop_token& stop) const;
  std::unexpected<Error> WriteFailure(const ResticEnd& end) const;

  ResticSettings settings_;
  std::shared_ptr<ResticMemory> memory_;
};

}  // namespace hs

#include "runtime/backup/restic/repository.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <thread>
#include <utility>

#include "base/size_text.h"
#include "core/backup/restic_errors.h"
#include "runtime/backup/restic/restored_files.h"
#include "runtime/backup/restic/upkeep.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr Duration kSnapshotListTimeout = 45s;  // restic itself retries an unreachable store for 15 minutes
constexpr Duration kLockWaitRunning = 1min;
constexpr Duration kLockWaitStopped = 10s;
constexpr Duration kSalvageStallMax =
    30min;  // version 0.14 asks 45 s for each missing file of the repository
constexpr const char* kReceiptTime =
    "2000-01-01 00:00:00";  // `restic restore latest` must not choose a receipt
constexpr Duration kInitTurnPoll = 250ms;
constexpr int kInitTurnPollsPerList = 20;
constexpr std::uint64_t kRoomAfterRestore = std::uint64_t{2} << 30;

// A file in which this box remembers something about the repository.
fs::path RepositoryStamp(const ResticSettings& settings, const char* kind) {
  return settings.program.cache / fmt::format("{}-{:016x}", kind, std::hash<std::string>()(settings.place));
}

// For a folder in which restic finds no repository.
Result<void> CheckNewRepositoryFolder(const ResticSettings& settings) {
  const fs::path folder = settings.place.substr(kResticPrefix.size());
  std::error_code error;
  if (!fs::is_directory(folder, error))
    return Fail(Reaction::kRetryLater,
                folder.string() + " is not a directory on this box: create it, or mount its disk");
  if (!PathsIn(folder / "snapshots").empty())
    return Fail(Reaction::kRetryLater,
                folder.string() + " has restic snapshots, but the repository's 'config' file is missing");
  if (fs::exists(RepositoryStamp(settings, "used"), error))
    return Fail(
        Reaction::kRetryLater,
        folder.string() +
            " no longer contains its restic repository: mount its disk, or run restic init to start again");
  return {};
}

Result<void> CheckRoomForRestore(const fs::path& folder, std::uint64_t bytes) {
  std::error_code error;
  const fs::space_info disk = fs::space(folder, error);
  if (error) return SystemError(folder, error.value());
  if (disk.available >= bytes + std::min<std::uint64_t>(kRoomAfterRestore, disk.capacity / 20)) return {};
  return Fail(Reaction::kRetryLater, "this box has too little disk space to restore " + SizeText(bytes));
}

// A snapshot has one entry: the dump, or the volume's folder with its owner and mode.
Result<void> MoveRestored(const fs::path& scratch, const Backup& backup, const fs::path& to) {
  const std::vector<fs::path> entries = PathsIn(scratch);
  struct stat about {};
  const bool single = entries.size() == 1 && lstat(entries.front().c_str(), &about) == 0;
  const bool is_whole_dump = S_ISREG(about.st_mode) && std::cmp_equal(about.st_size, backup.size);
  if (!single || !(IsSnapshot(backup.name) ? S_ISDIR(about.st_mode) : is_whole_dump))
    return BadInput("the snapshot of " + backup.name +
                    " does not contain the backup that its restic tags describe");
  if (is_whole_dump && chmod(entries.front().c_str(), 0600) != 0) return SystemError(to);
  const Fd restored(open(entries.front().c_str(), O_RDONLY | O_CLOEXEC));
  if (!restored || (is_whole_dump ? fsync(restored.get()) : syncfs(restored.get())) != 0 ||
      rename(entries.front().c_str(), to.c_str()) != 0)
    return SystemError(to);
  return SyncFolder(to.parent_path());
}

// Escapes the characters that restic's --include would read as wildcards.
std::string LiteralPattern(const std::string& path) {
  std::string pattern;
  for (const char c : path) {
    if (std::string_view("\\*?[]").contains(c)) pattern += '\\';
    pattern += c;
  }
  return pattern;
}

bool HasOwnReceipt(const SnapshotBackup& each) { return each.own && !each.receipt_id.empty(); }

}  // namespace

ResticRepository::ResticRepository(ResticSettings settings, std::shared_ptr<ResticMemory> memory)
    : settings_(std::move(settings)), memory_(std::move(memory)) {
  while (settings_.place.ends_with('/')) settings_.place.pop_back();
}

Result<std::optional<SnapshotCatalog>> ResticRepository::Read(const std::string& volume,
                                                              const std::stop_token& stop) const {
  const ResticCall call{.words = {"snapshots", "--json", "--no-lock", "--tag", VolumeTags(volume)},
                        .timeout = kSnapshotListTimeout};
  ResticEnd end = settings_.program.Call(call, stop);
  // A snapshot may have been forgotten while it was listed.
  if (end.outcome == ResticOutcome::kIncomplete) end = settings_.program.Call(call, stop);
  const auto corrupt =
      end.outcome == ResticOutcome::kIncomplete ? CorruptSnapshotsIn(end.errors) : std::nullopt;
  const bool skips_corrupt = corrupt && !corrupt->empty();
  const auto snapshots = end.ok() || skips_corrupt ? SnapshotsIn(end.out) : end.Failure();
  std::optional<SnapshotCatalog> catalog;
  if (snapshots) catalog = CatalogOf(*snapshots, volume, settings_.host, WallNow());
  if (catalog && skips_corrupt) catalog->corrupt = *corrupt;
  if (volume == settings_.volume) {
    const std::lock_guard lock(memory_->mutex);
    memory_->catalog = catalog;
  }
  if (!snapshots && end.outcome != ResticOutcome::kNoRepository) return std::unexpected(snapshots.error());
  if (!snapshots && IsFolderOfBox(settings_.place)) {
    const auto fits = CheckNewRepositoryFolder(settings_);
    if (!fits) return std::unexpected(fits.error());
  }
  return catalog;
}

std::optional<SnapshotCatalog> ResticRepository::Remembered() const {
  const std::lock_guard lock(memory_->mutex);
  return memory_->catalog;
}

Result<SnapshotCatalog> ResticRepository::ReadOrCreate(const std::stop_token& stop) const {
  while (true) {
    const auto catalog = Read(settings_.volume, stop);
    if (!catalog) return std::unexpected(catalog.error());
    if (*catalog) return **catalog;
    for (int polls = 0; polls < kInitTurnPollsPerList && !stop.stop_requested(); ++polls) {
      if (MayInitRepository(settings_.turn, WallNow())) {
        const ResticEnd end = settings_.program.Call({.words = {"init"}}, stop);
        return end.ok() ? Result<SnapshotCatalog>() : end.Failure();
      }
      std::this_thread::sleep_for(kInitTurnPoll);
    }
  }
}

Result<std::vector<Backup>> ResticRepository::List(const std::stop_token& stop) const {
  const auto catalog = Read(settings_.volume, stop);
  if (!catalog) return std::unexpected(catalog.error());
  std::vector<Backup> backups;
  if (!*catalog) return backups;
  // An empty list would let a new volume start empty.
  if ((*catalog)->backups.empty() && !(*catalog)->corrupt.empty())
    return Fail(
        Reaction::kRetryLater,
        fmt::format("the snapshot {0} is corrupt, and may be the only backup of {1}: restore or delete the "
                    "repository's file snapshots/{0}*",
                    (*catalog)->corrupt.front(), settings_.volume));
  for (const SnapshotBackup& each : (*catalog)->backups) {
    backups.push_back(each.backup);
    backups.back().name = fmt::format("{}/{}/{}", settings_.place, settings_.volume, each.backup.name);
  }
  return backups;
}

Result<void> ResticRepository::Get(const std::string& name, const fs::path& to, const std::stop_token& stop,
                                   std::vector<std::string>* lost, const std::string& only) const {
  const std::string volume = fs::path(name).parent_path().filename();
  const auto unknown = BadInput(name + " is not a backup in " + settings_.place);
  if (!name.starts_with(BackupFolder(volume)) && !name.starts_with(settings_.place + "/" + volume + "/"))
    return unknown;
  const auto catalog = Read(volume, stop);
  if (!catalog) return std::unexpected(catalog.error());
  const SnapshotBackup* found = *catalog ? (*catalog)->Find(name) : nullptr;
  if (found == nullptr) return unknown;
  std::error_code ignored;
  fs::create_directories(to.parent_path(), ignored);
  if (auto room = CheckRoomForRestore(to.parent_path(), only.empty() ? found->backup.size : 0); !room)
    return room;
  std::string scratch = to.string() + "-XXXXXX";
  if (mkdtemp(scratch.data()) == nullptr) return SystemError(scratch);
  ResticCall call{
      .words = {"restore", "--no-lock", "--quiet", "--target", fs::path(scratch).filename(), found->id},
      .timeout = 0s,
      .folder = scratch,
      .stall_max = lost == nullptr ? kResticStallMax : kSalvageStallMax};
  if (!only.empty()) call.words.push_back("--include=" + LiteralPattern("/" + volume + "/" + only));
  const ResticEnd end = settings_.program.Call(call, stop);
  Result<void> done = end.ok() ? Result<void>() : end.Failure();
  if (!done && only.empty() && IsSnapshot(name) && RestoreErrorsIn(end.errors) && !ReportsNoSpace(end.errors))
    done = SalvageFiles(end, scratch, lost, stop);
  if (done && IsSnapshot(name)) RestoreHoles(scratch, stop);
  if (done && (only.empty() || !PathsIn(scratch).empty())) done = MoveRestored(scratch, found->backup, to);
  fs::remove_all(scratch, ignored);
  return done;
}

Result<void> ResticRepository::SalvageFiles(const ResticEnd& restore, const fs::path& target,
                                            std::vector<std::string>* lost,
                                            const std::stop_token& stop) const {
  if (lost == nullptr)
    return Fail(
        Reaction::kRetryLater,
        restore.why +
            ". If the repository is damaged, backup restore --accept-errors restores the intact files");
  // The files of a store that has gone offline are not lost.
  if (const auto catalog = Read(settings_.volume, stop); !catalog) return std::unexpected(catalog.error());
  auto missing = DeleteDamagedFiles(target, RestoreErrorsIn(restore.errors).value_or(RestoreErrors{}));
  if (!missing) return std::unexpected(missing.error());
  *lost = *std::move(missing);
  return {};
}

std::unexpected<Error> ResticRepository::WriteFailure(const ResticEnd& end) const {
  // restic writes each pack into a temporary file beside its cache first.
  const bool names_box = end.errors.contains(settings_.program.cache.string() + "/");
  if (!ReportsNoSpace(end.errors) || names_box) return end.Failure();
  return Fail(Reaction::kRefuse,
              fmt::format("the repository is full: {}. Delete backups with homeostat backup rm {} NAME",
                          end.why, settings_.volume));
}

// Without --force restic would choose a parent itself, which may be a draft.
Result<DraftSnapshot> ResticRepository::Store(ResticCall call, const std::string& parent,
                                              const std::stop_token& stop) const {
  call.words.insert(call.words.begin(), {"backup", "--json", "--quiet", "--host", settings_.host, "--tag",
                                         DraftTags(settings_.volume, WallNow()),
                                         parent.empty() ? "--force" : "--parent=" + parent});
  if (!call.folder.empty()) call.words.insert(call.words.end(), {"--", call.folder.filename().string()});
  const ResticEnd end = settings_.program.Call(call, stop);
  if (end.outcome == ResticOutcome::kFailed) return WriteFailure(end);
  Result<DraftSnapshot> draft = DraftIn(end);
  if (draft) memory_->drafts.push_back(*draft);
  return draft;
}

Result<DraftSnapshot> ResticRepository::FirstPass(const fs::path& folder, const std::stop_token& stop) const {
  memory_->drafts.clear();
  ResticCall call{.timeout = 0s, .folder = folder};
  // This fails if the parent or the repository was deleted since the last list.
  if (const auto remembered = Remembered()) {
    auto draft = Store(call, remembered->Parent(), stop);
    if (draft || draft.error().reaction != Reaction::kRetryLater) return draft;
  }
  const auto catalog = ReadOrCreate(stop);
  call.lock_wait = kLockWaitRunning;
  return catalog ? Store(call, catalog->Parent(), stop) : std::unexpected(catalog.error());
}

Result<DraftSnapshot> ResticRepository::NextPass(const fs::path& folder, bool reads_all, Duration timeout,
                                                 const std::stop_token& stop) const {
  return Store({.timeout = timeout, .lock_wait = kLockWaitStopped, .folder = folder},
               reads_all || memory_->drafts.empty() ? "" : memory_->drafts.back().id, stop);
}

Result<void> ResticRepository::StoreDump(const fs::path& dump, const std::stop_token& stop) const {
  memory_->drafts.clear();
  std::error_code error;
  const std::uint64_t size = fs::file_size(dump, error);
  if (error) return SystemError(dump, error.value());
  if (const auto catalog = ReadOrCreate(stop); !catalog) return std::unexpected(catalog.error());
  const auto draft = Store({.words = {"--stdin", "--stdin-filename=" + settings_.volume + ".dump"},
                            .timeout = 0s,
                            .lock_wait = kLockWaitRunning,
                            .input = dump},
                           "", stop);
  if (!draft) return std::unexpected(draft.error());
  if (draft->size_bytes == size) return {};
  return Fail(Reaction::kRetryLater, fmt::format("restic stored {} of {} bytes", draft->size_bytes, size));
}

Result<void> ResticRepository::Put(const std::string& name, const std::string& provenance,
                                   const fs::path& dump, const std::stop_token& stop) const {
  memory_->forget_failure.reset();
  if (!IsSnapshot(name)) {
    if (auto stored = StoreDump(dump, stop); !stored) return stored;
  }
  const std::vector<DraftSnapshot> drafts = std::exchange(memory_->drafts, {});
  if (drafts.empty()) return Fail(Reaction::kRetryLater, "no snapshot was made");
  const DraftSnapshot& last = drafts.back();
  if (!last.gaps.empty()) return Fail(Reaction::kRetryLater, last.gaps);
  (void)UpdateFile(RepositoryStamp(settings_, "used"), settings_.place);
  const Backup backup{.name = name, .size = last.size_bytes, .provenance = provenance};
  ResticEnd end = settings_.program.Call({.words = {"tag", "--add", CompletionTags(backup), last.id}}, stop);
  if (end.outcome == ResticOutcome::kLocked) {
    end = settings_.program.Call(
        {.words = {"backup", "--quiet", "--force", "--stdin", "--stdin-filename=receipt", "--time",
                   kReceiptTime, "--host", settings_.host, "--tag",
                   ReceiptTags(settings_.volume, backup, last.id)},
         .lock_wait = kLockWaitRunning,
         .input_text = fmt::format("The snapshot {} is the complete backup {}.\n", last.id, name)},
        stop);
  } else if (end.ok()) {
    const SnapshotCatalog known = Remembered().value_or(SnapshotCatalog{});
    if (drafts.size() > 2 || !known.leftovers.empty() || std::ranges::any_of(known.backups, HasOwnReceipt)) {
      Tidy(stop);
    } else if (drafts.size() == 2) {
      (void)Forget({drafts.front().id}, stop);  // after a failure the next list shows it as a leftover
    }
  }
  if (!end.ok()) return WriteFailure(end);
  KeepSpaceReserve(settings_);
  return {};
}

// A remembered list may lack the receipt of a draft, so only a new list decides.
void ResticRepository::Tidy(const std::stop_token& stop) const {
  memory_->drafts.clear();
  auto catalog = Read(settings_.volume, stop);
  if (catalog && *catalog && std::ranges::any_of((*catalog)->backups, HasOwnReceipt)) {
    for (const SnapshotBackup& each : (*catalog)->backups) {
      const ResticCall tag{.words = {"tag", "--add", CompletionTags(each.backup), each.id}};
      if (HasOwnReceipt(each) && !settings_.program.Call(tag, stop).ok()) return;
    }
    catalog = Read(settings_.volume, stop);
  }
  if (catalog && *catalog && !(*catalog)->leftovers.empty()) (void)Forget((*catalog)->leftovers, stop);
}

Result<void> ResticRepository::Forget(std::vector<std::string> ids, const std::stop_token& stop,
                                      Duration lock_wait) const {
  std::erase(ids, "");
  ids.insert(ids.begin(), {"forget", "--quiet"});
  const ResticEnd end = settings_.program.Call({.words = std::move(ids), .lock_wait = lock_wait}, stop);
  return end.ok() ? Result<void>() : end.Failure();
}

Result<void> ResticRepository::Remove(const std::string& name, const std::stop_token& stop) const {
  // Many backups may expire while another box holds a lock. One attempt is enough for all.
  if (memory_->forget_failure) return std::unexpected(*memory_->forget_failure);
  const auto catalog = Remembered();
  const SnapshotBackup* found = catalog ? catalog->Find(name) : nullptr;
  if (found == nullptr)
    return Fail(Reaction::kRetryLater, "the backup was not found when the restic repository was last listed");
  Result<void> done = Forget({found->id, found->receipt_id}, stop);
  if (!done) memory_->forget_failure = done.error();
  return done;
}

Result<void> ResticRepository::Delete(const std::vector<std::string>& names, bool with_leftovers,
                                      const std::stop_token& stop) const {
  const auto catalog = Read(settings_.volume, stop);
  if (!catalog) return std::unexpected(catalog.error());
  if (!*catalog) return BadInput(settings_.place + " does not exist yet");
  std::vector<std::string> ids = with_leftovers ? (*catalog)->leftovers : std::vector<std::string>();
  for (const std::string& name : names) {
    const SnapshotBackup* found = (*catalog)->Find(name);
    if (found == nullptr) return BadInput(name + " is not a backup in " + settings_.place);
    ids.insert(ids.end(), {found->id, found->receipt_id});
  }
  ReleaseSpaceReserve(settings_);
  if (auto forgotten = ids.empty() ? Result<void>() : Forget(ids, stop, kLockWaitRunning); !forgotten)
    return forgotten;
  (void)Read(settings_.volume, stop);  // the next backup must not take a deleted one as its parent
  const auto freed = FreeUnusedData(settings_, stop);
  if (freed) return {};
  return Fail(Reaction::kRetryLater,
              fmt::format("{}no space was freed: {}. Fix that, then run homeostat backup rm {} --unused",
                          names.empty() ? "" : "the backups are deleted, but ", freed.error().message,
                          settings_.volume));
}

}  // namespace hs

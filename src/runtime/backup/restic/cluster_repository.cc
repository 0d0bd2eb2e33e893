#include "runtime/backup/restic/cluster_repository.h"

#include <fmt/format.h>

#include "core/backup/restic_place.h"
#include "runtime/backup/restic/upkeep.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;
using enum ClusterBackupResult::Outcome;

constexpr const char* kClusterFolder = "homeostat-cluster";
constexpr const char* kClusterFile = "cluster.json";
constexpr Duration kClusterListTimeout = 1min;  // restic itself retries an unreachable store for 15 minutes
constexpr Duration kClusterLockWait = 1min;
constexpr std::size_t kBundlesInOneCall = 500;  // limits the length of the command line

// The bundles are linked, so they take no room, and a bundle that is deleted meanwhile stays readable.
Result<void> StageClusterBackup(const ClusterUpload& upload, const fs::path& folder) {
  std::error_code error;
  fs::create_directories(folder / "bundles", error);
  if (!error) fs::permissions(upload.scratch, fs::perms::owner_all, error);
  for (const auto& [digest, file] : upload.bundles) {
    const fs::path link = folder / "bundles" / digest.Hex();
    if (!error) fs::create_hard_link(file, link, error);
    if (error == std::errc::cross_device_link) fs::copy_file(file, link, error);
  }
  if (error) return SystemError(folder, error.value());
  return ReplaceFile(folder / kClusterFile, upload.file);
}

ClusterBackupResult CreateClusterRepository(const ResticProgram& restic, const BackUpCluster& order,
                                            const std::stop_token& stop) {
  const fs::path folder = order.repository.substr(kResticPrefix.size());
  std::error_code ignored;
  if (IsFolderOfBox(order.repository) && !fs::is_directory(folder, ignored))
    return {kFailed, folder.string() + " is not a directory on this box: create it, or mount its disk"};
  if (!order.creates)
    return {
        order.shared ? kWaits : kFailed,
        order.repository + " has no restic repository: mount its disk, or run restic init to start again"};
  const ResticEnd end = restic.Call({.words = {"init"}}, stop);
  return {end.ok() ? kDone : kFailed, end.why};
}

ResticCall ListOfClusterBackups() {
  return {.words = {"snapshots", "--json", "--no-lock", "--tag", std::string(kClusterSnapshotTag)},
          .timeout = kClusterListTimeout};
}

}  // namespace

ClusterBackupResult StoreClusterBackup(const ResticProgram& restic, const BackUpCluster& order,
                                       const ClusterUpload& upload, const std::stop_token& stop) {
  const ResticEnd opened =
      restic.Call({.words = {"cat", "config", "--no-lock"}, .timeout = kClusterListTimeout}, stop);
  if (opened.outcome == ResticOutcome::kNoRepository) {
    if (auto created = CreateClusterRepository(restic, order, stop); created.outcome != kDone) return created;
  } else if (!opened.ok()) {
    return {kFailed, opened.why};
  }
  const fs::path folder = upload.scratch / kClusterFolder;
  std::error_code ignored;
  fs::remove_all(upload.scratch, ignored);
  const Result<void> staged = StageClusterBackup(upload, folder);
  // A new link changes a file's ctime, and restic would read all bundles again.
  const ResticCall backup{.words = {"backup", "--json", "--quiet", "--ignore-ctime", "--host", upload.host,
                                    "--tag", TagsOfClusterSnapshot(order.snapshot), "--", kClusterFolder},
                          .timeout = 0s,
                          .lock_wait = kClusterLockWait,
                          .folder = folder};
  const Result<DraftSnapshot> made =
      staged ? DraftIn(restic.Call(backup, stop)) : std::unexpected(staged.error());
  fs::remove_all(upload.scratch, ignored);
  if (!made) return {kFailed, made.error().message};
  if (made->gaps.empty()) return {kDone, made->id};
  restic.Call({.words = {"forget", "--quiet", made->id}, .lock_wait = kClusterLockWait}, stop);
  return {kFailed, made->gaps};
}

ClusterBackupResult ExpireClusterBackups(const ResticProgram& restic, const BackUpCluster& order,
                                         const std::stop_token& stop) {
  ResticCall forget{.words = {"forget", "--quiet", "--tag", TagsOfCluster(order.snapshot.cluster),
                              "--group-by", "", "--keep-last", "10", "--keep-daily", "30"},
                    .timeout = 2h,
                    .lock_wait = 10min};
  const ResticEnd end = restic.Call(forget, stop);
  if (!end.ok()) return {kFailed, "expired backups could not be deleted: " + end.why};
  if (order.shared) return {kDone, ""};
  const ResticSettings settings{restic, order.repository, {}, {}, {}};
  Result<void> done = CheckResticRepository(settings, order.share, stop);
  if (done) done = PruneResticRepository(settings, stop);
  return {done ? kDone : kFailed, done ? "" : done.error().message};
}

Result<ClusterListing> ListClusterBackups(const ResticProgram& restic) {
  const ResticEnd end = restic.Call(ListOfClusterBackups(), {});
  if (!end.ok() && end.outcome != ResticOutcome::kIncomplete) return end.Failure();
  const auto snapshots = SnapshotsIn(end.out);
  if (!snapshots) return std::unexpected(snapshots.error());
  return ClusterListing{ClusterSnapshotsAmong(*snapshots), end.why};
}

Result<std::string> ReadClusterFile(const ResticProgram& restic, const std::string& snapshot) {
  ResticEnd end = restic.Call(
      {.words = {"dump", "--no-lock", snapshot, fmt::format("/{}/{}", kClusterFolder, kClusterFile)}}, {});
  if (!end.ok()) return end.Failure();
  return std::move(end.out);
}

Result<void> FetchClusterBundles(const ResticProgram& restic, const std::string& snapshot,
                                 const std::vector<Digest>& bundles, const fs::path& folder) {
  ResticCall restore{.words = {"restore", "--no-lock", "--quiet", "--target", folder.filename(), snapshot},
                     .timeout = 0s,
                     .folder = folder};
  for (std::size_t i = 0; i < bundles.size() && bundles.size() <= kBundlesInOneCall; ++i)
    restore.words.push_back("--include=" + FetchedBundle("/", bundles[i]).string());
  const ResticEnd end = restic.Call(restore, {});
  return end.ok() ? Result<void>() : end.Failure();
}

fs::path FetchedBundle(const fs::path& folder, const Digest& digest) {
  return folder / kClusterFolder / "bundles" / digest.Hex();
}

}  // namespace hs

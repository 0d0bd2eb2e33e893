// Lists the off-site backups of a volume and of its namesakes (core/backup/unused_backups.h).
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>

#include "core/backup/unused_backups.h"
#include "runtime/backup/outside.h"
#include "runtime/backup/restic/repository.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"
#include "runtime/s3/client.h"

namespace hs {
namespace {

constexpr Duration kNamesakeListTimeout = 45s;
constexpr int kBucketPagesMax = 200;  // The prefix may also hold millions of other objects.

// Returns the names of the folders directly below `prefix`. It skips the rest of a folder that fills a page.
Result<std::set<std::string>> FoldersInBucket(const S3Client& client, const std::string& prefix) {
  std::set<std::string> folders;
  std::string after;
  for (int pages = 0; pages < kBucketPagesMax; ++pages) {
    const auto page = client.ListPage(prefix, after);
    if (!page) return std::unexpected(page.error());
    for (const BucketRow& row : page->rows) {
      const std::size_t slash = row.key.find('/', prefix.size());
      if (slash != std::string::npos) folders.insert(row.key.substr(prefix.size(), slash - prefix.size()));
      after = slash == std::string::npos ? row.key : row.key.substr(0, slash) + static_cast<char>('/' + 1);
    }
    if (!page->more) return folders;
  }
  return Fail(Reaction::kRetryLater, "the bucket has too many other objects under this prefix");
}

Result<std::set<std::string>> FoldersOnDisk(const std::filesystem::path& place) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(place, error), end; !error && it != end; it.increment(error)) {
    std::error_code vanished;
    if (it->is_directory(vanished)) names.insert(it->path().filename());
  }
  if (error) return SystemError(place, error.value());
  return names;
}

}  // namespace

Result<std::vector<Backup>> OutsideBackups::ListNamesakes(const std::string& volume,
                                                          const std::stop_token& stop) const {
  Result<std::set<std::string>> volumes;
  if (IsStore()) {
    const auto client = Client(stop);
    volumes = client ? FoldersInBucket(*client, KeyOf(place_ + "/")) : std::unexpected(client.error());
  } else {
    volumes = FoldersOnDisk(place_);
  }
  if (!volumes) return std::unexpected(volumes.error());
  std::vector<Backup> backups;
  for (const std::string& other : *volumes) {
    if (!IsNamesake(volume, other)) continue;
    auto listed = List(other, stop);
    if (!listed) return listed;
    std::ranges::move(*listed, std::back_inserter(backups));
  }
  return backups;
}

Result<std::vector<Backup>> ResticRepository::ListNamesakes(const std::stop_token& stop) const {
  const ResticCall call{.words = {"snapshots", "--json", "--no-lock", "--tag", "homeostat"},
                        .timeout = kNamesakeListTimeout};
  ResticEnd end = settings_.program.Call(call, stop);
  // The first backup of the new volume may have replaced its snapshot meanwhile.
  if (end.outcome == ResticOutcome::kIncomplete) end = settings_.program.Call(call, stop);
  std::vector<Backup> backups;
  if (end.outcome == ResticOutcome::kNoRepository) return backups;
  const auto snapshots = end.ok() ? SnapshotsIn(end.out) : end.Failure();
  if (!snapshots) return std::unexpected(snapshots.error());
  constexpr std::string_view kTag = "volume=";
  std::set<std::string> volumes;
  for (const ResticSnapshot& snapshot : *snapshots) {
    for (const std::string& tag : snapshot.tags) {
      if (tag.starts_with(kTag)) volumes.insert(tag.substr(kTag.size()));
    }
  }
  for (const std::string& other : volumes) {
    if (!IsNamesake(settings_.volume, other)) continue;
    for (const SnapshotBackup& each : CatalogOf(*snapshots, other, settings_.host, WallNow()).backups) {
      backups.push_back(each.backup);
      backups.back().name = fmt::format("{}/{}/{}", settings_.place, other, each.backup.name);
    }
  }
  return backups;
}

}  // namespace hs

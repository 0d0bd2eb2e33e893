#include "app/cli/backup/recovery_source.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "api/find.h"
#include "api/recovery/saved_json.h"
#include "app/cli/stacks/deploy_images.h"
#include "app/cli/words.h"
#include "base/quote.h"
#include "base/text.h"
#include "core/backup/restic_place.h"
#include "runtime/backup/restic/cluster_repository.h"
#include "runtime/bundle/bundle.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::size_t kResticKeysBytesMax = 500 << 10;
constexpr std::size_t kSnapshotsNamed = 12;

std::string ReadKeysFile(const std::string& path) {
  Result<std::string> text = ReadFile(path, kResticKeysBytesMax);
  if (!text) throw CliError(text.error().message);
  return *std::move(text);
}

std::string ResticKeysFrom(const std::string& repository, const std::string& file) {
  if (!file.empty()) return ReadKeysFile(file);
  Environment variables = ProcessEnvironment();
  if (const std::string path = variables["RESTIC_PASSWORD_FILE"]; !path.empty())
    variables["RESTIC_PASSWORD"] = Trim(ReadKeysFile(path));
  if (variables["RESTIC_PASSWORD"].empty()) {
    const char* typed = isatty(STDERR_FILENO) != 0 ? ::getpass("the repository's password: ") : nullptr;
    if (typed == nullptr)
      throw CliError("the repository's password is missing: set RESTIC_PASSWORD, or use --keys FILE");
    variables["RESTIC_PASSWORD"] = typed;
  }
  std::string keys;
  for (const auto& [name, value] : variables) {
    if (IsVariableOfRepository(repository, name) && !value.empty())
      keys += fmt::format("{}=\"{}\"\n", name, value);
  }
  return keys;
}

std::string SnapshotLines(const std::vector<ClusterSnapshot>& snapshots) {
  std::string lines;
  for (std::size_t i = snapshots.size() - std::min(snapshots.size(), kSnapshotsNamed); i < snapshots.size();
       ++i) {
    lines += fmt::format("\n  --snapshot {}  cluster {}, {}", snapshots[i].id.substr(0, 8),
                         snapshots[i].cluster, WhenAndAge(snapshots[i].saved_ms));
  }
  return lines;
}

}  // namespace

std::string WhenAndAge(WallMs at_ms) {
  const std::int64_t minutes = (WallNow() - at_ms) / 60'000;
  if (minutes < -5) return WhenText(at_ms) + ", which is ahead of this machine's clock";
  const std::string age = minutes < 120       ? fmt::format("{} min", std::max<std::int64_t>(minutes, 0))
                          : minutes < 48 * 60 ? fmt::format("{} h", minutes / 60)
                                              : fmt::format("{} days", minutes / (24 * 60));
  return fmt::format("{}, {} ago", WhenText(at_ms), age);
}

RecoverySource::RecoverySource(std::string repository, const std::string& keys_file)
    : repository_(std::move(repository)), keys_(ResticKeysFrom(repository_, keys_file)) {
  auto variables = ResticVariables(repository_, keys_, true);
  if (!variables)
    throw CliError(
        fmt::format("{} cannot be opened: {} {}", repository_, variables.error().message,
                    keys_file.empty() ? "Set that variable, or use --keys FILE" : "(" + keys_file + ")"));
  restic_ = {std::filesystem::read_symlink("/proc/self/exe"), scratch_.path() / "cache",
             *std::move(variables)};
}

CliError RecoverySource::Failure(const Error& error) const {
  if (error.reaction == Reaction::kReconnect)
    return CliError(repository_ + " does not answer: check its address");
  return CliError(repository_ + " cannot be read: " + RevealQuotes(error.message));
}

ClusterSnapshot RecoverySource::Choose(const std::string& id, const std::string& cluster) const {
  auto listing = ListClusterBackups(restic_);
  if (!listing) throw Failure(listing.error());
  if (!listing->gaps.empty())
    PrintError("homeostat: warning: a snapshot cannot be read, and may be a newer backup: " +
               RevealQuotes(listing->gaps) + "\n");
  std::vector<ClusterSnapshot>& all = listing->snapshots;
  if (!cluster.empty() && id.empty())
    std::erase_if(all, [&](const ClusterSnapshot& each) { return each.cluster != cluster; });
  if (all.empty())
    throw CliError(
        repository_ + " has no backup of " + (cluster.empty() ? "a cluster" : "the cluster " + cluster) +
        ". If it has backups of volumes, deploy your compose files: each new volume is then restored");
  if (!id.empty()) {
    const auto is_meant = [&](const ClusterSnapshot& each) { return each.id.starts_with(id); };
    if (std::ranges::count_if(all, is_meant) == 1) return *std::ranges::find_if(all, is_meant);
    throw CliError(
        fmt::format("'{}' does not name one backup of a cluster. The newest are:{}", id, SnapshotLines(all)));
  }
  const std::vector<ClusterSnapshot> candidates = RecoveryCandidates(all);
  if (candidates.size() == 1) return candidates.front();
  throw CliError(repository_ + " has backups of several clusters. Choose one:" +
                 SnapshotLines(candidates.empty() ? all : candidates));
}

SavedCluster RecoverySource::Read(const ClusterSnapshot& snapshot) const {
  const Result<std::string> text = ReadClusterFile(restic_, snapshot.id);
  Result<SavedCluster> saved = text ? SavedClusterFromJson(*text) : std::unexpected(text.error());
  if (saved) return *std::move(saved);
  throw CliError(
      fmt::format("the snapshot {} cannot be used: {}. --snapshot chooses an earlier one of: restic "
                  "snapshots --tag {}",
                  snapshot.id.substr(0, 8), RevealQuotes(saved.error().message), kClusterSnapshotTag));
}

std::vector<std::string> RecoverySource::UploadBundles(CliContext& context, const ClusterSnapshot& snapshot,
                                                       std::vector<Digest> bundles) const {
  std::erase_if(bundles, [&](const Digest& digest) { return IsHeld(context, digest); });
  if (bundles.empty()) return {};
  const std::filesystem::path folder = scratch_.path() / "restored";
  std::filesystem::create_directory(folder);
  const Result<void> fetched = FetchClusterBundles(restic_, snapshot.id, bundles, folder);
  std::vector<std::string> unreadable;
  for (const Digest& digest : bundles) {
    const std::filesystem::path file = FetchedBundle(folder, digest);
    // The box verifies each upload, so the file is read an extra time only after an error.
    if (std::filesystem::exists(file) && (fetched || DigestOfFile(file).value_or(Digest{}) == digest)) {
      UploadBundle(context, digest, file);
    } else {
      unreadable.push_back(
          fmt::format("the image layer or uploaded folder {}: {}", digest.Short(),
                      fetched ? "the snapshot lacks it" : RevealQuotes(fetched.error().message)));
    }
    std::filesystem::remove(file);
  }
  return unreadable;
}

}  // namespace hs

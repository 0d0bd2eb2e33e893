#include "runtime/agent/cluster_uploader.h"

#include <fmt/format.h>

#include "api/recovery/saved_json.h"
#include "core/backup/restic_place.h"
#include "runtime/backup/restic/cluster_repository.h"

namespace hs {

void ClusterUploader::Start(BackUpCluster order, std::function<void(ClusterBackupResult)> done) {
  beside_.Do(
      [this, order = std::move(order)](const std::stop_token& stop) {
        ClusterBackupResult result = Upload(order, stop);
        if (result.outcome != ClusterBackupResult::Outcome::kDone)
          result.text = fmt::format("on {}: {}", options_.box_name, result.text);
        return result;
      },
      std::move(done));
}

ClusterBackupResult ClusterUploader::Upload(const BackUpCluster& order, const std::stop_token& stop) {
  const auto variables = ResticVariables(order.repository, order.keys, options_.allow_host_paths);
  if (!variables) return {.text = variables.error().message};
  const ResticProgram restic{options_.launcher, options_.data_dir / "restic", *variables};
  if (order.content == nullptr) return ExpireClusterBackups(restic, order, stop);
  ClusterUpload upload{
      options_.snapshot_host, SavedClusterToJson(*order.content), {}, options_.data_dir / "cluster-backup"};
  std::set<Digest> verified;
  for (const Digest& digest : BundlesOf(*order.content)) {
    const std::filesystem::path file = upload.bundles[digest] = bundles_.Path(digest);
    if (!bundles_.Has(digest))
      return {ClusterBackupResult::Outcome::kWaits,
              fmt::format(
                  "the image layer or uploaded folder {} has not arrived. If the disk is too small for all "
                  "images, repeat homeostat backup cluster on a box with a larger one",
                  digest.Short())};
    if (stop.stop_requested()) return {.text = "the agent stops"};
    if (!verified_.contains(digest) && DigestOfFile(file).value_or(Digest{}) != digest)
      return {.text = file.string() +
                      " is damaged: delete it and restart the agent, which then fetches it again"};
    verified.insert(digest);
  }
  verified_ = std::move(verified);
  return StoreClusterBackup(restic, order, upload, stop);
}

}  // namespace hs

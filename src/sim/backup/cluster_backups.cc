#include "sim/backup/cluster_backups.h"

#include <algorithm>

#include "core/intent/keys.h"

namespace hs::sim {

ClusterBackups::ClusterBackups(World& world, Ledger& ledger, Prng prng)
    : world_(world), ledger_(ledger), prng_(prng) {
  world.Watch(this);
}

void ClusterBackups::Order() {
  const SecretDoc keys{"cluster-keys", "RESTIC_PASSWORD=sim", Digest{{7}}};
  const NodeId box = world_.host(prng_.Below(world_.size())).disk.node;
  ledger_.Write(0, {{SecretKey(keys.name), keys},
                    ClusterBackupOrderNote().Write({"restic:s3:cluster", keys.name, box})});
}

void ClusterBackups::Schedule(Time end) {
  faults_end_ = end;
  Order();
}

void ClusterBackups::OnEffect(Time now, const Host& host, const BoxOutput& output) {
  const auto* task = std::get_if<BackUpCluster>(&output);
  if (task == nullptr) return;
  if (const auto busy = busy_.find(host.index); busy != busy_.end() && busy->second == host.life)
    violations_.push_back(host.meta.name + " makes two backups of the cluster at once");
  busy_[host.index] = host.life;
  const auto is_sealed = [](const SecretDoc& secret) { return IsSealedName(secret.name) && secret.mark; };
  if (task->content != nullptr && std::ranges::any_of(task->content->secrets, is_sealed))
    violations_.push_back(host.meta.name + " saves a secret that no other cluster could open");
  const bool has_faults = now < faults_end_;
  const bool stores = !has_faults || prng_.Chance(0.7);
  const bool succeeds = stores && (!has_faults || prng_.Chance(0.8));
  if (stores && task->content != nullptr) {
    newest_ = task->content;
    ++saves_;
  }
  world_.At(now + prng_.Between(100ms, has_faults ? 5s : 1s),
            [this, index = host.index, life = host.life, succeeds] {
              if (world_.host(index).life != life) return;
              busy_.erase(index);
              using enum ClusterBackupResult::Outcome;
              world_.Answer(index, ClusterBackupResult{succeeds ? kDone : kFailed,
                                                       succeeds ? "5a7e" : "the store is away"});
            });
}

bool ClusterBackups::IsUpToDate() const {
  const Documents& documents = world_.host(0).node->AllDocuments();
  const auto state = ClusterBackupStateNote().In(documents);
  if (newest_ == nullptr || !state || !state->error.empty()) return false;
  const auto is_same = [](const auto& current, const SavedStack& saved) {
    return current.first == saved.spec.name && current.second.front().number == saved.revision;
  };
  return std::ranges::equal(RevisionsOf(documents), newest_->stacks, is_same);
}

void ClusterBackups::Settle(Duration limit) {
  if (!ClusterBackupOrderNote().In(world_.host(0).node->AllDocuments()))
    Order();  // Its write may have been lost.
  if (!world_.RunUntilTrue(
          limit, [this] { return IsUpToDate(); }, 500ms))
    return violations_.push_back("the newest backup of the cluster lacks a change");
  const std::size_t saves = saves_;
  world_.RunFor(25s);
  // The last change and its rollout may still have been under way.
  if (saves_ > saves + 2) violations_.push_back("the cluster is backed up again and again without a change");
}

}  // namespace hs::sim

#include "sim/pool/cluster_autoscaler.h"

#include <algorithm>

namespace hs::sim {
namespace {

constexpr int kScanSeconds = 10, kUnneededSeconds = 600, kAfterAddSeconds = 600;

}  // namespace

int ClusterAutoscaler::Step(int pods) {
  ++second_;
  for (; !booting_.empty() && booting_.front() <= second_; booting_.pop_front()) nodes_.emplace_back();
  Schedule(std::min(pods, Room()));
  if (second_ % kScanSeconds == 0) {
    while (machines() < options_.max && (options_.permanent + machines()) * options_.pods_per_node < pods) {
      booting_.push_back(second_ + options_.boot_s);
      added_at_ = second_;
    }
    ScaleDown(pods);
  }
  return std::min(pods, Room());
}

void ClusterAutoscaler::Schedule(int pods) {
  for (const KubeNode& node : nodes_) pods -= node.pods;
  for (; pods > 0; --pods) ++std::ranges::min_element(nodes_, {}, &KubeNode::pods)->pods;
  for (; pods < 0; ++pods)
    --std::ranges::max_element(nodes_.rbegin(), nodes_.rend(), {}, &KubeNode::pods)->pods;
}

void ClusterAutoscaler::ScaleDown(int pods) {
  const bool has_room = pods <= Room() - options_.pods_per_node;
  for (KubeNode& node : nodes_)
    node.unneeded_s = has_room && 2 * node.pods < options_.pods_per_node ? node.unneeded_s + kScanSeconds : 0;
  const auto oldest =
      std::ranges::max_element(nodes_.begin() + options_.permanent, nodes_.end(), {}, &KubeNode::unneeded_s);
  if (oldest != nodes_.end() && oldest->unneeded_s > kUnneededSeconds &&
      second_ >= added_at_ + kAfterAddSeconds)
    nodes_.erase(oldest);
}

}  // namespace hs::sim

// A model of Kubernetes' cluster-autoscaler at its defaults, for pods of one size.
//
// It scans every 10 s, and adds the nodes that pending pods need. It removes a node that has been below 50 % for 10 minutes and
// whose pods fit elsewhere, but not within 10 minutes of adding one. Pods start on the emptiest node and end on the fullest. In its
// favour, an evicted pod moves without a gap.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

namespace hs::sim {

class ClusterAutoscaler {
 public:
  struct Options {
    int permanent = 3;  // nodes
    int max = 1;        // further ones
    int pods_per_node = 1;
    int boot_s = 60;
  };
  // It begins with `added` further nodes.
  ClusterAutoscaler(const Options& options, int added)
      : options_(options), nodes_(static_cast<std::size_t>(options.permanent + added)) {}

  // Each second. Returns how many of the pods have a node.
  int Step(int pods);
  int machines() const { return static_cast<int>(nodes_.size() + booting_.size()) - options_.permanent; }

 private:
  struct KubeNode {
    int pods = 0;
    int unneeded_s = 0;
  };
  int Room() const { return static_cast<int>(nodes_.size()) * options_.pods_per_node; }
  void Schedule(int pods);
  void ScaleDown(int pods);

  Options options_;
  std::vector<KubeNode> nodes_;  // the permanent ones first
  std::deque<int> booting_;      // the second at which each is ready
  int second_ = 0;
  int added_at_ = 0;
};

}  // namespace hs::sim

#include "core/placement/load_minute.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr Duration kMeansOver = 1min;
constexpr Duration kSampleGapMin = 4s;
constexpr int kSamplesMin = 6;

bool CountsEnoughCalls(const MemberTable& members, const LoadReport& load) {
  std::size_t present = 0, counted = 0;
  for (const auto& [id, member] : members) {
    if (!IsPresent(member.state)) continue;
    ++present;
    const auto node = std::ranges::lower_bound(load.nodes, id, {}, &NodeLoad::node);
    counted += node != load.nodes.end() && node->node == id && node->counts_calls ? 1 : 0;
  }
  return counted * 10 >= present * 9;
}

void Divide(LoadMeans::Use& use, int by) {
  use.cores /= by;
  use.memory_bytes /= by;
}

}  // namespace

void LoadMinute::Add(const LoadReport& load) {
  ++samples_;
  for (const CallLoad& call : load.calls) sums_.bytes_s[{call.from, call.to}] += call.bytes_s;
  for (const NodeLoad& node : load.nodes) {
    LoadMeans::Box& box = sums_.boxes[node.node];
    box.used.cores += node.cpu;
    box.used.memory_bytes += static_cast<double>(node.memory_used_bytes);
    box.all.cores += node.cores;
    box.all.memory_bytes += static_cast<double>(node.memory_total_bytes);
  }
  for (const ServiceLoad& service : load.services) {
    if (service.replicas == 0) continue;
    LoadMeans::Use& use = sums_.per_replica[service.service];
    use.cores += static_cast<double>(service.cpu) / service.replicas;
    use.memory_bytes += static_cast<double>(service.memory_bytes) / service.replicas;
  }
}

std::optional<LoadMeans> LoadMinute::Step(Time now, const MemberTable& members, const LoadReport& load) {
  if (began_ == Time{}) began_ = now;
  if (now - sampled_ >= kSampleGapMin) {
    sampled_ = now;
    if (CountsEnoughCalls(members, load)) Add(load);
  }
  if (now - began_ < kMeansOver) return std::nullopt;
  began_ = now;
  LoadMeans means = std::exchange(sums_, {});
  const int samples = std::exchange(samples_, 0);
  if (samples < kSamplesMin) return std::nullopt;
  for (auto& [pair, bytes_s] : means.bytes_s) bytes_s /= samples;
  for (auto& [node, box] : means.boxes) {
    Divide(box.used, samples);
    Divide(box.all, samples);
  }
  for (auto& [service, use] : means.per_replica) Divide(use, samples);
  return means;
}

}  // namespace hs

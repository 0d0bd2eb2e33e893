// Layers of images are unpacked on every box before they are needed there: what a lost box ran starts elsewhere at once.
#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/agent/agent_impl.h"

namespace hs {
namespace {

constexpr std::chrono::seconds kUnpackWait{1};  // a deploy brings several

// Runs only where its volume is, and is unpacked there when it starts. The box with its mirror's other copy unpacks it before.
bool IsBound(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.mounts,
                             [](const Mount& mount) { return mount.kind == MountKind::kVolume; });
}

}  // namespace

void Agent::UnpackLater() {
  if (std::exchange(unpack_due_, true)) return;
  unpack_timer_.expires_after(kUnpackWait);
  unpack_timer_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    unpack_due_ = false;
    UnpackImages();
  });
}

void Agent::UnpackImages() {
  const auto containers = processes_->containers();
  if (!containers->WhyNot().empty()) return;
  for (const DesiredService& service : View().services) {
    if (!service.spec.container || (IsBound(service.spec) && service.bond.standby != identity_.node))
      continue;
    std::vector<Digest> layers = ContainerRunner::LayersOf(service.spec);
    // Up to the first that is missing, whose arrival calls again.
    layers.erase(std::ranges::find_if(layers, [&](const Digest& digest) { return !bundles_->Has(digest); }),
                 layers.end());
    if (layers.empty()) continue;
    boost::asio::post(unpacking_, [containers, layers] { (void)containers->layers().Ensure(layers); });
  }
  boost::asio::post(unpacking_, [containers] { containers->layers().Settle(); });
}

// What an earlier agent was about to remove. `replicas`: of this box, whose layers stay.
void Agent::TidyLayers(const std::vector<AdoptedReplica>& replicas) {
  std::vector<Digest> used;
  for (const AdoptedReplica& replica : replicas) {
    const std::vector<Digest> code = CodeOf(replica.spec);
    used.insert(used.end(), code.begin(), code.end());
  }
  boost::asio::post(unpacking_, [containers = processes_->containers(), used, store = *bundles_] {
    containers->layers().KeepOnly([&] {
      std::vector<Digest> kept = store.List();
      kept.insert(kept.end(), used.begin(), used.end());
      return kept;
    });
  });
  UnpackLater();
}

}  // namespace hs

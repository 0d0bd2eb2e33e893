#include "runtime/network/network_watch.h"

#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>

#include "core/network/path_watch.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

constexpr Duration kRepairPause = 2s;
// This bounds the cost of a program that undoes each repair.
constexpr Duration kRepairPauseMin = 200ms;

}  // namespace

NetworkWatch::NetworkWatch(std::shared_ptr<NetworkHost> network, NodeId node)
    : network_(std::move(network)),
      stop_(eventfd(0, EFD_CLOEXEC)),
      repairs_([this, node](const std::stop_token& stop) { RunRepairs(node, stop); }),
      probes_([this](const std::stop_token& stop) { RunProbes(stop); }) {}

NetworkWatch::~NetworkWatch() { eventfd_write(stop_.get(), 1); }

void NetworkWatch::SetSelfFiltering(std::set<std::string> services) {
  const std::lock_guard lock(mutex_);
  self_filtering_ = std::move(services);
}

void NetworkWatch::RunRepairs(NodeId node, const std::stop_token& stop) const {
  const Fd tables = SubscribeToTableChanges(), routes = SubscribeToRouteChanges();
  KernelChanges changes;
  for (Time began = MonotonicNow(), ended = began; !stop.stop_requested();) {
    const auto left_ms = ToMs(
        std::max(ended + kRepairPauseMin, changes.urgent ? began : began + kRepairPause) - MonotonicNow());
    if (left_ms <= 0) {
      began = MonotonicNow();
      network_->Repair(std::exchange(changes, {}));
      ended = MonotonicNow();
      continue;
    }
    std::array<pollfd, 3> awaited{
        {{stop_.get(), POLLIN, 0}, {tables.get(), POLLIN, 0}, {routes.get(), POLLIN, 0}}};
    (void)poll(awaited.data(), awaited.size(), static_cast<int>(left_ms));
    if (awaited[0].revents != 0) return;
    if (awaited[1].revents != 0) ReadTableChanges(tables.get(), node, changes);
    if (awaited[2].revents != 0) ReadRouteChanges(routes.get(), node, changes);
  }
}

void NetworkWatch::RunProbes(const std::stop_token& stop) {
  pollfd stopped{stop_.get(), POLLIN, 0};
  while (poll(&stopped, 1, static_cast<int>(ToMs(kPathProbePause))) <= 0 && !stop.stop_requested()) {
    std::unique_lock lock(mutex_);
    const std::set<std::string> self_filtering = self_filtering_;
    lock.unlock();
    network_->Probe(self_filtering, stop);
  }
}

}  // namespace hs

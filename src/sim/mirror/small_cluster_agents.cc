// The agents of a SmallCluster, and the services that they run.
#include <fmt/format.h>

#include "core/health/disk_stall.h"
#include "core/mirror/records.h"
#include "core/model/mirror_postponed.h"
#include "core/model/patience.h"
#include "sim/mirror/small_cluster.h"

namespace hs::sim {

void SmallCluster::Round() {
  for (std::size_t box = 0; box < size(); ++box) {
    Host& host = boxes_[box];
    if (host.agent && !host.blocked) Listen(box);
    if (host.agent && !host.blocked) RunServices(box);
    for (const auto& [volume, service] : host.services) {
      if (!prng_.Chance(0.5)) continue;
      if (service.mirrored) {
        hosts_.WriteRow(box, volume);
        continue;
      }
      Slots& slots = host.plain[volume];
      checker_.Read(fmt::format("the plain folder on box {}", box), volume, hosts_.LineageOf(box), slots);
      checker_.Acknowledged(volume, hosts_.LineageOf(box), 0, slots[0] = checker_.NextNumber());
    }
    if (host.agent && !std::exchange(host.told, true)) hosts_.Tell(box, host.world);
  }
  After(100ms, [this] { Round(); });
}

bool SmallCluster::Hears(std::size_t box, std::size_t other) {
  return boxes_[other].agent && !boxes_[other].blocked && Reaches(box, other) &&
         prng_.Between(0ms, options_.gossip_max) <= 100ms;
}

void SmallCluster::Listen(std::size_t box) {
  Host& host = boxes_[box];
  bool hears_order = false;
  for (std::size_t other = 0; other < size(); ++other) {
    const Host& peer = boxes_[other];
    mirror::Box& seen = host.world.boxes[other];
    if (Reaches(box, other) && !peer.blocked) host.heard[other] = now_;
    const Duration told_after = kDiskProbeInterval + WithPatience(kDiskHungAfter, options_.patience);
    const bool hangs = peer.hung_since != kNever && !peer.blocked && now_ >= peer.hung_since + told_after;
    if (Reaches(box, other) && peer.agent && std::exchange(seen.disk_hangs, hangs) != hangs)
      host.told = false;
    const MemberState state = now_ - host.heard[other] > 1500ms ? MemberState::kUnreachable
                              : !Reaches(box, other)            ? MemberState::kSuspect
                              : peer.agent                      ? MemberState::kAlive
                                                                : MemberState::kAgentDown;
    if (std::exchange(seen.state, state) != state) host.told = false;
    if ((host.versions[other] == peer.version && host.order_version == order_version_) || !Hears(box, other))
      continue;
    hears_order = hears_order || other != box;
    if (std::exchange(host.versions[other], peer.version) == peer.version) continue;
    seen.leaving = peer.leaving;
    seen.mirrors.assign(peer.status ? 1 : 0, peer.status.value_or(MirrorStatus{}));
    host.told = false;
  }
  // A person gives the order on the box that is to take over; the origin writes the others.
  if (host.order_version == order_version_ ||
      !(hears_order || IdOf(box) == (order_.forced ? order_.writer : order_.origin)))
    return;
  host.order_version = order_version_;
  host.world.orders.assign(removed_ ? 0 : 1, order_);
  host.world.removed.assign(removed_ ? 1 : 0, "m");
  host.told = false;
}

void SmallCluster::RunServices(std::size_t box) {
  Host& host = boxes_[box];
  const std::vector<MirrorStatus>& own = host.world.boxes[box].mirrors;
  const MirrorStatus* const status = own.empty() ? nullptr : &own.front();
  const bool ended =
      status != nullptr && status->state == MirrorState::kEnded && status->record.writer == IdOf(box);
  for (const auto& [volume, placed] : placed_) {
    const bool ordered =
        !host.world.removed.empty() ||
        (!host.world.orders.empty() && mirror::Has(host.world.orders.front().volumes, volume));
    const bool mounted = status != nullptr && mirror::Has(status->volumes, volume);
    const bool writes = mounted && (status->state == MirrorState::kWriting ||
                                    (status->state == MirrorState::kHeld && host.services.contains(volume)));
    const bool runs_plain = host.services.contains(volume) && !host.services.at(volume).mirrored;
    const bool plain = !ordered || (status != nullptr && !mounted &&
                                    (StaysPlain(*status) || (runs_plain && IsImportPending(*status))));
    RunService(box, volume, ended ? host.plain.contains(volume) || volume == "a" : placed == box && plain,
               writes);
  }
}

void SmallCluster::RunService(std::size_t box, const std::string& volume, bool plain_allowed,
                              bool mirrored_allowed) {
  Host& host = boxes_[box];
  const auto running = host.services.find(volume);
  if (running == host.services.end()) {
    if (!plain_allowed && !(mirrored_allowed && hosts_.Open(box, volume))) return;
    host.services[volume] = {.mirrored = !plain_allowed};
    if (!mirror::Has(host.world.in_use, volume)) host.world.in_use.push_back(volume);
    host.told = false;
    return;
  }
  Service& service = running->second;
  if (!(service.mirrored ? mirrored_allowed : plain_allowed) && service.stops == kNever)
    service.stops = now_ + prng_.Between(0ms, 1s);
  if (now_ < service.stops) return;
  if (service.mirrored) hosts_.Close(box, volume);
  host.services.erase(running);
  std::erase(host.world.in_use, volume);
  host.told = false;
}

}  // namespace hs::sim

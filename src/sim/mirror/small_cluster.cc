#include "sim/mirror/small_cluster.h"

#include <fmt/format.h>

#include "core/mirror/records.h"

namespace hs::sim {

SmallCluster::SmallCluster(const SmallClusterOptions& options)
    : options_(options),
      prng_(options.seed),
      boxes_(options.boxes),
      hosts_("m", options.boxes, options.settings, *this, checker_, prng_.Fork()) {
  order_ = {.id = "m", .origin = IdOf(0), .boxes = {IdOf(0)}};
  for (std::size_t box = 0; box < size(); ++box) PowerOn(box);
  if (options.etcd) BootstrapEtcd();
  After(50ms, [this] { Round(); });
}

NodeId SmallCluster::IdOf(std::size_t box) {
  NodeId id;
  id.bytes[0] = static_cast<std::uint8_t>(box + 1);
  return id;
}

std::optional<std::size_t> SmallCluster::BoxIndex(NodeId box) const {
  if (!box) return std::nullopt;
  return std::size_t{box.bytes[0]} - 1;
}

void SmallCluster::After(Duration delay, std::function<void()> action) {
  events_.emplace(now_ + delay, std::move(action));
}

void SmallCluster::RunFor(Duration span) {
  const Time end = now_ + span;
  while (events_.begin()->first <= end) {
    const auto event = events_.extract(events_.begin());
    now_ = event.key();
    event.mapped()();
  }
  now_ = end;
}

bool SmallCluster::RunUntil(Duration limit, const std::function<bool()>& done) {
  for (const Time end = now_ + limit; !done(); RunFor(100ms))
    if (now_ >= end) return false;
  return true;
}

void SmallCluster::PowerOff(std::size_t box) {
  Host& host = boxes_.at(box);
  hosts_.LosePower(box);
  host.powered = host.agent = false;
  host.services.clear();
  host.world.in_use.clear();
  host.status.reset();
  ++host.version;
}

void SmallCluster::PowerOn(std::size_t box) {
  Host& host = boxes_.at(box);
  if (host.powered && host.world.self) return;
  host.powered = host.agent = true;
  host.told = false;
  host.world.self = IdOf(box);
  host.world.patience_ms = ToMs(options_.patience);
  host.world.boxes.clear();
  for (std::size_t other = 0; other < size(); ++other)
    host.world.boxes.push_back({.id = IdOf(other), .name = fmt::format("box{}", other)});
  host.versions.assign(size(), 0);
  host.heard.assign(size(), now_);
}

void SmallCluster::StopAgent(std::size_t box) {
  boxes_.at(box).agent = boxes_.at(box).told = false;
  hosts_.LoseAgent(box);
}

void SmallCluster::KillProgram(std::size_t box) {
  hosts_.KillProgram(box);
  boxes_.at(box).told = false;
}

void SmallCluster::HangDisk(std::size_t box, bool silent) {
  Host& host = boxes_.at(box);
  host.hung_since = std::min(host.hung_since, now_);
  host.blocked = silent;
  hosts_.StallDisk(box, kNever);
}

void SmallCluster::SlowDisk(std::size_t box, Duration latency, Duration span) {
  for (const Time end = now_ + span; now_ < end; RunFor(latency + 200ms))
    hosts_.StallDisk(box, now_ + latency);
}

void SmallCluster::SetLeaving(std::size_t box, bool leaving) {
  boxes_.at(box).leaving = leaving;
  ++boxes_[box].version;
}

void SmallCluster::Heal() {
  cuts_.clear();
  mirror_links_cut_ = etcd_stopped_ = false;
  for (std::size_t box = 0; box < size(); ++box) {
    PowerOn(box);
    StartAgent(box);
    SetLeaving(box, false);
    hosts_.SetDiskFull(box, false);
    hosts_.StallDisk(box, {});
    boxes_[box].hung_since = kNever;
    boxes_[box].blocked = false;
  }
}

void SmallCluster::ChangeOrder(const std::function<void(MirrorOrder&)>& change) {
  change(order_);
  ++order_version_;
}

void SmallCluster::AskToWrite(std::size_t box, bool forced) {
  if (forced) checker_.PersonForced();
  ChangeOrder([&](MirrorOrder& order) {
    order.writer = IdOf(box);
    order.writer_epoch = NewestRecord().epoch;
    order.forced = forced;
  });
}

void SmallCluster::SetBoxes(std::size_t a, std::size_t b) {
  ChangeOrder([&](MirrorOrder& order) { order.boxes = {IdOf(std::min(a, b)), IdOf(std::max(a, b))}; });
}

void SmallCluster::AddVolume(const std::string& volume, std::size_t box) {
  placed_[volume] = box;
  Slots& slots = boxes_.at(box).plain[volume];
  for (std::size_t slot = 0; slot < slots.size(); ++slot)
    checker_.Acknowledged(volume, 0, slot, slots[slot] = checker_.NextNumber());
  boxes_[box].world.placed_here.push_back(volume);
  ChangeOrder([&](MirrorOrder& order) { order.volumes.push_back(volume); });
}

void SmallCluster::RemoveOrder() {
  removed_ = true;
  ++order_version_;
}

bool SmallCluster::Reaches(std::size_t a, std::size_t b) const {
  return boxes_[a].powered && boxes_[b].powered && !cuts_.contains({a, b}) && !cuts_.contains({b, a});
}

bool SmallCluster::ReachesEtcd(std::size_t box, std::uint64_t /*generation*/) const {
  if (etcd_stopped_ || size() < 3) return false;
  for (std::size_t member = 0; member < 3; ++member)
    if (Reaches(box, member) && (Reaches(member, (member + 1) % 3) || Reaches(member, (member + 2) % 3)))
      return true;
  return false;
}

void SmallCluster::Reported(std::size_t box, const std::string& /*id*/,
                            const std::optional<MirrorStatus>& status) {
  boxes_[box].status = status;
  ++boxes_[box].version;
  if (!status) return;
  if (!status->volumes.empty() && !order_.made) ChangeOrder([](MirrorOrder& order) { order.made = true; });
  const bool waits = status->state == MirrorState::kWaiting || status->state == MirrorState::kUnable ||
                     status->state == MirrorState::kHeld;
  if (waits && status->why.empty() && !removed_ && !status->record.ended)
    checker_.Violated(fmt::format("box {} waits and does not say why", box));
  if (trace)
    trace(box, fmt::format("state {} copy {} epoch {}/{}/{} {}", static_cast<int>(status->state),
                           static_cast<int>(status->copy), status->record.lineage >> 16,
                           status->record.generation, status->record.epoch, status->why));
}

void SmallCluster::Decided(std::size_t box, const Decision& decision) {
  ++decisions_[decision.kind];
  if (trace) trace(box, decision.kind + ": " + decision.cause);
}

MirrorRecord SmallCluster::NewestRecord() const {
  MirrorRecord newest;
  for (const Host& host : boxes_)
    if (host.status && IsNewer(host.status->record, newest)) newest = host.status->record;
  return newest;
}

bool SmallCluster::IsProtected() {
  const MirrorRecord record = NewestRecord();
  if (record.in_step.size() != 2 || record.generation != generation_) return false;
  const std::size_t writer = *BoxIndex(record.writer);
  const std::size_t follower = *BoxIndex(mirror::FollowerOf(record));
  return mirror::Has(order_.boxes, IdOf(follower)) && Is(writer, MirrorState::kWriting) &&
         Is(follower, MirrorState::kFollowing) && !boxes_[writer].services.empty() &&
         hosts_.drbd().Blocks(writer) == hosts_.drbd().Blocks(follower);
}

std::string SmallCluster::Describe() const {
  std::string text;
  for (std::size_t box = 0; box < size(); ++box) {
    const MirrorStatus status = StatusOf(box);
    if (boxes_[box].status)
      text += fmt::format("box{}: state {}, copy {}, epoch {}: {}\n", box, static_cast<int>(status.state),
                          static_cast<int>(status.copy), status.record.epoch, status.why);
  }
  return text;
}

}  // namespace hs::sim

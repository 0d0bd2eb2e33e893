#include "sim/mirror/drbd.h"

#include <fmt/format.h>

#include <utility>

namespace hs::sim {

using mirror::Link;
using DiskState = mirror::Disk;

Drbd::Drbd(std::size_t boxes, Surroundings& around, MirrorChecker& checker, Prng prng, Hooks hooks)
    : around_(around), checker_(checker), prng_(prng), hooks_(std::move(hooks)), sides_(boxes) {}

bool Drbd::Works(std::size_t box) const {
  const DrbdSide& me = sides_[box];
  return me.session != 0 && sides_[me.peer].session == me.session && around_.Connects(box, me.peer);
}

bool Drbd::CanAcknowledge(std::size_t box) const {
  const DrbdSide& me = sides_[box];
  return me.primary && !me.held && (me.session != 0 ? Works(box) : me.disk == DiskState::kUpToDate);
}

const DrbdBlocks& Drbd::Blocks(std::size_t box) const {
  const DrbdSide& me = sides_[box];
  return sides_[me.disk == DiskState::kDiskless && Works(box) ? me.peer : box].image.blocks;
}

void Drbd::Advance() {
  const Time now = around_.Clock().mono;
  for (std::size_t box = 0; box < sides_.size(); ++box) {
    DrbdSide& me = sides_[box];
    const DrbdSide& peer = sides_[me.peer];
    if (me.link == Link::kConnecting) {
      if (box < me.peer && peer.link == Link::kConnecting && peer.peer == box &&
          now >= std::max(me.disk_busy_until, peer.disk_busy_until) && around_.Connects(box, me.peer) &&
          prng_.Chance(0.3))
        Handshake(box, me.peer);
    } else if (Works(box)) {
      me.notices = kNever;
      Exchange(box);
      if (me.source && !slow_ && me.link == Link::kSyncing) Resync(box);
      if (me.source && !slow_ && me.link == Link::kVerifying && prng_.Chance(0.2)) Compare(box);
    } else if (me.session != 0) {
      if (me.notices == kNever)
        me.notices = now + (around_.Connects(box, me.peer) ? 0ms : prng_.Between(400ms, 1500ms));
      if (now >= me.notices) Lose(box, Link::kConnecting);
    }
    Pump(box);
  }
}

void Drbd::Submit(std::size_t box, DrbdWrite write) {
  sides_[box].queue.push_back(std::move(write));
  // Some wait for the next round, so that faults meet them halfway.
  if (sides_[box].queue.size() == 1 && prng_.Chance(0.7)) around_.After(1ms, [this, box] { Pump(box); });
}

void Drbd::Pump(std::size_t box) {
  DrbdSide& me = sides_[box];
  while (!me.queue.empty() && !me.held) {
    const DrbdWrite& write = me.queue.front();
    const std::uint32_t bit = 1U << write.block;
    const auto store = [&](DrbdImage& image) {
      image.blocks.at(write.block) = write.value;
      if (write.synced) image.durable = image.blocks;
    };
    DrbdSide& peer = sides_[me.peer];
    const Time now = around_.Clock().mono;
    const bool peer_is_busy = me.primary && Works(box) && now < peer.disk_busy_until;
    me.waits_since = peer_is_busy ? std::min(me.waits_since, now) : kNever;
    if (peer_is_busy && now - me.waits_since >= 12s) {
      me.waits_since = kNever;
      return Lose(box, Link::kConnecting);
    }
    if (peer_is_busy || now < me.disk_busy_until) return;
    const bool local = me.primary && me.disk == DiskState::kUpToDate;
    if (local) {
      me.image.hot |= bit;
      store(me.image);
    }
    if (me.session != 0 && !Works(box)) return;
    const bool remote = me.primary && me.session != 0 && peer.disk != DiskState::kDiskless;
    if (remote) store(peer.image);
    if (remote && prng_.Chance(0.1)) return;  // its answer is still on the way
    const bool whole_there = remote && peer.disk == DiskState::kUpToDate;
    if (local && !remote) me.image.dirty |= bit;
    if (local && write.synced) me.image.hot = 0;
    if (local && !whole_there && write.block > 1) me.image.sole_writes = true;
    const auto done = std::move(me.queue.front().done);
    me.queue.pop_front();
    done(local || whole_there);
  }
}

void Drbd::Lose(std::size_t box, Link then) {
  DrbdSide& me = sides_[box];
  const bool was_connected = std::exchange(me.session, 0) != 0;
  me.link = then;
  me.notices = kNever;
  me.peer_primary = me.source = false;
  if (was_connected && me.peer_disk != DiskState::kInconsistent) me.peer_disk = DiskState::kUnknown;
  if (was_connected && me.primary && me.disk == DiskState::kUpToDate) {
    me.held = me.peer_disk == DiskState::kUnknown;
    if (me.held) {
      CallHandler(box, [](bool) {});
    } else {
      me.image.dirty |= me.image.hot;
    }
  }
  hooks_.changed(box);
}

void Drbd::CallHandler(std::size_t box, std::function<void(bool)> done) {
  hooks_.peer_handler(box, [this, box, changes = sides_[box].changes, then = std::move(done)](bool go_on) {
    DrbdSide& me = sides_[box];
    go_on = go_on && me.changes == changes;
    if (go_on) {
      me.peer_disk = DiskState::kOutdated;
      me.image.peer_outdated = true;
      if (me.held) GoOnAlone(box);
      hooks_.changed(box);
    }
    then(go_on);
  });
}

void Drbd::GoOnAlone(std::size_t box) {
  DrbdSide& me = sides_[box];
  me.held = false;
  if (me.disk == DiskState::kUpToDate) {
    me.image.dirty |= me.image.hot;
    NewGeneration(me.image);
  }
  around_.After(1ms, [this, box] { Pump(box); });
}

void Drbd::NewGeneration(DrbdImage& image) {
  if (image.bitmap_base != 0) return;
  image.bitmap_base = std::exchange(image.current, ++identifiers_);
}

void Drbd::Exchange(std::size_t box) {
  if (!Works(box)) return;
  for (const std::size_t at : {box, sides_[box].peer}) {
    DrbdSide& me = sides_[at];
    const DrbdSide& peer = sides_[me.peer];
    if (me.peer_disk == peer.disk && me.peer_primary == peer.primary) continue;
    if (peer.disk == DiskState::kDiskless && me.disk == DiskState::kUpToDate) NewGeneration(me.image);
    if (peer.disk == DiskState::kDiskless) me.link = sides_[me.peer].link = Link::kConnected;
    me.peer_disk = peer.disk;
    me.peer_primary = peer.primary;
    hooks_.changed(at);
  }
}

void Drbd::MakeMetadata(std::size_t box) {
  Overwrites(box);
  DrbdImage& image = sides_[box].image;
  image = {.exists = true, .size_bytes = image.size_bytes, .blocks = image.blocks, .durable = image.blocks};
}

void Drbd::Attach(std::size_t box) {
  DrbdSide& me = sides_[box];
  if (me.up) return;
  me.up = true;
  me.image.dirty |= std::exchange(me.image.hot, 0);
  me.peer_disk = me.image.peer_outdated ? DiskState::kOutdated : DiskState::kUnknown;
  me.disk = !me.image.consistent     ? DiskState::kInconsistent
            : me.image.peer_outdated ? DiskState::kUpToDate
                                     : DiskState::kConsistent;
}

void Drbd::Connect(std::size_t box, std::size_t peer) {
  DrbdSide& me = sides_[box];
  if (!me.up || me.link != Link::kStandAlone) return;
  me.peer = peer;
  me.link = Link::kConnecting;
}

void Drbd::Disconnect(std::size_t box) { Lose(box, Link::kStandAlone); }

void Drbd::Promote(std::size_t box, bool force, const std::function<void(bool)>& done) {
  DrbdSide& me = sides_[box];
  const auto finish = [this, box, done, force](bool allowed) {
    DrbdSide& side = sides_[box];
    if (allowed && side.up && side.disk != DiskState::kDiskless) {
      if (side.session == 0) NewGeneration(side.image);
      if (force && side.session == 0) side.peer_disk = DiskState::kOutdated;
      side.disk = DiskState::kUpToDate;
      side.primary = side.image.consistent = side.image.crashed_primary = true;
      Exchange(box);
    }
    done(side.primary);
  };
  if (me.primary || me.disk == DiskState::kDiskless) return finish(false);
  if (me.session != 0)
    return finish(Works(box) && !sides_[me.peer].primary && me.disk == DiskState::kUpToDate);
  if (force || me.disk == DiskState::kInconsistent) return finish(force);
  if (me.disk == DiskState::kUpToDate && me.peer_disk != DiskState::kUnknown) return finish(true);
  CallHandler(box, finish);
}

void Drbd::Demote(std::size_t box) {
  DrbdSide& me = sides_[box];
  me.primary = me.held = false;
  if (me.disk != DiskState::kDiskless) me.image.crashed_primary = false;
  Exchange(box);
}

void Drbd::Resume(std::size_t box) {
  if (sides_[box].held) GoOnAlone(box);
}

bool Drbd::Verify(std::size_t box, std::size_t from, std::size_t to) {
  DrbdSide& me = sides_[box];
  if (!Works(box) || me.link != Link::kConnected) return false;
  me.link = sides_[me.peer].link = Link::kVerifying;
  me.source = true;
  me.compare_from = from;
  me.compare_to = to;
  hooks_.changed(me.peer);
  return true;
}

void Drbd::Down(std::size_t box) {
  DrbdSide& me = sides_[box];
  me.image.durable = me.image.blocks;
  me = {.image = me.image, .changes = me.changes + 1, .disk_busy_until = me.disk_busy_until};
}

void Drbd::LoseDisk(std::size_t box) {
  DrbdSide& me = sides_[box];
  if (!me.up) return;
  me.disk = DiskState::kDiskless;
  Exchange(box);
  hooks_.changed(box);
}

void Drbd::LosePower(std::size_t box) {
  DrbdImage& image = sides_[box].image;
  for (std::size_t block = 0; block < kDrbdBlocks; ++block)
    if (prng_.Chance(0.7)) image.blocks[block] = image.durable[block];
  Down(box);
}

void Drbd::Overwrites(std::size_t box) {
  if (std::exchange(sides_[box].image.sole_writes, false))
    checker_.Violated(
        fmt::format("the copy on box {} was given up, and no other has its acknowledged writes", box));
}

}  // namespace hs::sim

// What two sides of DRBD do when they meet.
#include <algorithm>
#include <bit>
#include <utility>

#include "sim/mirror/drbd.h"

namespace hs::sim {
namespace {

enum class Kinship : std::uint8_t { kEqual, kAhead, kFarAhead, kBehind, kFarBehind, kSplit, kUnrelated };

// As drbd_uuid_compare. "Far" means that the bitmap does not cover the difference.
Kinship KinshipOf(const DrbdImage& mine, const DrbdImage& theirs) {
  const auto in_history = [](const DrbdImage& image, std::uint64_t id) {
    return id != 0 && std::ranges::count(image.history, id) != 0;
  };
  if (mine.current == theirs.current) return Kinship::kEqual;
  if (mine.current == 0) return Kinship::kFarBehind;
  if (theirs.current == 0) return Kinship::kFarAhead;
  if (mine.current == theirs.bitmap_base) return Kinship::kBehind;
  if (in_history(theirs, mine.current)) return Kinship::kFarBehind;
  if (theirs.current == mine.bitmap_base) return Kinship::kAhead;
  if (in_history(mine, theirs.current)) return Kinship::kFarAhead;
  const bool shared = (mine.bitmap_base != 0 && mine.bitmap_base == theirs.bitmap_base) ||
                      in_history(mine, theirs.history[0]) || in_history(mine, theirs.history[1]);
  return shared ? Kinship::kSplit : Kinship::kUnrelated;
}

}  // namespace

void Drbd::Handshake(std::size_t a, std::size_t b) {
  using enum mirror::Disk;
  DrbdSide& left = sides_[a];
  DrbdSide& right = sides_[b];
  if (left.disk == kDiskless || right.disk == kDiskless) return;
  const Kinship kinship = KinshipOf(left.image, right.image);
  const bool full =
      kinship == Kinship::kFarAhead || kinship == Kinship::kFarBehind || kinship == Kinship::kSplit;
  std::optional<std::size_t> from;
  if (kinship == Kinship::kAhead || kinship == Kinship::kFarAhead) from = a;
  if (kinship == Kinship::kBehind || kinship == Kinship::kFarBehind) from = b;
  if (kinship == Kinship::kEqual && !left.primary && left.image.crashed_primary) from = a;
  if (kinship == Kinship::kEqual && !right.primary && right.image.crashed_primary) from = b;
  if ((left.disk == kInconsistent) != (right.disk == kInconsistent))
    from = left.disk == kInconsistent ? b : a;
  const std::size_t to = from == a ? b : a;
  const bool too_small = from && sides_[to].image.size_bytes < sides_[*from].device_bytes;
  if (kinship == Kinship::kUnrelated || (left.primary && right.primary) || too_small ||
      (from ? sides_[to].primary || sides_[*from].disk == kInconsistent : kinship != Kinship::kEqual)) {
    const std::uint64_t gives_up = 1 + prng_.Below(3);
    if ((gives_up & 1) != 0) Lose(a, mirror::Link::kStandAlone);
    if ((gives_up & 2) != 0) Lose(b, mirror::Link::kStandAlone);
    return;
  }
  left.session = right.session = ++identifiers_;
  for (DrbdSide* side : {&left, &right}) {
    ++side->changes;
    side->link = mirror::Link::kConnected;
    side->held = side->image.peer_outdated = false;
    if (side->disk == kConsistent) side->disk = kUpToDate;
  }
  if (from) {
    BeginResync(*from, to, full);
  } else {
    // A primary sends again what was not synced on both.
    for (const DrbdSide* side : {&left, &right})
      for (std::size_t block = 0; side->primary && block < kDrbdBlocks; ++block)
        if ((side->image.hot >> block & 1) != 0)
          sides_[side->peer].image.blocks[block] = side->image.blocks[block];
  }
  Exchange(a);
  hooks_.changed(a);
  hooks_.changed(b);
}

void Drbd::BeginResync(std::size_t from, std::size_t to, bool full) {
  Overwrites(to);
  DrbdImage& source = sides_[from].image;
  DrbdImage& target = sides_[to].image;
  source.dirty = target.dirty = full ? (1U << kDrbdBlocks) - 1 : source.dirty | target.dirty | source.hot;
  if (source.bitmap_base != 0) source.history = {source.bitmap_base, source.history[0]};
  source.bitmap_base = target.current = ++identifiers_;
  target.bitmap_base = 0;
  target.consistent = target.crashed_primary = false;
  sides_[to].disk = mirror::Disk::kInconsistent;
  sides_[from].link = sides_[to].link = mirror::Link::kSyncing;
  sides_[from].source = true;
}

void Drbd::Resync(std::size_t from) {
  DrbdSide& source = sides_[from];
  DrbdSide& target = sides_[source.peer];
  // A block counts as equal one step before it is on the disk.
  target.image.durable = target.image.blocks;
  if (source.image.dirty != 0) {
    const auto block = static_cast<std::size_t>(std::countr_zero(source.image.dirty));
    target.image.blocks[block] = source.image.blocks[block];
    source.image.dirty = target.image.dirty = source.image.dirty & (source.image.dirty - 1);
    return;
  }
  source.image.history =
      target.image.history = {std::exchange(source.image.bitmap_base, 0), source.image.history[0]};
  target.image.current = source.image.current;
  target.image.consistent = true;
  target.disk = mirror::Disk::kUpToDate;
  source.image.sole_writes = source.source = false;
  source.link = target.link = mirror::Link::kConnected;
  Exchange(from);
}

void Drbd::Discard(std::size_t box, std::size_t from, std::size_t to) {
  DrbdSide& me = sides_[box];
  const auto overlaps = [&](const DrbdWrite& write) { return write.block >= from && write.block < to; };
  if (!Works(box) || !me.source || me.link != mirror::Link::kSyncing ||
      std::ranges::any_of(me.queue, overlaps))
    return;
  for (DrbdImage* image : {&me.image, &sides_[me.peer].image}) {
    for (std::size_t block = from; block < to; ++block) {
      image->blocks[block] = image->durable[block] = 0;
      image->dirty &= ~(1U << block);
    }
  }
}

void Drbd::Compare(std::size_t from) {
  DrbdSide& source = sides_[from];
  DrbdSide& target = sides_[source.peer];
  if (!source.queue.empty()) return;
  for (std::size_t block = source.compare_from; block < source.compare_to; ++block)
    if (source.image.blocks[block] != target.image.blocks[block]) source.image.dirty |= 1U << block;
  source.source = false;
  source.link = target.link = mirror::Link::kConnected;
  hooks_.changed(from);
  hooks_.changed(source.peer);
}

}  // namespace hs::sim

// A model of one DRBD 8.4 resource with protocol C and `fencing resource-and-stonith`, on any number of boxes.
//
// It follows drbd_state.c, drbd_nl.c and drbd_receiver.c of Linux in what can lose data:
//  - Generation identifiers decide the direction of a resync, and the bitmap its extent. So a restored snapshot stays wrong.
//  - Each side notices a broken connection at its own time. A primary then holds writes and calls the handler once.
//  - It does not hold them if the peer was inconsistent, nor if either disk fails while they are connected.
//  - A write waits for both disks. A primary gives up a peer whose disk keeps it waiting for 12 s (ko-count).
//  - A disk that failed looks whole at the next attach. A disk without power keeps any part of what was not synced.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "base/prng.h"
#include "core/mirror/contract.h"
#include "sim/mirror/surroundings.h"

namespace hs::sim {

inline constexpr std::size_t kDrbdBlocks = 22;
// Where a block lies in a copy of any size, for comparisons by ranges.
inline constexpr std::uint64_t kDrbdBlockBytes = 1 << 20;
using DrbdBlocks = std::array<std::uint32_t, kDrbdBlocks>;

// The file and the metadata of one copy.
struct DrbdImage {
  bool exists = false;
  std::uint64_t size_bytes = 0;
  DrbdBlocks blocks{};
  DrbdBlocks durable{};
  std::uint64_t current = 0;  // generation identifiers; 0: just created
  std::uint64_t bitmap_base = 0;
  std::array<std::uint64_t, 2> history{};
  std::uint32_t dirty = 0;  // the bitmap, one bit a block
  std::uint32_t hot = 0;    // the activity log: written and not synced on both
  bool consistent = false;
  bool peer_outdated = false;
  bool crashed_primary = false;
  bool sole_writes = false;  // for the checker: no other copy has all that this one acknowledged
};

struct DrbdWrite {
  std::size_t block = 0;
  std::uint32_t value = 0;
  bool synced = true;
  std::function<void(bool ok)> done;
};

struct DrbdSide {
  DrbdImage image;
  bool up = false;
  bool primary = false;
  bool held = false;
  bool peer_primary = false;
  bool source = false;  // of the resync or comparison
  mirror::Disk disk = mirror::Disk::kDiskless;
  mirror::Disk peer_disk = mirror::Disk::kUnknown;
  mirror::Link link = mirror::Link::kStandAlone;
  std::uint64_t device_bytes = 0;  // that its file system spans, while it is primary
  std::size_t compare_from = 0;    // the blocks that the comparison covers
  std::size_t compare_to = 0;
  std::size_t peer = 0;
  std::uint64_t session = 0;  // 0: not connected
  std::uint64_t changes = 0;  // rises with each connection, close and loss of power
  Time notices = kNever;      // that the connection is broken
  std::deque<DrbdWrite> queue;
  Time disk_busy_until{};     // its disk completes no request before that
  Time waits_since = kNever;  // for the peer's disk
};

class Drbd {
 public:
  struct Hooks {
    std::function<void(std::size_t box)> changed;
    // Runs the fence-peer handler, and tells whether it said "go on".
    std::function<void(std::size_t box, std::function<void(bool)>)> peer_handler;
  };

  Drbd(std::size_t boxes, Surroundings& around, MirrorChecker& checker, Prng prng, Hooks hooks);

  DrbdSide& side(std::size_t box) { return sides_.at(box); }
  const DrbdSide& side(std::size_t box) const { return sides_.at(box); }
  bool Works(std::size_t box) const;  // its connection
  // It is primary, and a write would be acknowledged at once.
  bool CanAcknowledge(std::size_t box) const;
  // What it reads: without a disk, the peer's blocks.
  const DrbdBlocks& Blocks(std::size_t box) const;

  // While it is set, no catch-up or comparison advances.
  void SetSlow(bool slow) { slow_ = slow; }
  // Every 100 ms.
  void Advance();
  void Submit(std::size_t box, DrbdWrite write);

  // The commands. Those with a result can be refused.
  void MakeMetadata(std::size_t box);
  void Attach(std::size_t box);
  void Connect(std::size_t box, std::size_t peer);
  void Disconnect(std::size_t box);
  void Promote(std::size_t box, bool force, const std::function<void(bool)>& done);
  void Demote(std::size_t box);
  void Resume(std::size_t box);
  bool Verify(std::size_t box, std::size_t from, std::size_t to);
  // During a catch-up from this box: the blocks become zeros on both sides, and are not sent.
  void Discard(std::size_t box, std::size_t from, std::size_t to);
  void Down(std::size_t box);
  // The disk returns an error, or is detached by force.
  void LoseDisk(std::size_t box);
  void LosePower(std::size_t box);
  // Reports a violation if the copy has writes that no other one has.
  void Overwrites(std::size_t box);

 private:
  void Pump(std::size_t box);
  void Lose(std::size_t box, mirror::Link then);
  void CallHandler(std::size_t box, std::function<void(bool)> done);
  void GoOnAlone(std::size_t box);
  void NewGeneration(DrbdImage& image);
  void Exchange(std::size_t box);
  void Handshake(std::size_t a, std::size_t b);
  void BeginResync(std::size_t from, std::size_t to, bool full);
  void Resync(std::size_t from);
  void Compare(std::size_t from);

  Surroundings& around_;
  MirrorChecker& checker_;
  Prng prng_;
  Hooks hooks_;
  std::vector<DrbdSide> sides_;
  std::uint64_t identifiers_ = 0;
  bool slow_ = false;
};

}  // namespace hs::sim

// The tasks of a simulated mirror, and its file system: block 0 says that there is one, block 1 is its journal,
// and each volume has five blocks.
#include <fmt/format.h>

#include <utility>

#include "core/mirror/precopy.h"
#include "core/mirror/records.h"
#include "sim/mirror/mirror_hosts.h"

namespace hs::sim {
namespace {

constexpr std::uint32_t kFileSystemMagic = 0xef53;
constexpr const char* kNoRoom = "No space left on device";
constexpr std::size_t kBlocksOfRange = kDrbdBlocks / 2;

// TaskDone::bytes.
std::uint64_t ResultBytes(const mirror::Task& task, std::uint64_t size_bytes, std::uint64_t used_bytes) {
  if (task.work == mirror::Work::kTrim) return size_bytes;
  if (task.work != mirror::Work::kVerify) return used_bytes / 8;
  return task.bytes == 0 ? kBlocksOfRange * kDrbdBlockBytes : size_bytes;
}

}  // namespace

using mirror::Work;

void MirrorHosts::Begin(std::size_t box, const mirror::Task& task) {
  const Finish finish = [this, box, task, life = boxes_[box].life](std::string error) {
    if (boxes_[box].life != life) return;
    if (error.empty() && prng_.Chance(faults_.failed_task)) error = "it timed out";
    if (around_.trace) Trace(box, fmt::format("{} {}", ToString(task.work), error.empty() ? "done" : error));
    const std::uint64_t bytes =
        ResultBytes(task, drbd_.side(box).image.size_bytes, used_bytes_) +
        (task.work == Work::kMeasure && first_pass_ > 0s ? 2 * mirror::kPrecopyMinBytes : 0);
    Observe(box, mirror::TaskDone{task.work, std::move(error), DeviceOf(box), bytes, "a file"});
  };
  Later(box, Delay(20ms), [this, box, task, finish] {
    if (prng_.Chance(faults_.failed_task)) return finish("it could not be started");
    if (UsesFiles(task.work)) return RunOnFiles(box, task, finish);
    if (task.work == Work::kPromote)
      return drbd_.Promote(box, task.force, [finish](bool ok) { finish(ok ? "" : "State change failed"); });
    finish(RunOnDevice(box, task));
  });
}

std::string MirrorHosts::RunOnDevice(std::size_t box, const mirror::Task& task) {
  Box& host = boxes_[box];
  switch (task.work) {
    case Work::kLook:
    case Work::kPace:
      return {};
    case Work::kConnect:
      if (const auto peer = around_.BoxIndex(task.peer)) drbd_.Connect(box, *peer);
      return {};
    case Work::kDisconnect:
      drbd_.Disconnect(box);
      return {};
    case Work::kResume:
      drbd_.Resume(box);
      return {};
    case Work::kAbort:
      host.broken = host.mounted;
      drbd_.Disconnect(box);
      drbd_.LoseDisk(box);
      drbd_.Resume(box);
      return {};
    case Work::kDemote:
      if (host.mounted) return "Device is held open by someone";
      drbd_.Demote(box);
      return {};
    case Work::kFindRoom:
      return host.disk_full ? kNoRoom : "";
    case Work::kVerify: {
      const std::size_t from = std::min<std::size_t>(task.bytes / kDrbdBlockBytes, kDrbdBlocks);
      const std::size_t to = std::min(from + kBlocksOfRange, kDrbdBlocks);
      return drbd_.Verify(box, from, to) ? "" : "Need a connection to start verify";
    }
    case Work::kForget:
      host.stored.clear();
      return {};
    default:
      return RunOnImage(box, task);
  }
}

std::string MirrorHosts::RunOnImage(std::size_t box, const mirror::Task& task) {
  DrbdSide& side = drbd_.side(box);
  if (task.work == Work::kCreate || task.work == Work::kReserve) {
    if (boxes_[box].disk_full || task.bytes > boxes_[box].disk_bytes) return kNoRoom;
    if (task.work == Work::kCreate && !side.image.exists) side.image = {.exists = true};
    side.image.size_bytes = std::max(side.image.size_bytes, task.bytes);
    return {};
  }
  if (task.work == Work::kClose || task.work == Work::kReset) {
    if (boxes_[box].mounted) return "Device is held open by someone";
    drbd_.Down(box);
    if (task.work == Work::kClose) return {};
  }
  if (task.work == Work::kOpen || task.work == Work::kReset) {
    if (!side.image.exists) return "No such file or directory";
    if (task.work == Work::kReset) drbd_.MakeMetadata(box);
    drbd_.Attach(box);
    return {};
  }
  if (side.up) return "Device or resource busy";
  const auto stored = mirror::DecodeLocalState(boxes_[box].stored);
  if (task.work == Work::kRemove && !(stored && stored->record.ended) && !removed_) drbd_.Overwrites(box);
  side.image = {};
  return {};
}

void MirrorHosts::RunOnFiles(std::size_t box, const mirror::Task& task, const Finish& finish) {
  Box& host = boxes_[box];
  DrbdSide& side = drbd_.side(box);
  auto& plain = around_.PlainVolumes(box);
  if (task.work == Work::kDropPlain) plain.erase(task.volumes.at(0));
  if ((task.work == Work::kDropDrafts || task.work == Work::kUnmount) && host.pass)
    std::exchange(host.pass, {})("it was killed");
  if (task.work == Work::kMeasure || task.work == Work::kDropPlain || task.work == Work::kDropDrafts)
    return finish({});
  if (!side.primary) return finish("Wrong medium type");
  std::vector<std::pair<std::size_t, std::uint32_t>> blocks;
  if (task.work == Work::kFormat) {
    if (host.mounted) return finish("it is mounted");
    for (std::size_t block = kDrbdBlocks; block-- > 0;)
      blocks.emplace_back(block, block == 0 ? kFileSystemMagic : 0);
    return WriteBlocks(box, std::move(blocks), finish);
  }
  if (task.work == Work::kMount || task.work == Work::kUnmount) {
    const bool mounts = task.work == Work::kMount;
    if (mounts && drbd_.Blocks(box)[0] != kFileSystemMagic) return finish("wrong fs type");
    if (!host.open.empty() || host.lost_request) return finish("target is busy");
    // As a call of the kernel, it goes on when the program is killed.
    return drbd_.Submit(box, {1, checker_.NextNumber(), true, [this, box, mounts, finish](bool ok) {
                                Box& again = boxes_[box];
                                again.mounted = mounts && ok && drbd_.side(box).primary;
                                again.broken = false;
                                finish(mounts && !again.mounted ? "Input/output error" : "");
                              }});
  }
  if (!host.mounted || host.broken) return finish("Input/output error");
  if (task.work == Work::kTrim) {
    for (std::size_t folder = 2; folder < kDrbdBlocks; folder += 5)
      if (drbd_.Blocks(box)[folder] == 0) drbd_.Discard(box, folder, folder + 5);
    return finish({});
  }
  if (task.work == Work::kGrow) {
    if (side.session != 0 &&
        (side.link != mirror::Link::kConnected || drbd_.side(side.peer).image.size_bytes < task.bytes) &&
        task.bytes > side.device_bytes)
      return finish("the peer's disk is too small, or busy");
    side.device_bytes = task.bytes;
    return finish({});
  }
  if (IsPrecopy(task.work)) return RunPass(box, task, finish);
  if (host.pass) checker_.Violated("the last changes are copied while a pass writes the draft");
  const std::string& volume = task.volumes.at(0);
  if (task.work == Work::kExport) {
    if (host.disk_full) return finish(kNoRoom);
    plain[volume] = SlotsOf(box, volume);
    return finish({});
  }
  const std::size_t folder = FolderBlock(volume);
  if (drbd_.Blocks(box)[folder] != 0) return finish({});
  const Slots slots = plain.contains(volume) ? plain[volume] : Slots{};
  for (std::size_t slot = 0; slot < slots.size(); ++slot) blocks.emplace_back(folder + 1 + slot, slots[slot]);
  blocks.emplace_back(folder, 1);
  WriteBlocks(box, std::move(blocks), finish);
}

// A draft changes no volume, so a pass only takes its time.
void MirrorHosts::RunPass(std::size_t box, const mirror::Task& task, const Finish& finish) {
  Box& host = boxes_[box];
  if (task.work == Work::kPrecopyOut && host.disk_full) return finish(kNoRoom);
  host.pass = finish;
  const Duration took = task.force ? first_pass_ + prng_.Between(0ms, 2500ms) : prng_.Between(0ms, 500ms);
  Later(box, took, [this, box, number = ++host.passes] {
    Box& later = boxes_[box];
    if (later.passes == number && later.pass) std::exchange(later.pass, {})("");
  });
}

void MirrorHosts::WriteBlocks(std::size_t box, std::vector<std::pair<std::size_t, std::uint32_t>> blocks,
                              const Finish& finish) {
  if (blocks.empty()) return finish({});
  const auto [block, value] = blocks.front();
  blocks.erase(blocks.begin());
  drbd_.Submit(box, {block, value, true,
                     [this, box, life = boxes_[box].life, rest = std::move(blocks), finish](bool ok) {
                       if (!ok || boxes_[box].life != life) return finish("Input/output error");
                       WriteBlocks(box, rest, finish);
                     }});
}

std::size_t MirrorHosts::FolderBlock(const std::string& volume) {
  if (!mirror::Has(volumes_, volume)) volumes_.push_back(volume);
  HS_CHECK(2 + 5 * volumes_.size() <= kDrbdBlocks);
  return 2 + 5 * static_cast<std::size_t>(std::ranges::find(volumes_, volume) - volumes_.begin());
}

Slots MirrorHosts::SlotsOf(std::size_t box, const std::string& volume) {
  const std::size_t folder = FolderBlock(volume);
  Slots slots{};
  for (std::size_t slot = 0; slot < slots.size(); ++slot) slots[slot] = drbd_.Blocks(box)[folder + 1 + slot];
  return slots;
}

bool MirrorHosts::Open(std::size_t box, const std::string& volume) {
  Box& host = boxes_.at(box);
  if (!host.mounted || host.broken || drbd_.Blocks(box)[FolderBlock(volume)] == 0) return false;
  // An unmount that is under way has taken the folder away.
  for (const DrbdWrite& write : drbd_.side(box).queue)
    if (write.block == 1) return false;
  host.open.push_back(volume);
  return true;
}

void MirrorHosts::Close(std::size_t box, const std::string& volume) {
  auto& open = boxes_.at(box).open;
  if (const auto found = std::ranges::find(open, volume); found != open.end()) open.erase(found);
}

void MirrorHosts::WriteRow(std::size_t box, const std::string& volume) {
  Box& host = boxes_.at(box);
  if (host.writing || host.broken || !mirror::Has(host.open, volume)) return;
  host.writing = true;
  const std::size_t slot = prng_.Below(Slots{}.size());
  const std::uint32_t number = checker_.NextNumber();
  const bool synced = prng_.Chance(0.8);
  drbd_.Submit(
      box,
      {FolderBlock(volume) + 1 + slot, number, synced, [this, box, volume, slot, number, synced](bool ok) {
         Box& writer = boxes_[box];
         writer.writing = false;
         writer.broken = writer.broken || (!ok && writer.mounted);
         // A service that has stopped meanwhile tells no client of its write.
         if (!ok || !mirror::Has(writer.open, volume)) return;
         checker_.Read(fmt::format("box {}", box), volume, writer.lineage, SlotsOf(box, volume));
         if (synced) checker_.Acknowledged(volume, writer.lineage, slot, number);
         for (std::size_t other = 0; other < boxes_.size(); ++other)
           if (other != box && drbd_.CanAcknowledge(other) && boxes_[other].lineage == writer.lineage)
             checker_.Violated(fmt::format("boxes {} and {} acknowledge at once", box, other));
       }});
}

}  // namespace hs::sim

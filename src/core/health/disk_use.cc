#include "core/health/disk_use.h"

#include <algorithm>
#include <utility>

#include "base/size_text.h"
#include "core/health/disk_gauge.h"

namespace hs {
namespace {

constexpr std::uint64_t kFloorInodes = 1000;
constexpr std::uint64_t kLowBytes = std::uint64_t{2} << 30;
constexpr std::uint64_t kLowInodes = 20'000;
constexpr DiskAmount kLogsMax{std::uint64_t{1} << 30, 20'000};
constexpr std::size_t kUsersNamed = 3;

bool HasFewBytes(const DiskRoom& room) {
  return room.free.bytes < std::min(kLowBytes, room.total.bytes / 20);
}

bool HasFewInodes(const DiskRoom& room) {
  return room.free.inodes < std::min(kLowInodes, room.total.inodes / 20);
}

}  // namespace

DiskAmount DiskFloor(const DiskRoom& room) {
  return {std::min(kDiskFloorBytes, room.total.bytes / 100), std::min(kFloorInodes, room.total.inodes / 100)};
}

bool LacksBytes(const DiskRoom& room) { return room.free.bytes < DiskFloor(room).bytes; }

// XFS and ZFS make inodes from free blocks, so they report none when the bytes run out.
bool LacksInodes(const DiskRoom& room) {
  return !LacksBytes(room) && room.free.inodes < DiskFloor(room).inodes;
}

bool IsDiskLow(const DiskRoom& room) { return HasFewBytes(room) || HasFewInodes(room); }

std::uint64_t SpareBytes(const DiskRoom& room, std::uint64_t bytes) {
  return std::min({kLowBytes, room.total.bytes / 20, 2 * DiskFloor(room).bytes + bytes});
}

DiskAmount LogBudget(const DiskRoom& room, const DiskAmount& used) {
  const auto share = [&](std::uint64_t DiskAmount::*kind, std::uint64_t low) {
    if (room.total.*kind == 0) return kLogsMax.*kind;
    const std::uint64_t twentieth = room.total.*kind / 20;
    const std::uint64_t most = std::min(kLogsMax.*kind, twentieth);
    const std::uint64_t at_hand = used.*kind + room.free.*kind;
    return std::clamp(at_hand - std::min({at_hand, low, twentieth}), most / 16, most);
  };
  return {share(&DiskAmount::bytes, kLowBytes), share(&DiskAmount::inodes, kLowInodes)};
}

bool LayerGivesWay(const DiskRoom& room, const DiskAmount& layer) {
  return (LacksBytes(room) && layer.bytes >= room.total.bytes / 10) ||
         (LacksInodes(room) && layer.inodes >= room.total.inodes / 10);
}

bool DiskUsers::Measured(const DiskRoom& room, std::vector<DiskUser> users) {
  const bool by_inodes = LacksInodes(room) || !HasFewBytes(room);
  const auto size = [by_inodes](const DiskUser& user) {
    return by_inodes ? user.used.inodes : user.used.bytes;
  };
  std::ranges::sort(users, [&](const DiskUser& a, const DiskUser& b) {
    return size(a) != size(b) ? size(a) > size(b) : a.name < b.name;
  });
  const std::uint64_t least = (by_inodes ? room.total.inodes : room.total.bytes) / 100;
  std::erase_if(users, [&](const DiskUser& user) { return size(user) <= least; });
  if (users.size() > kUsersNamed) users.resize(kUsersNamed);
  const auto alike = [&](const DiskUser& a, const DiskUser& b) {
    return a.name == b.name && std::max(size(a), size(b)) - std::min(size(a), size(b)) <= size(b) / 10;
  };
  if (!trouble_.empty() && by_inodes == by_inodes_ && std::ranges::equal(users, told_, alike)) return false;
  told_ = std::move(users);
  by_inodes_ = by_inodes;
  trouble_ = std::string("its disk has little room") + (by_inodes ? " for more files (inodes)" : "");
  for (const DiskUser& user : told_) {
    trouble_ += (&user == &told_.front() ? ": " : ", ") +
                (by_inodes ? std::to_string(size(user)) + " files" : SizeText(size(user))) + " in " +
                user.name;
  }
  return true;
}

}  // namespace hs

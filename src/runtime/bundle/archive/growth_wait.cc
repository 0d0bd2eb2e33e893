#include "runtime/bundle/archive/growth_wait.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include <thread>
#include <utility>

namespace hs::bundle {
namespace {

constexpr std::uint64_t kBytesBetweenLooks = 1 << 20;
constexpr Duration kGrowthLook = 100ms;

// The minors are those of runtime/mirror/drbd.cc. No path leads to the data directory from a confined process.
std::optional<GrowthWait::Room> RoomOfMirrorHere() {
  struct stat folder {};
  struct statvfs files {};
  if (::stat(".", &folder) != 0 || major(folder.st_dev) == 0 || minor(folder.st_dev) / 1000 != 20 ||
      ::statvfs(".", &files) != 0)
    return std::nullopt;
  return GrowthWait::Room{files.f_blocks, files.f_bavail, files.f_files, files.f_favail};
}

}  // namespace

GrowthWait::GrowthWait()
    : GrowthWait(RoomOfMirrorHere, [](Duration pause) { std::this_thread::sleep_for(pause); }) {}

GrowthWait::GrowthWait(Look look, std::function<void(Duration)> sleep)
    : look_(std::move(look)), sleep_(std::move(sleep)), unseen_bytes_(kBytesBetweenLooks) {}

void GrowthWait::BeforeWrite(std::uint64_t bytes) {
  unseen_bytes_ += bytes;
  if (unseen_bytes_ < kBytesBetweenLooks) return;
  unseen_bytes_ = 0;
  for (Duration waited = 0s;; waited += kGrowthLook) {
    const std::optional<Room> room = look_();
    if (!room || (room->blocks_free >= room->blocks / 8 && room->inodes_free >= room->inodes / 8)) return;
    if (waited >= kGrowthWaitMax) stuck_at_blocks_ = room->blocks;
    if (room->blocks == stuck_at_blocks_) return;
    sleep_(kGrowthLook);
  }
}

}  // namespace hs::bundle

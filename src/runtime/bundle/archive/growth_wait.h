// Holds a copy into a mirrored volume back while the mirror grows.
//
// A mirror grows by itself when three quarters of its blocks or inodes are used. A copy waits while less than an eighth is free,
// which also leaves room for a service that runs meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/time.h"

namespace hs::bundle {

// Below the 60 s of silence after which a copy is given up.
inline constexpr Duration kGrowthWaitMax = 45s;

class GrowthWait {
 public:
  struct Room {
    std::uint64_t blocks = 0;
    std::uint64_t blocks_free = 0;
    std::uint64_t inodes = 0;
    std::uint64_t inodes_free = 0;
  };
  using Look = std::function<std::optional<Room>()>;  // nothing: this file system does not grow

  // For the working directory.
  GrowthWait();
  GrowthWait(Look look, std::function<void(Duration)> sleep);

  // After one wait in vain it waits no more until the mirror has grown, so that a copy that fits still ends.
  void BeforeWrite(std::uint64_t bytes);
  void BeforeEntry() { BeforeWrite(16 << 10); }

 private:
  Look look_;
  std::function<void(Duration)> sleep_;
  std::uint64_t unseen_bytes_;
  std::uint64_t stuck_at_blocks_ = 0;
};

}  // namespace hs::bundle

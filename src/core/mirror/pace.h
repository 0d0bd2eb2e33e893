// Gives a catch-up or a comparison half of what disks and network carry while the service uses the mirror, and else all.
//
// One period of 3 s in ten runs without a limit. What passes then, with the service's writes, is what they carry.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"

namespace hs::mirror {

// Counters of the writer's device. They only rise while it is open.
struct Traffic {
  std::uint64_t disk_read_bytes = 0;  // for a catch-up, a comparison or the file system
  std::uint64_t written_bytes = 0;    // by the file system
  std::uint64_t read_bytes = 0;       // by the file system
  friend bool operator==(const Traffic&, const Traffic&) = default;
};

class Pace {
 public:
  // Nothing: no catch-up or comparison runs. Such time does not count.
  void Count(Time now, const std::optional<Traffic>& traffic);
  // Bytes a second. 0: no limit.
  std::uint64_t limit() const { return limit_; }

 private:
  void EndPeriod();

  std::optional<Traffic> last_;
  Time last_at_{};
  Traffic passed_;  // in this period
  Duration lasted_{};
  std::uint64_t periods_ = 0;
  std::uint64_t capacity_ = 0;  // bytes a second
  std::uint64_t limit_ = 0;
};

}  // namespace hs::mirror

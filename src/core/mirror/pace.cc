#include "core/mirror/pace.h"

#include <algorithm>

namespace hs::mirror {

void Pace::Count(Time now, const std::optional<Traffic>& traffic) {
  if (traffic && last_) {
    const auto rise = [](std::uint64_t from, std::uint64_t to) { return to - std::min(from, to); };
    passed_.disk_read_bytes += rise(last_->disk_read_bytes, traffic->disk_read_bytes);
    passed_.written_bytes += rise(last_->written_bytes, traffic->written_bytes);
    passed_.read_bytes += rise(last_->read_bytes, traffic->read_bytes);
    lasted_ += now - last_at_;
    if (lasted_ >= 3s) EndPeriod();
  }
  last_ = traffic;
  last_at_ = now;
}

void Pace::EndPeriod() {
  constexpr std::uint64_t kLimitMin = std::uint64_t{1} << 20;
  const auto ms = static_cast<std::uint64_t>(ToMs(lasted_));
  const std::uint64_t copied =
      (passed_.disk_read_bytes - std::min(passed_.disk_read_bytes, passed_.read_bytes)) * 1000 / ms;
  // A limit that is far from reached did not act, so this period measures too.
  if (limit_ == 0 || copied < limit_ / 3 * 2) capacity_ = copied + passed_.written_bytes * 1000 / ms;
  const bool measures = ++periods_ % 10 == 0;
  const bool idle = passed_.written_bytes + passed_.read_bytes == 0;
  limit_ = measures || idle ? 0 : std::max(capacity_ / 2, kLimitMin);
  passed_ = {};
  lasted_ = {};
}

}  // namespace hs::mirror

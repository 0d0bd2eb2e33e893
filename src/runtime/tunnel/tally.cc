#include "runtime/tunnel/tally.h"

#include <array>
#include <ctime>

#include "base/time.h"

namespace hs::tunnel {
namespace {

constexpr Duration kQuiet = 10s;
constexpr off_t kLogBytesMax = 1 << 20;

}  // namespace

std::shared_ptr<void> StreamCounts::Take(const std::string& name, std::size_t limit) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<int>& count = counts_[name];
  if (count == nullptr) count = std::make_shared<int>();
  return std::cmp_greater(count.use_count(), limit) ? nullptr : count;
}

bool StreamCounts::IsEmpty() {
  const std::lock_guard lock(mutex_);
  std::erase_if(counts_, [](const auto& count) { return count.second.use_count() == 1; });
  return counts_.empty();
}

QuietLog::QuietLog(const std::string& path)
    : file_(::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600)) {}

void QuietLog::Tell(const std::string& subject, const std::string& words) {
  const std::lock_guard lock(mutex_);
  const Deadline now = Clock::now();
  std::erase_if(quiet_until_, [now](const auto& quiet) { return quiet.second <= now; });
  if (!quiet_until_.try_emplace(subject, now + kQuiet).second) return;
  if (::lseek(file_.get(), 0, SEEK_END) > kLogBytesMax) (void)!::ftruncate(file_.get(), 0);
  const std::time_t seconds = std::time(nullptr);
  std::tm parts{};
  std::array<char, 32> stamp{};
  std::strftime(stamp.data(), stamp.size(), "%FT%TZ ", ::gmtime_r(&seconds, &parts));
  const std::string line = stamp.data() + words + "\n";
  (void)!::write(file_.get(), line.data(), line.size());
}

}  // namespace hs::tunnel

#include "runtime/volumes/meter.h"

#include <fts.h>
#include <sys/stat.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <set>
#include <utility>

namespace hs {

namespace asio = boost::asio;

std::uint64_t BytesOnDisk(const std::filesystem::path& path, const std::atomic<bool>& ended) {
  std::string name = path.string();
  char* roots[] = {name.data(), nullptr};
  FTS* const walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, nullptr);
  if (walk == nullptr) return 0;
  std::uint64_t blocks = 0;
  std::set<ino_t> linked;  // several names, one file
  while (const FTSENT* found = ended ? nullptr : fts_read(walk)) {
    if (found->fts_info == FTS_DP || found->fts_info == FTS_NS || found->fts_info == FTS_ERR) continue;
    const struct stat& info = *found->fts_statp;
    if (!S_ISDIR(info.st_mode) && info.st_nlink > 1 && !linked.insert(info.st_ino).second) continue;
    blocks += static_cast<std::uint64_t>(info.st_blocks);
  }
  fts_close(walk);
  return blocks * 512;
}

VolumeMeter::VolumeMeter(asio::io_context& loop, std::filesystem::path volumes)
    : loop_(loop), volumes_(std::move(volumes)) {}

void VolumeMeter::Stop() {
  ended_ = true;
  if (thread_) thread_->join();
}

void VolumeMeter::Measure(Duration patience, std::function<void(VolumeSizes)> done) {
  auto once = std::make_shared<std::function<void(VolumeSizes)>>(std::move(done));
  waiting_.push_back(once);
  auto timer = std::make_shared<asio::steady_timer>(loop_, patience);
  timer->async_wait([this, once, timer](const boost::system::error_code& failure) {
    if (const auto late = std::exchange(*once, nullptr); late && !failure) late(known_);
  });
  if (std::exchange(counting_, true)) return;
  if (!thread_) thread_ = std::make_unique<asio::thread_pool>(1);
  asio::post(*thread_, [this] { Count(); });
}

// On the thread.
void VolumeMeter::Count() {
  VolumeSizes sizes;
  std::error_code error;
  for (std::filesystem::directory_iterator it(volumes_, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (!name.starts_with('.')) sizes[name] = BytesOnDisk(it->path(), ended_);
  }
  if (ended_) return;
  asio::post(loop_, [this, sizes = std::move(sizes)]() mutable {
    known_ = std::move(sizes);
    counting_ = false;
    Answer();
  });
}

void VolumeMeter::Answer() {
  for (const auto& once : std::exchange(waiting_, {})) {
    if (const auto done = std::exchange(*once, nullptr)) done(known_);
  }
}

}  // namespace hs

// How much room each volume of this box takes, as `du` counts it.
//
// A volume may have millions of files: they are counted on a thread of its own, and whoever asks waits for a moment only.
// What is not counted by then is told as it was the last time, or not at all.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

#include "api/api.h"
#include "base/time.h"

namespace hs {

// Blocks. Stops early when `ended` is set, and is then too small.
std::uint64_t BytesOnDisk(const std::filesystem::path& path, const std::atomic<bool>& ended);

class VolumeMeter {
 public:
  // `volumes`: the directory with one directory for each.
  VolumeMeter(boost::asio::io_context& loop, std::filesystem::path volumes);
  ~VolumeMeter() { Stop(); }
  VolumeMeter(const VolumeMeter&) = delete;
  VolumeMeter& operator=(const VolumeMeter&) = delete;

  // `done` is called on the loop, once, at the latest after `patience`.
  void Measure(Duration patience, std::function<void(VolumeSizes)> done);
  void Stop();  // waits for the thread; the loop runs no more

 private:
  void Count();
  void Answer();

  boost::asio::io_context& loop_;
  std::filesystem::path volumes_;
  VolumeSizes known_;
  bool counting_ = false;
  std::vector<std::shared_ptr<std::function<void(VolumeSizes)>>> waiting_;
  std::atomic<bool> ended_ = false;
  std::unique_ptr<boost::asio::thread_pool> thread_;  // made for the first question
};

}  // namespace hs

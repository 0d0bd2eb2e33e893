// Stores the lines of logged requests (api/logs/request_line.h) in DATA/requests/HASH-SERVICE.
//
// The files have the names and the format of a replica's output, so LogScanner reads them and PruneLogs deletes them.
// A service has at most three files. Nothing is written to a full disk; the number of those requests is written later.
#pragma once

#include <cstdint>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "base/time.h"

namespace hs {

inline constexpr std::uint64_t kRequestFileBytes = 4 << 20;

// Calls come from one thread, and never wait for the disk. The destructor does.
class RequestFiles {
 public:
  explicit RequestFiles(std::filesystem::path data_dir, std::uint64_t file_bytes = kRequestFileBytes,
                        bool is_access_log = false);

  // `service` must be safe as a part of a file name.
  void Add(WallMs now_ms, const std::string& service, std::string_view text);
  void AddLeftOut(WallMs now_ms, const std::string& service, std::uint64_t count);
  // Starts to write what was added, on a thread that ends when nothing is left.
  void Flush();

 private:
  struct Batch {
    std::string lines;
    std::uint64_t requests = 0;  // in `lines`
    std::uint64_t left_out = 0;
    WallMs last_ms = 0;
  };
  void WriteBatches();
  bool Append(const std::string& service, std::string lines) const;

  const std::filesystem::path data_dir_;
  const std::uint64_t file_bytes_;
  const bool is_access_log_;
  std::mutex mutex_;  // guards the next four
  std::map<std::string, Batch> batches_;
  std::size_t bytes_ = 0;
  bool flush_wanted_ = false;
  bool writing_ = false;
  std::future<void> writer_;  // last, since its destructor waits for the thread
};

}  // namespace hs

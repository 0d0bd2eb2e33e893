#include "runtime/logs/request_files.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "api/logs/request_line.h"
#include "runtime/logs/log_files.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/process/file_tree.h"
#include "runtime/process/log_reader.h"

namespace hs {
namespace {

constexpr std::size_t kUnwrittenRequestBytesMax = 1 << 20;

std::string StampedRequestLine(WallMs at_ms, std::string_view text) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z o {}\n", fmt::gmtime(std::time_t{at_ms / 1000}),
                     at_ms % 1000, text);
}

bool RotateRequestFiles(const std::filesystem::path& directory) {
  if (const auto oldest_ms = ModifiedMs(directory / kRotatedLogs.back()))
    MarkLogsDropped(directory / kDroppedMark, *oldest_ms);
  std::error_code error;
  for (std::size_t i = kRotatedLogs.size() - 1; i > 0; --i)
    std::filesystem::rename(directory / kRotatedLogs[i - 1], directory / kRotatedLogs[i], error);
  return !error;
}

}  // namespace

RequestFiles::RequestFiles(std::filesystem::path data_dir, std::uint64_t file_bytes, bool is_access_log)
    : data_dir_(std::move(data_dir)), file_bytes_(file_bytes), is_access_log_(is_access_log) {}

void RequestFiles::Add(WallMs now_ms, const std::string& service, std::string_view text) {
  const std::string line = StampedRequestLine(now_ms, text);
  const std::lock_guard lock(mutex_);
  Batch& batch = batches_[service];
  batch.last_ms = now_ms;
  if (bytes_ >= kUnwrittenRequestBytesMax) {
    ++batch.left_out;
    return;
  }
  bytes_ += line.size();
  batch.lines += line;
  ++batch.requests;
}

void RequestFiles::AddLeftOut(WallMs now_ms, const std::string& service, std::uint64_t count) {
  const std::lock_guard lock(mutex_);
  Batch& batch = batches_[service];
  batch.last_ms = std::max(batch.last_ms, now_ms);
  batch.left_out += count;
}

void RequestFiles::Flush() {
  const std::lock_guard lock(mutex_);
  if (batches_.empty()) return;
  flush_wanted_ = true;
  if (writing_) return;
  try {
    writer_ = std::async(std::launch::async, [this] { WriteBatches(); });
    writing_ = true;
  } catch (const std::system_error&) {
    return;  // The box has no thread to spare, so the next call tries again.
  }
}

void RequestFiles::WriteBatches() {
  std::unique_lock lock(mutex_);
  while (std::exchange(flush_wanted_, false)) {
    std::map<std::string, Batch> batches = std::exchange(batches_, {});
    bytes_ = 0;
    lock.unlock();
    const DiskRoom room = RoomAt(data_dir_);
    for (auto& [service, batch] : batches) {
      if (batch.left_out > 0)
        batch.lines += StampedRequestLine(batch.last_ms, RequestsLeftOutText(batch.left_out));
      if (LacksBytes(room) || LacksInodes(room) || !Append(service, std::move(batch.lines)))
        AddLeftOut(batch.last_ms, service, batch.requests + batch.left_out);
    }
    lock.lock();
  }
  writing_ = false;
}

bool RequestFiles::Append(const std::string& service, std::string lines) const {
  const auto directory = RequestLogDirectory(data_dir_, service, is_access_log_);
  const auto path = directory / kRotatedLogs.front();
  ::mkdir(directory.parent_path().c_str(), 0700);
  ::mkdir(directory.c_str(), 0700);
  std::error_code missing;
  const std::uint64_t size = std::filesystem::file_size(path, missing);
  if (!missing && size + lines.size() > file_bytes_ && !RotateRequestFiles(directory)) return false;
  const Fd file(::open(path.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0600));
  if (!file) return false;
  // A loss of power may have cut the last line.
  const off_t end = ::lseek(file.get(), 0, SEEK_END);
  char last = '\n';
  if (end > 0 && ::pread(file.get(), &last, 1, end - 1) == 1 && last != '\n') lines.insert(0, 1, '\n');
  return WriteAll(file.get(), lines);
}

}  // namespace hs

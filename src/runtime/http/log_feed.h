// One box's part of an answer about logs (api/logs/log_part.h), between its arrival and the merge.
//
// It holds about 128 KiB, and makes its writer pause beyond that. One thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/logs/log_part.h"
#include "runtime/http/backend.h"

namespace hs {

class LogFeed : public std::enable_shared_from_this<LogFeed> {
 public:
  // `arrived` is called after each write and after the end.
  explicit LogFeed(std::function<void()> arrived);

  // Where the box writes its records. Dropping the sink ends the feed.
  std::shared_ptr<ByteSink> Sink();
  // The same for a box of version 0.2.0, which sends one replica's lines as JSON and cannot search. Without `follow`, the
  // last of them that match are collected, up to `bytes_max`.
  std::shared_ptr<ByteSink> SinkForOldBox(const ReadLogsCommand& command, std::size_t bytes_max);

  // The next record, which is valid until the next write. Null: none has arrived whole.
  const LogRecord* Peek();
  void Pop();
  // Lets a writer that paused go on, if there is room.
  void Resume();
  // Takes no more bytes, and tells the writer. What has arrived can still be read.
  void Close();

  bool ended() const { return ended_; }
  // Adds `waited` to the time since the last write, unless the writer was told to pause. Returns the sum.
  Duration Silence(Duration waited);

 private:
  class RecordSink;
  class OldBoxSink;
  bool Add(std::string_view bytes);
  bool Full() const;

  std::function<void()> arrived_;
  std::string bytes_;
  std::size_t next_ = 0;  // where the next record begins
  std::optional<LogRecord> head_;
  std::size_t behind_head_ = 0;
  bool ended_ = false;
  Duration silence_{};
  std::vector<std::function<void()>> resume_;
  std::vector<std::function<void()>> gone_;
};

}  // namespace hs

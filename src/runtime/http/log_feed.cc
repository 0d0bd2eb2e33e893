#include "runtime/http/log_feed.h"

#include <string.h>

#include <cstdint>
#include <deque>
#include <utility>

#include "api/logs/log_json.h"

namespace hs {

class LogFeed::RecordSink : public ByteSink {
 public:
  explicit RecordSink(std::shared_ptr<LogFeed> feed) : feed_(std::move(feed)) {}
  ~RecordSink() override { RecordSink::End(); }

  bool Write(std::string_view bytes) override { return feed_->Add(bytes); }
  bool Full() const override { return feed_->Full(); }
  void OnRoom(std::function<void()> resume) override {
    if (!Full()) return resume();
    feed_->resume_.push_back(std::move(resume));
  }
  void OnGone(std::function<void()> gone) override {
    if (feed_->ended_) return gone();
    feed_->gone_.push_back(std::move(gone));
  }
  void End() override {
    if (feed_->ended_) return;
    feed_->Close();
    feed_->arrived_();
  }

 private:
  std::shared_ptr<LogFeed> feed_;
};

class LogFeed::OldBoxSink final : public RecordSink {
 public:
  OldBoxSink(std::shared_ptr<LogFeed> feed, const ReadLogsCommand& command, std::size_t bytes_max)
      : RecordSink(std::move(feed)),
        grep_(command.grep),
        lines_max_(command.lines),
        bytes_max_(bytes_max),
        follow_(command.follow) {}

  bool Write(std::string_view bytes) override {
    constexpr std::size_t kJsonLineMax = 1 << 20;
    rest_ += bytes;
    std::string passed;
    std::size_t start = 0;
    for (std::size_t end = 0; (end = rest_.find('\n', start)) != std::string::npos; start = end + 1) {
      const auto line = LogLineFromJson(std::string_view(rest_).substr(start, end - start));
      if (!line || memmem(line->line.data(), line->line.size(), grep_.data(), grep_.size()) == nullptr)
        continue;
      std::string record = LogRecordText({LogRecord::kLine, line->at_ms, line->replica, line->line});
      if (follow_) {
        passed += record;
      } else {
        Keep(std::move(record));
      }
    }
    rest_.erase(0, start);
    return rest_.size() <= kJsonLineMax && RecordSink::Write(passed);
  }

  void End() override {
    std::string part = LogRecordText({LogRecord::kCount, static_cast<std::int64_t>(kept_.size())});
    for (; !kept_.empty(); kept_.pop_front()) part += kept_.front();
    AppendLogRecord(part, {LogRecord::kCaughtUp});
    RecordSink::Write(part);
    RecordSink::End();
  }

 private:
  void Keep(std::string record) {
    bytes_ += record.size();
    kept_.push_back(std::move(record));
    for (; kept_.size() > lines_max_ || bytes_ > bytes_max_; kept_.pop_front())
      bytes_ -= kept_.front().size();
  }

  std::string grep_;
  std::size_t lines_max_;
  std::size_t bytes_max_;
  bool follow_;
  std::string rest_;  // of a line that has not arrived whole
  std::deque<std::string> kept_;
  std::size_t bytes_ = 0;
};

LogFeed::LogFeed(std::function<void()> arrived) : arrived_(std::move(arrived)) {}

std::shared_ptr<ByteSink> LogFeed::Sink() { return std::make_shared<RecordSink>(shared_from_this()); }

std::shared_ptr<ByteSink> LogFeed::SinkForOldBox(const ReadLogsCommand& command, std::size_t bytes_max) {
  return std::make_shared<OldBoxSink>(shared_from_this(), command, bytes_max);
}

bool LogFeed::Add(std::string_view bytes) {
  if (ended_) return false;
  silence_ = {};
  head_.reset();
  bytes_.erase(0, std::exchange(next_, 0));
  bytes_ += bytes;
  arrived_();
  return !ended_;
}

bool LogFeed::Full() const {
  constexpr std::size_t kFeedFull = 128 << 10;  // more than any record
  return !ended_ && bytes_.size() - next_ >= kFeedFull;
}

const LogRecord* LogFeed::Peek() {
  while (!head_) {
    const std::size_t end = bytes_.find('\n', next_);
    if (end == std::string::npos) {
      if (Full()) Close();
      return nullptr;
    }
    behind_head_ = end + 1;
    head_ = ParseLogRecord(std::string_view(bytes_).substr(next_, end - next_));
    if (head_) break;
    const bool heartbeat = end == next_;
    next_ = heartbeat ? behind_head_ : bytes_.size();
    if (!heartbeat) Close();  // so the part counts as incomplete
  }
  return &*head_;
}

void LogFeed::Pop() {
  head_.reset();
  next_ = behind_head_;
}

void LogFeed::Resume() {
  if (Full()) return;
  for (const auto& resume : std::exchange(resume_, {})) resume();
}

void LogFeed::Close() {
  ended_ = true;
  Resume();
  for (const auto& gone : std::exchange(gone_, {})) gone();
}

Duration LogFeed::Silence(Duration waited) { return silence_ = Full() ? Duration() : silence_ + waited; }

}  // namespace hs

#include "runtime/logs/log_sender.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <string>
#include <utility>

#include "runtime/logs/log_scanner.h"

namespace hs {
namespace {

// Followed files are polled: a file system tells nobody in time across rotations.
constexpr Duration kSenderTick = 200ms;
constexpr int kTicksPerHeartbeat = 5;
constexpr int kTicksPerStepMax = 300;

class LogSender : public std::enable_shared_from_this<LogSender> {
 public:
  LogSender(boost::asio::io_context& loop, boost::asio::thread_pool& reading, LogScanner scanner,
            std::shared_ptr<ByteSink> sink)
      : loop_(loop), reading_(reading), timer_(loop), scanner_(std::move(scanner)), sink_(std::move(sink)) {}

  void Start() {
    sink_->OnGone([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Stop();
    });
    Tick();
  }

 private:
  void Stop() {
    stopped_ = true;
    timer_.cancel();
  }

  void Tick() {
    if (stopped_) return;
    if (!scanning_) Scan();
    timer_.expires_after(kSenderTick);
    timer_.async_wait([self = shared_from_this()](const boost::system::error_code& woken) {
      if (!woken) self->Heartbeat();
      self->Tick();
    });
  }

  void Heartbeat() {
    if (stopped_ || (scanning_ && ++step_ticks_ > kTicksPerStepMax)) return;
    if (++ticks_ % kTicksPerHeartbeat == 0 && !sink_->Full() && !sink_->Write("\n")) Stop();
  }

  void Scan() {
    if (sink_->Full()) {
      if (std::exchange(paused_, true)) return;
      // Only wakes the timer: the sink also calls this while the loop is destroyed.
      return sink_->OnRoom([weak = weak_from_this()] {
        const auto self = weak.lock();
        if (!self) return;
        self->paused_ = false;
        self->timer_.cancel();
      });
    }
    scanning_ = true;
    step_ticks_ = 0;
    boost::asio::post(
        reading_, [self = shared_from_this(), work = boost::asio::make_work_guard(loop_)]() mutable {
          const auto now = std::chrono::system_clock::now().time_since_epoch();
          std::string records;
          const LogScanner::Next next = self->scanner_.Step(
              std::chrono::duration_cast<std::chrono::milliseconds>(now).count(), records);
          // Moved: the sink belongs to the loop, and so does its end.
          boost::asio::post(work.get_executor(), [self = std::move(self), records = std::move(records),
                                                  next] { self->Send(records, next); });
        });
  }

  void Send(const std::string& records, LogScanner::Next next) {
    scanning_ = false;
    if (stopped_ || (!records.empty() && !sink_->Write(records))) return Stop();
    if (next == LogScanner::Next::kMore && !stopped_) Scan();
    if (next != LogScanner::Next::kEnd) return;
    Stop();
    sink_->End();
  }

  boost::asio::io_context& loop_;
  boost::asio::thread_pool& reading_;
  boost::asio::steady_timer timer_;
  LogScanner scanner_;  // belongs to `reading_` while `scanning_`
  std::shared_ptr<ByteSink> sink_;
  bool scanning_ = false;
  bool paused_ = false;
  bool stopped_ = false;
  unsigned ticks_ = 0;
  int step_ticks_ = 0;
};

}  // namespace

void SendLogPart(boost::asio::io_context& loop, boost::asio::thread_pool& reading,
                 const std::filesystem::path& data_dir, const ReadLogsCommand& command,
                 std::shared_ptr<ByteSink> sink) {
  std::make_shared<LogSender>(loop, reading, LogScanner(data_dir, command), std::move(sink))->Start();
}

}  // namespace hs

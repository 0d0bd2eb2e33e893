#include "runtime/logs/syslog/forwarder.h"

#include <condition_variable>
#include <future>
#include <map>
#include <mutex>
#include <system_error>

#include "base/text.h"
#include "core/observation/syslog_delivery.h"
#include "core/observation/syslog_hosts.h"
#include "runtime/logs/syslog/backlog.h"
#include "runtime/logs/syslog/connection.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

constexpr Duration kSyslogPollInterval = 1s;
constexpr Duration kSyslogStopMax = 2s;
constexpr Duration kSyslogTroubleInterval = 60min;

class SyslogThread final : public SyslogForwarder {
 public:
  SyslogThread(const SyslogReceiver& receiver, std::string data_dir, const std::string& box)
      : receiver_(receiver), data_dir_(std::move(data_dir)), box_(box), delivery_(box, receiver.url) {}

  ~SyslogThread() override {
    Locked([&] { stopping_ = true; });
    wake_.notify_all();
    if (thread_.valid()) thread_.wait_for(kSyslogStopMax);
    abort_.request_stop();
  }

  void SetServices(const std::vector<DesiredService>& services) override {
    const std::lock_guard lock(mutex_);
    for (const DesiredService& service : services) stacks_[service.spec.name] = service.stack;
  }

  void SetTable(const DoorTable& table) override {
    Locked([&] { hosts_.Follow(table, receiver_.port); });
  }

  std::vector<Decision> Poll() override {
    const std::lock_guard lock(mutex_);
    try {
      if (thread_.valid() && thread_.wait_for(0s) == std::future_status::ready) thread_.get();
      if (!thread_.valid()) thread_ = std::async(std::launch::async, [this] { Run(); });
    } catch (const std::exception& failure) {  // the box has no thread or no memory to spare
      delivery_.RecordFailure(MonotonicNow(), failure.what());
    }
    if (auto event = delivery_.Report(MonotonicNow())) events_.push_back(*std::move(event));
    return std::exchange(events_, {});
  }

  std::string Trouble() override {
    const std::lock_guard lock(mutex_);
    return delivery_.trouble();
  }

 private:
  using Action = SyslogDelivery::Action;

  template <typename Call>
  std::invoke_result_t<Call> Locked(Call call) {
    const std::lock_guard lock(mutex_);
    return call();
  }

  void Run() {
    connection_.reset();
    SyslogBacklog backlog(data_dir_, box_, [this](const std::string& service) {
      return Locked([&] { return stacks_[service]; });
    });
    for (bool last = false; !last;) {
      last = Locked([&] { return stopping_; });
      backlog.FindReplicas();
      const Result<bool> busy = Step(backlog);
      if (!busy) {
        connection_.reset();
        backlog.Rewind();
      }
      Settle(backlog, false);
      const Time now = MonotonicNow();
      std::unique_lock lock(mutex_);
      if (!busy) delivery_.RecordFailure(now, busy.error().message);
      if (std::string trouble = backlog.TakeTrouble(); !trouble.empty() && now >= trouble_due_) {
        events_.push_back({"syslog.file-error", box_, std::move(trouble)});
        trouble_due_ = now + kSyslogTroubleInterval;
      }
      if (!busy.value_or(false)) wake_.wait_for(lock, kSyslogPollInterval, [&] { return stopping_; });
    }
    if (connection_ && connection_->Finish()) backlog.Confirm();
    Settle(backlog, true);
  }

  void Settle(SyslogBacklog& backlog, bool stops) {
    using enum SyslogHosts::Action;
    const auto action = Locked([&] { return hosts_.Step(MonotonicNow(), stops); });
    if (action == kSettleOlder || action == kSettleAll) backlog.Settle(action == kSettleAll);
    if (action != kRepeat) return;
    connection_.reset();  // It may lead to the lost box.
    backlog.Unconfirm();
    backlog.Rewind();
  }

  // True: the next step is due at once.
  Result<bool> Step(SyslogBacklog& backlog) {
    if (connection_) {
      if (const Result<void> open = connection_->CheckOpen(); !open) return std::unexpected(open.error());
    }
    const Action action = Locked([&] { return delivery_.Next(MonotonicNow()); });
    if (action == Action::kWait) return false;
    std::string batch = action == Action::kSend ? backlog.Read() : "";
    if (action == Action::kSend && batch.empty()) {
      if (!connection_) backlog.Confirm();  // replicas may have ended without another line
      return false;
    }
    Locked([&] { delivery_.RecordAttempt(MonotonicNow()); });
    if (!connection_) {
      if (const Result<void> open = connection_.emplace().Open(receiver_, abort_.get_token()); !open)
        return std::unexpected(open.error());
    }
    if (action == Action::kConfirm) return Confirm(backlog);
    if (action == Action::kProbe) batch = backlog.Read();
    if (const Result<void> sent = connection_->Send(batch); !sent) return std::unexpected(sent.error());
    Locked([&] { delivery_.RecordSent(MonotonicNow()); });
    return true;
  }

  Result<bool> Confirm(SyslogBacklog& backlog) {
    if (const Result<void> read = connection_->Finish(); !read) return std::unexpected(read.error());
    connection_.reset();
    std::vector<std::string> losses = backlog.Confirm();
    const std::lock_guard lock(mutex_);
    delivery_.RecordConfirmed();
    if (losses.size() > 1)
      losses[0] += ". The same happened to the output of " + Plural(losses.size() - 1, "other replica");
    if (!losses.empty()) events_.push_back({"syslog.lost", box_, losses[0]});
    return true;
  }

  const SyslogReceiver receiver_;
  const std::string data_dir_;
  const std::string box_;
  std::stop_source abort_;
  std::optional<SyslogConnection> connection_;  // belongs to the thread; open while lines are unconfirmed
  std::condition_variable wake_;

  std::mutex mutex_;  // guards the members of this paragraph, and is never held during I/O
  SyslogDelivery delivery_;
  SyslogHosts hosts_;
  std::map<std::string, std::string> stacks_;  // by service; a replica may outlive its service
  std::vector<Decision> events_;
  Time trouble_due_{};
  bool stopping_ = false;

  std::future<void> thread_;  // its destructor waits for the thread
};

}  // namespace

std::unique_ptr<SyslogForwarder> MakeSyslogForwarder(const SyslogReceiver& receiver,
                                                     const std::string& data_dir, const std::string& box) {
  return std::make_unique<SyslogThread>(receiver, data_dir, box);
}

}  // namespace hs

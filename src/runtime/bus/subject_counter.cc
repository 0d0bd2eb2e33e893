#include "runtime/bus/subject_counter.h"

#include "base/time.h"

namespace hs {
namespace {

// The agent's loop waits for the thread's end, so each step is short.
constexpr Duration kCounterStep = 50ms;
constexpr Duration kCounterLogin = 300ms;
constexpr int kCounterPauseSteps = 10;

}  // namespace

SubjectCounter::SubjectCounter(std::string address, BusLogin login, std::string subject)
    : address_(std::move(address)),
      login_(std::move(login)),
      subject_(std::move(subject)),
      thread_([this](const std::stop_token& stop) { Run(stop); }) {}

std::optional<double> SubjectCounter::TakeRate() {
  const tunnel::Deadline now = tunnel::Clock::now();
  const std::uint64_t messages = messages_, subscription = subscription_;
  const auto more = static_cast<double>(messages - std::exchange(messages_before_, messages));
  const double seconds = std::chrono::duration<double>(now - std::exchange(before_, now)).count();
  const bool whole = std::exchange(subscription_before_, subscription) == subscription && subscription != 0;
  return whole && seconds > 0 ? std::optional(more / seconds) : std::nullopt;
}

void SubjectCounter::Run(const std::stop_token& stop) {
  for (std::uint64_t attempt = 1; !stop.stop_requested(); ++attempt) {
    const tunnel::Deadline deadline = tunnel::Clock::now() + kCounterLogin;
    auto client = NatsClient::Connect(address_, login_, deadline);
    if (client) client->Subscribe(subject_);
    if (client && client->Flush(deadline)) subscription_ = attempt;
    for (tunnel::Deadline step{}; subscription_ != 0 && !stop.stop_requested();) {
      const auto message = client->Next(step);
      if (!message) subscription_ = 0;
      if (message && *message) messages_.fetch_add(1, std::memory_order_relaxed);
      if (message && !*message) step = tunnel::Clock::now() + kCounterStep;
    }
    for (int i = 0; i < kCounterPauseSteps && !stop.stop_requested(); ++i)
      std::this_thread::sleep_for(kCounterStep);
  }
}

}  // namespace hs

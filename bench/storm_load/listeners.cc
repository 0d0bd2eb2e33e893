#include "listeners.h"

#include <string>
#include <utility>

namespace storm {
namespace {

constexpr double kRetryPause = 1;  // seconds
constexpr const char* kUpgrade =
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: c3Rvcm0gbGlzdGVuZXIgMQ==\r\n";

}  // namespace

Listeners::Listeners(Run& run) : run_(run) {
  const Options& options = run.options;
  for (std::size_t number = 0; number < options.listeners; ++number) {
    Listener& listener = listeners_.emplace_back(run, number);
    const double share = static_cast<double>(number) / static_cast<double>(options.listeners);
    After(share * options.phases.front().seconds, listener, [this, &listener] { Ask(listener); });
  }
  if (options.reconnect_at == 0) return;
  run.loop.At(options.reconnect_at, [this] {
    for (Listener& listener : listeners_) listener.connection.Close();
    for (Listener& listener : listeners_) Ask(listener);
  });
}

void Listeners::After(double seconds, Listener& listener, Loop::Action action) {
  run_.loop.At(run_.loop.Now() + seconds, [&listener, step = ++listener.step, action = std::move(action)] {
    if (listener.step == step) action();
  });
}

void Listeners::Ask(Listener& listener) {
  const Options& options = run_.options;
  ++run_.tally.At(run_.loop.Now()).arrived;
  After(options.patience, listener, [this, &listener] { EndAttempt(listener, &Second::gave_up); });
  const std::string headers = options.page_headers + (options.web_socket ? kUpgrade : "");
  listener.connection.Get(options.page, headers, [this, &listener, &options](const Answer& answer) {
    EndAttempt(listener, answer.Judge(options.web_socket ? 101 : 200, answer.body.contains(options.marker)));
  });
}

void Listeners::EndAttempt(Listener& listener, Outcome outcome) {
  ++(run_.tally.At(run_.loop.Now()).*outcome);
  if (outcome != &Second::served) {
    listener.connection.Close();
    After(kRetryPause, listener, [this, &listener] { Ask(listener); });
  } else if (run_.options.web_socket) {
    ++listener.step;
    listener.connection.AwaitEnd([this, &listener](const Answer&) { EndAttempt(listener, &Second::broken); });
  } else {
    Ask(listener);
  }
}

}  // namespace storm

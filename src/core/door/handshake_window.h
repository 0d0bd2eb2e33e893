// Decides how many TLS handshakes a door may have under way, so that it finishes them while their clients still wait.
//
// HAProxy accepts connections faster than it does their handshakes. Without a bound, a door that is short of CPU works
// only for clients that have left. With the window, HAProxy refuses a connection before its handshake, which costs 3 % of one.
// In a large storm those refusals would take all of its CPU, so the kernel refuses most connections before it.
//
// The evidence is the backlog: connections that wait for the door's CPU. Handshakes that wait for a distant or silent
// client are no part of it, and neither the machine's load nor the door's CPU share is read.
//
// Invariants:
//  1. There is no window until the backlog takes 1.5 s and still grows. A burst that arrives within 2 s causes none
//     while its backlog stays below 1,200 connections.
//  2. The window ends once less than a tenth of the connections of a second were refused, by HAProxy or by the kernel.
//  3. An address that floods never has a larger window than the others.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/time.h"

namespace hs {

// An address that opens more connections a second floods. A browser opens six.
inline constexpr int kFloodPerSecond = 20;

// The counts of one HAProxy worker, for its HTTPS port.
struct HandshakeSample {
  std::int64_t arrived = 0;   // connections taken from the kernel since the worker's start, also refused ones
  std::int64_t admitted = 0;  // those whose handshake has begun
  std::int64_t unfinished = 0;  // those whose handshake is under way or has failed
  std::int64_t runnable = 0;    // HAProxy's tasks that wait for the CPU, of any kind
  std::int64_t queued = 0;      // connections in the kernel's accept queue
};

// A connection is refused while HandshakeSample::unfinished is at its limit or above.
struct WindowLimits {
  static constexpr std::int64_t kClosed = -(std::int64_t{1} << 40);

  std::int64_t ordinary = 0;
  std::int64_t flooding = 0;
  // The kernel passes this many connections a second of either group, and refuses the others at no cost to the door.
  std::int64_t per_second = 0;
  // The connections whose handshake has not begun are reset. They came before the window, and would be served too late.
  bool resets_backlog = false;
  friend bool operator==(const WindowLimits&, const WindowLimits&) = default;
};

class HandshakeWindow {
 public:
  // Returns nothing while all connections are admitted.
  std::optional<WindowLimits> Step(Time now, const HandshakeSample& sample);
  // When the next sample is due. It is absent while there is neither a backlog nor a window.
  std::optional<Duration> Pause() const;

 private:
  struct Point : HandshakeSample {
    Time at{};
    std::int64_t backlog = 0;
    std::int64_t per_second = 0;  // as in the limits of that time
  };
  struct Rates {
    double arrived = 0, admitted = 0, served = 0;  // connections a second
  };

  // The newest point that is at least `age` old, or else the oldest.
  const Point& Before(Duration age) const;
  Rates RecentRates() const;
  void BeginHistory(Time now, const HandshakeSample& sample, std::int64_t unfinished_before);
  void RecordSample(Time now, const HandshakeSample& sample);
  bool IsOverloaded() const;
  bool HasRecovered() const;
  std::int64_t PerSecond() const;
  WindowLimits Limits() const;

  std::deque<Point> points_;            // of the last second, oldest first
  std::optional<Point> backlog_begin_;  // the last point without a backlog, while there is one
  bool sheds_ = false;
  bool resets_backlog_ = false;  // with the last limits
  Time sheds_since_{};
  double served_most_ = 0;  // connections a second; it fades
};

}  // namespace hs

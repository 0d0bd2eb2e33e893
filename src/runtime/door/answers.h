// How quickly each replica of this box answers, and which of its answers are still on their way.
//
// HAProxy counts answers in one stick table, by replica, kind of request, form of the body and time until the headers came.
// The lines that fill the table and the reader of `show table` are both here.
//
// While a service is plain (admission.h), a small answer that takes less than 10 ms is left out, since the table costs a tenth
// of such a request. The number of these is the difference between the replica's count of all answers and the table's. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs {

class RequestKinds;
struct KindsTick;

inline constexpr std::string_view kAnswersTable = "answers";

std::string RenderAnswersTable();
// A line of each frontend of HTTP: txn.begin is when the request came, in microseconds.
inline constexpr std::string_view kBeginRule = "  http-request set-var(txn.begin) date(0,us)\n";
// Lines of a backend of replicas, behind RenderAdmission. Answers that the first ones leave out skip its later response rules.
std::string RenderUncountedAnswers();
std::string RenderAnswerCounting();

struct AnswerRow {
  // It is negated for status 502 to 504. It is raised by 100 for status 401, by 200 for a repeated 404, and by 300 for any other 5xx.
  int time_class = 0;
  bool open_ended = false;  // The body has no known length, so the replica may still be computing it.
  std::string kind = {};    // empty: not measured
  friend auto operator<=>(const AnswerRow&, const AnswerRow&) = default;
};
struct AnswerCount {
  std::uint64_t all = 0;      // since HAProxy made the row
  std::uint64_t open = 0;     // now
  std::uint32_t took_ms = 0;  // the sum over `all`, modulo 2^32
};
using ReplicaAnswers = std::map<AnswerRow, AnswerCount>;

// These read the answer to `show table`. A row that cannot be read is an error. Keys are BACKEND/SERVER.
Result<std::map<std::string, ReplicaAnswers>> ParseAnswers(std::string_view text);
struct OpenKind {
  double open = 0;
  std::uint32_t report = 0;  // the PortReport of its last request (overflow.h)
};
// For kOpenTable, by backend and kind.
Result<std::map<std::string, std::map<std::string, OpenKind>>> ParseOpenKinds(std::string_view text);

struct TimedAnswers {
  double seconds_max = 0;  // the class's upper bound on the time to the response headers
  double count = 0;
  std::uint32_t kind = 0;  // as KindTimes::kind. 0: not measured, or failures
};

// The measurements of one replica since the last look.
struct ReplicaLook {
  double inside = 0;      // all requests in flight now
  double streams = 0;     // of these, web sockets, event streams, and transfers of a body of known length
  double open_ended = 0;  // of these, transfers of a body of unknown length
  std::vector<TimedAnswers> answers{};  // fastest first
  double given_up = 0;                  // requests that their clients aborted
  bool waiting = false;                 // Requests are queued for a place now.
  double unavailable = 0;               // how many of `answers` had status 502, 503 or 504
  double unauthorized = 0;              // how many of `answers` had status 401
  double lasted = 0;                    // late answers of kinds that last, which are not among `answers`
  double repeated = 0;  // how many of `answers` were a 404 that another replica had given before
};

// What happened between two looks that were `seconds` apart, as far as the table tells. Adds it to `kinds` too, except for
// KindTick::open.
ReplicaLook AnswersSince(const ReplicaAnswers& before, const ReplicaAnswers& now, double seconds,
                         const RequestKinds& known, KindsTick& kinds);

// Adds the answers of one replica that the table leaves out.
class UncountedAnswers {
 public:
  // `answered`: all since the last look, by `show stat`, which was asked before the table. Returns how many
  // were added.
  double AddTo(ReplicaLook& tick, double answered);

 private:
  double early_ = 0;  // answers that the table had at the last look, and `show stat` not yet
};

}  // namespace hs

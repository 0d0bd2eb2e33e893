// Learns what each kind of request to a service normally takes, and finds the open requests that are no work.
//
// A kind is a method and the shape of a path. The door names it by a hash, so this class sees no text of a client.
// docs/internals/CONTROL.md, "Kinds of requests", has the rules.
//
// Invariants:
//  1. While requests wait, a normal time rises only back to a value that it has lately had, or for a kind that calm has not timed.
//     An overload never becomes the norm, and neither does a failure.
//  2. Only the replicas' answers and the elapsed time decide. A kind that lasts and is answered promptly all the same
//     keeps only its usual number of places, and those that a probe has earned. It gets no further ones while the
//     replicas compute for unknown work. So no header or path escapes the limit.
//  3. What calm has shown to be mostly work gets no places for a backlog of its own. Idle replicas have no backlog.
//  4. In a lock, all known kinds together get places at the pace of one.
//  5. At most kRequestKindsMax kinds are remembered, beside those with open requests.
//
// Pure. It sees only counts, never single requests.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "core/control/kind_probe.h"
#include "core/control/limit.h"
#include "core/control/open_levels.h"
#include "core/control/queue_room.h"
#include "core/control/whole_work.h"

namespace hs {

inline constexpr std::size_t kRequestKindsMax = 128;
// A kind gets at most this many places beyond its usual number.
inline constexpr double kPresumedMax = 1024;
// The name of a kind with large request bodies ends with this letter. Their time depends on the client.
inline constexpr char kUploadMark = 'u';
// The name of a kind of files such as style sheets and images ends with this letter.
inline constexpr char kAssetMark = 'f';

// While the doors of a box count so many kinds for all services, further pages share one name, and further assets another.
inline constexpr std::size_t kOpenKindsMax = 300;
inline constexpr Duration kOpenKindsKept = 10s;  // in that count, after their last request
inline constexpr std::string_view kFurtherKinds = "0", kFurtherAssets = "0f";
static_assert(kFurtherAssets.ends_with(kAssetMark));

inline constexpr double kComputingCores = 0.05;
// From this use of the processor on, requests may be waiting for each other's.
inline constexpr double kSharedCores = 0.25;

// The measurements of one kind on one box since the last look.
struct KindTick {
  double open = 0;     // requests that are queued or in a replica now, without `streams`
  double streams = 0;  // requests whose answer is a web socket, an event stream or a transfer of known length
  double prompt = 0;   // prompt answers. One of unknown length counts when it ends.
  double seconds = 0;  // the time that prompt answers have taken, or are taking
  AnswerTimes open_ended{};  // the part of those two whose length is unknown; without a normal time
  double unfinished = 0;     // such answers that have begun and not ended
  double late = 0;
  double late_seconds = 0;
  AnswerTimes
      failed{};      // answers with status 5xx, which are among neither of the others; without a normal time
  double timed = 0;  // the seconds that a published port has seen such a request take in calm; 0: unknown
};

struct KindsTick {
  std::map<std::string, KindTick> kinds{};
  double untimed = 0;  // answers of a few milliseconds, whose kind was not measured
  double inside = 0;   // requests in the replicas now, without streams
  double queued = 0;
  double timed = 0;  // as KindTick::timed, for the port's usual request
  // The connections a second that a published port had before it overflowed, over those that it hands over now. 0: no news
  double calm_share = 0;
  double cores = 0;              // that the replicas have used in the last second
  double cores_most = 0;         // that their limits and their box allow them; 0: unknown
  bool callee_computes = false;  // as CallersOfComputingServices says
  DoorClients door{};
  double boxes = kBoxesCounted;  // as in LimitTick

  bool Computes() const { return cores >= kComputingCores; }
  // Returns whether a published port has let requests in before these.
  bool IsBypassed() const;
  // Returns whether the processor is full as well.
  bool IsFilledByPort() const;
};

// How the door treats the requests of one kind.
struct KindOrder {
  bool ahead = false;          // They leave the queue before others.
  bool is_work = false;        // They do not, although their paths are those of files.
  std::uint32_t open_max = 0;  // Further ones are refused. 0: any number
  friend bool operator==(const KindOrder&, const KindOrder&) = default;
};

struct KindsShare {
  AnswerTimes answers{};  // of the requests that are work
  double places = 0;      // open requests that do not count against the limit, queued ones included
  double lasting = 0;     // those of `places` whose kind is proven to last
  double overdue = 0;     // as ReplicaSample::overdue
  double quick = 0;       // open requests that take far less than the usual time, or are about to be streams
  double mistaken = 0;    // answers of kinds that should be quick, and are work
  bool is_new_work = false;  // A kind that calm has not timed fills the replicas, and they compute.
  AnswerTimes slow{};        // the open requests that normally take over 1.5 s, and the sum of those times
  std::map<std::string, KindOrder> orders{};  // only those that differ from the default
  // The service has so many requests, all of them quick, that telling their kinds is not worth the door's time.
  bool plain = false;
};

class RequestKinds {
 public:
  // `has_refused`: as in LimitTick, or the limit has let a storm in on a guess.
  KindsShare Step(Time now, const KindsTick& tick, bool has_refused = false);

  // Returns the normal time of the service's work in seconds: the mean over its kinds, weighted by the time spent on each.
  // 0: unknown.
  double usual() const;
  bool Lasts(const std::string& kind) const;
  // Returns whether requests may be waiting for each other's processor, in the replicas or in a service that they call.
  bool SharesProcessor() const { return cores_ >= kSharedCores; }

  // Takes over from `stored`, the text of the service's KindsNote, what is unknown here. Returns a new text for the note if
  // that would tell other boxes something that matters. The pauses between such texts grow from 5 s to 30 minutes.
  std::optional<std::string> Exchange(Time now, std::string_view stored);

 private:
  // Times are seconds.
  static constexpr double kNever = 1e18;
  static constexpr double kLearnedMax = 32;
  static constexpr double kGuessed = 2;  // Up to this `learned`, a normal time may stem from an overload.
  static constexpr double kQuickSeconds = 0.01;
  static constexpr double kQuickShare = 0.25;  // of the usual time, below which a kind goes ahead
  static constexpr double kScatteredShare = 1.0 / 3;
  static constexpr double kStuckAfter = 0.3, kPresumedAfter = 1.5, kStaysAfter = 5;
  static constexpr double kComputedMost = 15;  // Pages that share a processor are answered within this time.

  enum class Role : std::uint8_t {
    kWork,
    kHolds,  // Its open requests get places of their own, on a presumption that the next answers can refute.
    kLasts,  // The same, and proven by late answers.
  };
  struct Kind {
    Role role = Role::kWork;
    double normal = 0;   // seconds
    double learned = 0;  // The number of answers behind `normal`, up to a bound. 0: `normal` is unknown.
    double weight = 1;   // the mean weight of those answers
    double unhindered =
        0;  // the time of its first answers if nothing held them up, until the app shows room for a crowd
    double former = 0;                        // the highest `normal` of the last minutes
    double prompt_count = 0, late_count = 0;  // about its last 64 answers
    double usual_open = 0;
    double inside = 0;  // an estimate of its requests in the replicas
    double streams = 0;
    double places = 0;
    double passed = 0;    // its requests that hang or are slow while other pages are answered in time
    double refuting = 0;  // prompt answers since a request last stayed
    bool is_upload = false;
    bool is_lone = false;       // It has fewer than kQuietInside requests.
    bool is_scattered = false;  // It is lone, or a small part of the open work.
    bool is_doubted = false;    // It was presumed to last while lone, and no page has passed it since.
    bool is_settled = false;    // For some seconds, few of its requests were missing in those counts.
    bool is_work_in_calm = false;
    bool overtaken = false;
    bool stalled = false;
    bool kept_pages_out = false;    // in the present overload
    bool is_timed = false;          // by a published port
    double unfinished_seconds = 0;  // spent on answers that have not ended
    AnswerTimes latest{};           // the prompt answers of about the last 5 s
    AnswerTimes filled{};  // the time in which it filled replicas that computed, and its answers of that time
    OpenLevels levels{};
    KindProbe probe{};
    double flowing = 0;  // the open requests that recent answers explain (Little's law), with a margin
    // Times are seconds on the caller's clock.
    double seen_at = 0;
    double stayed_at = 0;
    double first_at = 0;  // of the first prompt answer
    double prompt_at = -1e9;
    double late_at = -1e9;
    double streamed_at = -1e9;  // when most of its answers last became streams
    double failed_at = -1e9;
    double few_stay_since = kNever;
    double late_counted_at = -1e9;  // when `late_count` last grew

    // Returns how many requests have been open for so long, at least.
    double Stayed(double now, double seconds) const;
    bool Stays(double now) const { return Stayed(now, kStaysAfter) >= 0.5; }
    // Returns many normal times.
    double StuckAfter() const;
    // Returns how many have been open for that long.
    double Stuck(double now) const;
    // Returns whether nearly all its requests are known to be work. A backlog of those looks like long polls.
    bool IsMostlyWork() const;
  };

  void AddKinds(double now, const KindsTick& tick);
  void EstimateInside(double now, const KindsTick& tick);
  void CompareKinds(double now, const KindsTick& tick);
  AnswerTimes TakeAnswers(double now, double seconds, const KindTick& tick, Kind& kind) const;
  bool IsContended() const;
  AnswerTimes WorkAmong(AnswerTimes prompt, const KindTick& tick, const Kind& kind) const;
  void AddOpenRequests(double now, const std::string& name, const KindTick& tick, Kind& kind,
                       KindsShare& share) const;
  void Forget();

  // request_kinds_times.cc
  bool MayHoldUpOthers(const KindsTick& tick) const;
  // Returns the mean over the pages. usual() is longer where their times differ.
  double TimeOfNewPage() const;
  double GuessNormal(const Kind& kind, bool is_asset) const;
  void LearnNormal(double now, const AnswerTimes& answers, bool quiet, bool waiting, bool is_asset,
                   Kind& kind);
  bool IsNewWork(const KindsTick& tick, const Kind& kind) const;
  void RaiseGuess(double seconds, const KindsTick& tick, const KindTick& measured, Kind& kind);
  void RestoreNormal(double seconds, const AnswerTimes& answers, Kind& kind);
  void TakeTimeOfPort(double now, const KindsTick& tick, const KindTick& measured, Kind& kind);
  void RaiseUsual(double seconds);
  bool IsQuick(const Kind& kind) const;
  bool AreQuickKindsAtWork() const;
  void FindFilesThatKeepPagesOut(double now);

  // request_kinds_roles.cc
  void CountLateAnswers(double now, double prompt, double late, Kind& kind) const;
  void WatchStrain(double now, const KindsTick& tick);
  bool MayWaitForCallee(const KindsTick& tick);
  void WatchProcessor(double seconds, const KindsTick& tick);
  // Returns whether known pages show that the requests inside wait for each other.
  bool IsStrained() const;
  // Returns for how many seconds the requests of a new kind must stay unanswered to count as long polls.
  double PresumedAfter() const;
  bool MayBeBacklog(double now, const Kind& kind) const;
  double CrowdWithoutWork(double now, const AnswerTimes& prompt, const Kind& kind) const;
  void PromoteRole(double now, const AnswerTimes& prompt, double presumed_after, Kind& kind) const;
  void RefuteRole(double now, const AnswerTimes& prompt, Kind& kind) const;
  void Probe(double now, double seconds, const KindsTick& tick, const KindTick& measured,
             const AnswerTimes& prompt, Kind& kind) const;
  AnswerTimes OtherWork(const KindsTick& tick, const Kind& kind) const;
  void FindPassedRequests(double now, const AnswerTimes& prompt, Kind& kind) const;
  double PlacesOfCrowd(double now, const KindTick& tick, double prompt, bool is_answered,
                       const Kind& kind) const;
  void GrantPlaces(double now, double seconds, const KindTick& tick, double prompt, Kind& kind) const;

  // request_kinds_note.cc
  std::string Text() const;
  void Adopt(std::string_view text);
  bool IsWorthStoring(std::string_view stored) const;

  std::map<std::string, Kind> kinds_;
  // Decaying sums over answers, of the normal time and of its square, and the number of those that were not quick.
  double normal_sum_ = 0, normal_squares_ = 0, pages_ = 0;
  WholeWork whole_;
  double stuck_ = 0;    // Kind::Stuck of all work
  double pace_ = 0;     // answers a second
  double busy_ = 0;     // the normal times of a second's answers
  double stretch_ = 1;  // of the last look with answers
  double inside_before_ = 0;
  double cores_ = 0;  // those of the replicas, and one more while requests may be waiting for a callee's
  double callee_computes_since_ = kNever;  // while no request waits
  double callee_had_work_at_ = -1e9;       // of its own
  double background_cores_ = 0;  // about the least use in the last seconds in which no request waited
  double extra_cores_ = 0;       // the present use beyond that
  double sharing_ = 0;  // the most requests inside while the replicas computed, since they were last idle
  OpenLevels unnamed_;  // the requests inside that came while the service was plain
  bool was_plain_ = false;
  bool has_refused_ = false;
  bool was_saturated_ = false;  // Since requests wait, some were refused while a worker was busy.
  bool quick_at_work_ = false;
  bool is_filled_by_port_ = false;
  bool computes_ = false;  // clearly more than in calm
  // The replicas compute, and little of that is known work. So requests with places of their own may be work.
  bool has_hidden_work_ = false;
  bool has_suspect_ = false;  // KindProbe::is_suspect of any kind
  double looked_at_ = 0;
  double queued_at_ = -1e9, unqueued_at_ = 0;
  double first_work_at_ = kNever;  // since when the usual time is that of work
  double held_up_at_ = -1e9;       // when requests may last have waited behind other work
  double strained_at_ = -1e9;
  double worked_at_ = -1e9;  // when work was last answered

  std::string adopted_;
  double exchanged_at_ = 0;
  double store_not_before_ = 0;
  double store_pause_ = 0;
};

}  // namespace hs

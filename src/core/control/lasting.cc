#include "core/control/lasting.h"

#include <algorithm>
#include <limits>

namespace hs {
namespace {

// Times are seconds.
constexpr double kLastingAgeMin = 0.18;  // two looks
constexpr double kOvertaken = 3;         // times the usual answer's time, from which a request lasts
constexpr double kQueueTimeMax = 5;      // slower answers are no sign of a queue
constexpr double kBodyProven = 10;       // age from which a body without a known end lasts in any case
constexpr double kFewLasting = 8;        // fewer may simply be slow pages
constexpr double kQuickestRise = 1.1;    // with each look that has only slower answers
constexpr double kStrayShare = 0.125;    // of the young requests: fewer answers in one look are exceptions
constexpr double kRecent = 0.5;
constexpr double kAdmitGrowth = 8;  // places for each request that turned out to last, while others wait
constexpr double kNearlyOldest = 0.8;
constexpr double kStrainFor = 1, kSteadyStrainFor = 10;
constexpr double kStandingFor = 2.5;  // longer than any request waits
constexpr double kDistrustFor = 5;
constexpr double kNoRequest = 0.01;
constexpr double kEndless = std::numeric_limits<double>::infinity();

}  // namespace

double RequestAges::Count(Kind kind) const {
  double count = 0;
  for (const Cohort& cohort : cohorts_) count += cohort.kind == kind ? cohort.count : 0;
  return count;
}

void RequestAges::Remove(double count, double since) {
  const auto take = [&](Cohort& cohort) {
    const double taken = std::min(count, cohort.count);
    cohort.count -= taken;
    count -= taken;
  };
  for (Cohort& cohort : cohorts_) {
    if (cohort.at > since) take(cohort);
  }
  std::for_each(cohorts_.rbegin(), cohorts_.rend(), take);
}

void RequestAges::LearnTime(double now, double seconds) {
  usual_ = seconds;
  usual_at_ = now;
  quickest_ = quickest_ == 0 ? seconds : std::min(seconds, quickest_ * kQuickestRise);
}

// The age from which a request lasts. One slow page sets it only for as long as more such answers could follow.
double RequestAges::Bound(double now) const {
  const double time = now - usual_at_ > kOvertaken * usual_ ? quickest_ : usual_;
  return std::max(kLastingAgeMin, kOvertaken * time);
}

void RequestAges::Age(double now, double proven_age, bool trusted) {
  const double bound = Bound(now);
  double presumed = Presumed();
  turned_ = 0;
  std::deque<Cohort> kept;
  for (Cohort cohort : cohorts_) {
    if (cohort.count < kNoRequest) continue;
    const double age = now - cohort.at;
    const bool was_work = cohort.kind == Kind::kWork;
    if (age >= proven_age) {
      cohort.kind = Kind::kProven;
    } else if (was_work && trusted && age >= bound && presumed + cohort.count <= kPresumedMax) {
      cohort.kind = Kind::kPresumed;
      presumed += cohort.count;
    }
    if (was_work && cohort.kind != Kind::kWork) turned_ += cohort.count;
    // Ages that differ by less than a tenth are one, which bounds the number of cohorts.
    if (!kept.empty() && kept.back().kind == cohort.kind && cohort.at - kept.back().at < age / 10) {
      kept.back().count += cohort.count;
    } else {
      kept.push_back(cohort);
    }
  }
  cohorts_ = std::move(kept);
  if (turned_ >= 1) turned_at_ = now;
}

RequestAges::Ends RequestAges::StepTimed(double now, double seconds, double inside, const LastingTick& tick,
                                         bool trusted) {
  const double lasting = Lasting(), bound = Bound(now);
  const bool few = lasting < kFewLasting;
  Ends ends{.given_up = few ? 0 : tick.given_up};
  const auto oldest = std::ranges::find_if(cohorts_, [&](const Cohort& cohort) {
    return cohort.kind != Kind::kProven || now - cohort.at < kQueueTimeMax;
  });
  const double oldest_age = oldest == cohorts_.end() ? 0 : now - oldest->at;
  double answered = 0;
  for (const auto& [time, count] : tick.answers) {
    const bool timely = time / kAnswerClassRatio < bound || !trusted || (few && time <= kQueueTimeMax);
    const bool in_order = time <= kQueueTimeMax && time >= kNearlyOldest * oldest_age;
    (timely ? ends.timely : in_order ? ends.in_order : ends.others) += count;
    answered += count;
  }
  cohorts_.push_back({now, std::max(0.0, inside - Total() + answered + tick.given_up)});
  // In doubt an answer belongs to the oldest request that it can belong to, so ages are never overstated.
  for (const auto& [time, count] : tick.answers) {
    const double earlier = time >= seconds ? count : count * time / seconds;
    Remove(count - earlier, now);
    Remove(earlier, now - seconds - time);
  }
  Remove(std::max(0.0, Total() - inside), -kEndless);

  double proven_age = kEndless, faster = 0;
  for (const auto& [time, count] : tick.answers) {
    if (ends.timely == 0 || (faster += count) <= ends.timely / 2) continue;
    // Long polls that happen to be answered early do not make the others work.
    const double work = Count(Kind::kWork);
    const bool stray = (!tick.waiting && lasting > work) ||
                       (now - turned_at_ < kStrainFor && ends.timely < kStrayShare * work);
    if (time <= usual_ || !stray) LearnTime(now, time);
    proven_age = std::max(kLastingAgeMin, kOvertaken * time);
    break;
  }
  Age(now, proven_age, trusted);
  return ends;
}

void RequestAges::StepUntimed(double now, double inside, double begun, bool trusted) {
  cohorts_.push_back({now, std::max(begun, inside - Total())});
  double ended = std::max(0.0, Total() - inside);
  for (Cohort& cohort : cohorts_) {
    if (cohort.kind != Kind::kWork || ended < kNoRequest) continue;
    const double taken = std::min(ended, cohort.count);
    cohort.count -= taken;
    ended -= taken;
    // It came up to one look before it was seen.
    LearnTime(now, now - cohort.at + kLastingAgeMin / 2);
  }
  Remove(ended, -kEndless);
  Age(now, trusted ? std::max(kBodyProven, Bound(now)) : kEndless, trusted);
}

void RequestAges::Revoke(double now, double age) {
  for (Cohort& cohort : cohorts_) {
    if (cohort.kind == Kind::kPresumed || now - cohort.at < age) cohort.kind = Kind::kWork;
  }
}

// What was taken to last is a queue inside the replica if the oldest are answered or given up within seconds, look
// after look. A queue that neither grows nor loses clients does less harm, and long polls look like it at first.
bool LastingCount::IsQueue(double now, double unanswered, const RequestAges::Ends& ends) {
  if (now - strain_.last > kRecent || unanswered < 0.9 * strain_.unanswered) strain_ = {};
  if (ends.in_order + ends.given_up > 0) {
    if (strain_.since == 0) strain_ = {.since = now, .unanswered = unanswered};
    strain_.last = now;
  }
  if (strain_.since == 0) return false;
  RequestAges::Ends& sum = strain_.ends;
  sum.timely += ends.timely;
  sum.in_order += ends.in_order;
  sum.others += ends.others;
  sum.given_up += ends.given_up;
  const double seconds = strain_.last - strain_.since;
  if (seconds < kStrainFor) return false;
  const bool grows = unanswered > 1.05 * looks_.front().unanswered + 2;
  const bool is_queue =
      sum.in_order + sum.given_up > sum.timely + 2 * sum.others &&
      (grows || (sum.timely == 0 && (sum.given_up > sum.in_order || seconds >= kSteadyStrainFor)));
  if (is_queue || seconds >= kSteadyStrainFor) strain_ = {};
  return is_queue;
}

LastingShare LastingCount::Step(Time time, const LastingTick& tick) {
  const double now = ToSeconds(time - Time{});
  const double seconds = looks_.empty() ? 0 : now - looks_.back().at;
  const double streams = std::min(tick.streams, tick.inside);
  const double open_ended = std::min(tick.open_ended, tick.inside - streams);
  const double unanswered = tick.inside - streams - open_ended;

  const bool was_trusted = now >= distrusted_until_;
  const RequestAges::Ends ends = unanswered_.StepTimed(now, seconds, unanswered, tick, was_trusted);
  bodies_.StepUntimed(now, open_ended, tick.open_ended_begun, was_trusted);
  looks_.push_back({now, unanswered_.turned() + bodies_.turned(), streams, unanswered});
  while (looks_.size() > 2 && now - looks_[1].at >= kRecent) looks_.pop_front();

  standing_ =
      std::clamp(standing_ + (tick.waiting ? std::min(seconds, kRecent) : -seconds), 0.0, 2 * kStandingFor);
  const bool is_queue = IsQueue(now, unanswered, ends);
  if (is_queue || standing_ >= kStandingFor) {
    distrusted_until_ = now + kDistrustFor;
    unanswered_.Revoke(now, is_queue ? kQueueTimeMax : 0);
    bodies_.Revoke(now, 0);
  }

  const double lasting = streams + unanswered_.Lasting() + bodies_.Lasting();
  LastingShare share{
      .work = std::max(0.0, tick.inside - lasting), .completed = ends.timely, .places = lasting};
  if (now < distrusted_until_) return share;

  // As many of the young requests will last as did a moment ago. While that is most of what goes in and others
  // wait, the number of places grows faster than they can be proven.
  double turned = 0;
  for (std::size_t i = 1; i < looks_.size(); ++i) turned += looks_[i].turned;
  const double new_streams = std::max(0.0, streams - looks_.front().streams);
  const double streams_of_look =
      looks_.size() < 2 ? 0 : std::max(0.0, streams - looks_[looks_.size() - 2].streams);
  if (tick.waiting && turned + new_streams > std::max(kFewLasting / 2, ends.timely - streams_of_look))
    admitting_until_ = now + kRecent;
  share.admitting = now < admitting_until_;
  const double credit = std::max(0.0, kPresumedMax - unanswered_.Presumed() - bodies_.Presumed());
  const double expected = std::min(credit, share.admitting ? kAdmitGrowth * (turned + new_streams) : turned);
  share.work = std::max(0.0, share.work - expected);
  share.places += expected;
  return share;
}

}  // namespace hs

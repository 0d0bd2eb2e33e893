#include "core/health/hang_detector.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

// Twice as long as a database may be locked. A restart can lose work, so it needs a longer silence than a report.
constexpr Duration kHangSilence = 30s, kHangSilenceForRestart = 40s;
// Long polls also pile up, but only until all clients have connected or the first polls end.
constexpr Duration kPollsLevelOff = 100s;
constexpr Duration kHangSilenceDoubtful = 70s;  // A slow start or long polls may explain a shorter one.
constexpr double kHangRequests = 5, kHangRequestsDoubtful = 8;
constexpr Duration kSilenceOnset = 5s;
constexpr Duration kUsualSilenceKept = 1h;
constexpr Duration kWaitingStale = 15s;
constexpr double kLongPollSeconds = 15;
constexpr Duration kGoodStart = 1min;
constexpr std::uint64_t kGoodStartResponses = 10;
constexpr double kWaitDecaySeconds = 60;

}  // namespace

double HangDetector::CountWaiting(Time now) {
  std::erase_if(waiting_, [now](const auto& entry) { return now - entry.second.at > kWaitingStale; });
  double sum = 0;
  for (const auto& [id, waiting] : waiting_) sum += waiting.requests;
  return sum;
}

double HangDetector::CountOverdue() const {
  double sum = 0;
  for (const auto& [id, waiting] : waiting_) sum += waiting.overdue;
  return sum;
}

bool HangDetector::HoldsOnlyPolls(Time now) const {
  return lasting_at_ && now - *lasting_at_ <= kWaitingStale && CountOverdue() == 0;
}

void HangDetector::RecordDepartures(double clients) {
  if (silence_) silence_->left += clients;
}

bool HangDetector::HasPatientClients() const { return waited_s_ >= kLongPollSeconds * lost_; }

void HangDetector::Record(Time now, const ReplicaSample& sample) {
  const AnswerCounts& counts = sample.counts;
  const bool responds = HasResponses(counts);
  const Waiting before = waiting_[sample.replica];
  const std::uint32_t work = sample.waiting - std::min(sample.waiting, sample.lasting);
  waiting_[sample.replica] = {now, work, sample.lasting, sample.overdue};
  if (sample.lasting > 0) lasting_at_ = now;
  if (sample.waiting == 0) waiting_.erase(sample.replica);
  // A proxy's timeout is an error, but so is a connection that is refused at once.
  const double lost = (HoldsOnlyPolls(now) ? 0 : counts.abandoned) +
                      (responds ? 0 : std::min(counts.errors, before.requests));
  const double decay = std::exp(-ToSeconds(now - decayed_at_) / kWaitDecaySeconds);
  decayed_at_ = now;
  waited_s_ = waited_s_ * decay + before.requests * ToSeconds(std::min(now - before.at, kWaitingStale));
  lost_ = lost_ * decay + lost;
  if (!has_abandoned_) {
    has_abandoned_ = counts.abandoned > 0;
    if (responds) early_responses_ += counts.requests - counts.abandoned;
    began_well_ = early_responses_ >= kGoodStartResponses && now - kGoodStart >= first_response_at_;
  }
  if (responds) {
    first_response_at_ = std::min(first_response_at_, now);
    if (silence_ && !silence_->hangs) {
      const Time end = before.requests > 0 ? now : silence_->lost_at;
      if (end - silence_->since >= usual_ || now - usual_at_ > kUsualSilenceKept) {
        usual_ = end - silence_->since;
        usual_at_ = now;
      }
    }
    silence_.reset();
    return;
  }
  // A reload of the door leaves the waiting requests with its old process, whose counters are not read.
  const double vanished = static_cast<double>(before.requests) -
                          std::max(work, sample.waiting - std::min(sample.waiting, before.lasting)) -
                          sample.uploading - counts.requests;
  if (silence_ && vanished >= 2) {
    silence_->lost += std::max(0.0, vanished - silence_->waiting_first);
    silence_->waiting_first = std::max(0.0, silence_->waiting_first - vanished);
    silence_->lost_at = now;
  }
  if (work == 0 && lost == 0) return;
  if (!silence_) silence_ = Silence{now, now};
  silence_->lost += lost;
  silence_->crowded = silence_->crowded || sample.crowded;
  if (lost > 0) silence_->lost_at = now;
  if (sample.liveness != Liveness::kUnknown) silence_->alive = sample.liveness == Liveness::kAlive;
  const double waiting = CountWaiting(now);
  if (waiting > silence_->waiting_most || lost > 0 || sample.crowded) silence_->grew_at = now;
  silence_->waiting_most = vanished >= 2 ? waiting : std::max(silence_->waiting_most, waiting);
  if (now - silence_->since <= kSilenceOnset)
    silence_->waiting_first = std::max(silence_->waiting_first, waiting);
}

std::optional<FailureWindow::Span> HangDetector::Evaluate(Time now) {
  const double waiting = CountWaiting(now);
  if (silence_ && waiting == 0 && now - silence_->lost_at >= kFailureForgotten) silence_.reset();
  if (!silence_) return std::nullopt;
  Silence& silence = *silence_;
  const Duration lasted = (waiting > 0 ? now : silence.lost_at) - silence.since;
  // The number of long polls is steady. Requests to a hung service pile up.
  const double piled = std::max(0.0, waiting - silence.waiting_first);
  const double overdue = CountOverdue();
  // A full replica gets no further requests, so its overdue ones may stay few.
  const bool proven = overdue >= kHangRequests || (overdue > 0 && silence.crowded) ||
                      silence.left >= kHangRequests ||
                      (silence.lost >= kHangRequests && !HasPatientClients());
  const bool plain = proven && first_response_at_ != kNever && lasted >= kHangSilence;
  const bool may_be_polls = silence.alive && silence.grew_at - silence.since < kPollsLevelOff;
  const bool doubtful = !may_be_polls && lasted >= kHangSilenceDoubtful &&
                        (silence.lost + piled >= kHangRequestsDoubtful || silence.crowded);
  silence.hangs = silence.hangs || ((plain || doubtful) && lasted >= 3 * usual_);
  if (!silence.hangs) return std::nullopt;
  silence.justifies_restart = lasted >= kHangSilenceForRestart || silence.justifies_restart;
  return FailureWindow::Span{silence.since, silence.lost + waiting, silence.lost + waiting};
}

}  // namespace hs

#include "core/control/whole_work.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

constexpr double kMemory = 2;  // seconds
constexpr double kLatestAnswers = 16;
constexpr double kNewShare = 0.2;
constexpr double kDoubtedPlaces = 8;  // on all boxes; a lock adds them to the replicas' backlog

}  // namespace

void WholeWork::Pass(double now, double seconds, double inside, double usual) {
  now_ = now;
  usual_ = usual;
  if (inside > kQuietInside) crowded_at_ = now;
  proven_ *= std::exp(-seconds / kCalmMemory);
  latest_.Scale(std::exp(-seconds / kMemory));
  const double took = latest_.count > 0.1 ? latest_.took / latest_.count : 0;
  late_page_takes_ = took > kTimely * usual ? kLate * took : 0;
  is_timely_ = took > 0 && late_page_takes_ == 0;
}

void WholeWork::TakePages(const AnswerTimes& answers, double normal, bool is_new) {
  latest_.Add(answers);
  new_share_ += ((is_new ? 1 : 0) - new_share_) * (1 - std::exp(-answers.count / kLatestAnswers));
  if (answers.took < kLate * answers.count * std::max(normal, usual_)) served_at_ = now_;
}

bool WholeWork::WasHeldUp(double took) const { return !is_timely_ && now_ - took < crowded_at_; }

bool WholeWork::HasNewPages() const { return new_share_ > kNewShare; }

double WholeWork::GrantDoubted(double doubted, double proven, bool has_refused, double boxes) {
  proven_ = std::max(proven_, proven);
  return std::min(doubted, (has_refused ? 0 : kDoubtedPlaces / boxes) + kGain * proven_);
}

}  // namespace hs

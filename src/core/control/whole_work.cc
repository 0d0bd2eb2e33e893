#include "core/control/whole_work.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

constexpr double kPagesMemory = 2;                           // seconds
constexpr double kWithheldMost = 20, kWithheldMemory = 120;  // seconds
constexpr double kBusyWorkers = 0.25;                        // workers; three boxes may share one
constexpr double kLatestPages = 16;
constexpr double kNewShare = 0.2;
constexpr double kDoubtedPlaces = 8;  // on all boxes; a lock adds them to the replicas' backlog

}  // namespace

void WholeWork::Pass(double now, double seconds, double inside, double usual, bool has_refused) {
  has_refused_ = has_refused;
  now_ = now;
  usual_ = usual;
  if (inside > kQuietInside) crowded_at_ = now;
  proven_ *= std::exp(-seconds / kCalmMemory);
  latest_.Scale(std::exp(-seconds / kPagesMemory));
  const double took = latest_.count > 0.1 ? latest_.took / latest_.count : 0;
  late_page_takes_ = kLate * std::max(took, usual);
  is_timely_ = took > 0 && took <= kTimely * usual;
  if (has_refused && IsBusy()) stormed_at_ = now;
}

void WholeWork::TakePages(const AnswerTimes& answers, double normal, bool is_new) {
  latest_.Add(answers);
  new_share_ += ((is_new ? 1 : 0) - new_share_) * (1 - std::exp(-answers.count / kLatestPages));
  if (answers.took < kLate * answers.count * std::max(normal, usual_)) served_at_ = now_;
}

bool WholeWork::IsBusy() const { return latest_.count / kPagesMemory * usual_ >= kBusyWorkers; }

bool WholeWork::WasStormed() const { return now_ - stormed_at_ < kWithheldMost; }

bool WholeWork::WasHeldUp(double took) const { return !is_timely_ && now_ - took < crowded_at_; }

bool WholeWork::HasNewPages() const { return new_share_ > kNewShare; }

double WholeWork::GrantDoubted(double seconds, double doubted, double proven, double boxes) {
  proven_ = std::max(proven_, proven);
  const double places = (has_refused_ ? 0 : kDoubtedPlaces / boxes) + kGain * proven_;
  withheld_ =
      withheld_ * std::exp(-seconds / kWithheldMemory) + (doubted > places ? std::min(seconds, 1.0) : 0);
  return std::min(doubted, places);
}

bool WholeWork::HasDoubtedTooLong() const { return withheld_ > kWithheldMost; }

}  // namespace hs

#include "core/health/fill_forecast.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "base/text.h"

namespace hs {
namespace {

constexpr std::size_t kFillParts = 6;
constexpr std::array<std::size_t, 11> kPartSamples{1, 2, 4, 8, 15, 30, 60, 90, 180, 360, 720};
constexpr std::size_t kFillSamplesMax = 50h / kFillSampleEvery;  // two daily teeth
constexpr double kSampleS = static_cast<double>(kFillSampleEvery / 1s);
constexpr double kHorizonMaxS = 26 * 3600;
constexpr double kTransferMaxS = 3 * 3600;
constexpr double kAheadMin = 4, kAheadMax = 60;  // windows
constexpr double kNoiseDeviations = 5;
constexpr std::size_t kMissesMin = 3;

}  // namespace

double FillForecast::Mean(std::size_t ago, std::size_t count) const {
  double sum = 0;
  for (std::size_t i = 0; i < count; ++i) sum += static_cast<double>(free_[free_.size() - 1 - ago - i]);
  return sum / static_cast<double>(count);
}

std::optional<double> FillForecast::SteadyRate(std::size_t part) const {
  std::array<double, kFillParts - 1> losses{};
  double newer = Mean(0, part);
  for (std::size_t i = 0; i < losses.size(); ++i) {
    const double older = Mean((i + 1) * part, part);
    losses[i] = older - newer;
    if (losses[i] <= 0) return std::nullopt;
    newer = older;
  }
  std::ranges::sort(losses);
  const double median = losses[losses.size() / 2];
  const double loss = median * kFillParts;
  if (losses.front() < median / 4 || !StandsOutFromNoise(part, loss) || IsSawtooth(part, loss))
    return std::nullopt;
  return median / (static_cast<double>(part) * kSampleS);
}

// Noise gives back as much as it takes, so the gains measure it. The largest gain may be a person who cleaned up.
bool FillForecast::StandsOutFromNoise(std::size_t part, double loss) const {
  const std::size_t block = std::max<std::size_t>(1, part / 4);
  const std::size_t blocks = std::min(free_.size(), std::max<std::size_t>(4 * kFillParts * part, 60)) / block;
  double squares = 0, largest = 0;
  for (std::size_t i = 0; i + 1 < blocks; ++i) {
    const double gain = std::max(0.0, Mean(i * block, block) - Mean((i + 1) * block, block));
    squares += gain * gain;
    largest = std::max(largest, gain * gain);
  }
  const double variance = 2 * std::max(0.0, squares - largest) / static_cast<double>(blocks);
  const double steps = static_cast<double>(kFillParts * part) / static_cast<double>(block);
  return loss >= kNoiseDeviations * std::sqrt(variance * steps);
}

bool FillForecast::IsSawtooth(std::size_t part, double loss) const {
  const std::size_t window = kFillParts * part;
  const auto now = static_cast<double>(free_.back());
  double most_since = now;
  for (std::size_t at = free_.size() - 1; at >= window; --at) {
    const auto free = static_cast<double>(free_[at]);
    most_since = std::max(most_since, free);
    const double lost_then = static_cast<double>(free_[at - window]) - free;
    const double lost_late = static_cast<double>(free_[at - window / 2]) - free;
    const bool alike = lost_then >= loss / 2 && lost_then <= 2 * loss && lost_late >= loss / 4 &&
                       lost_late <= 0.8 * lost_then;
    if (alike && most_since >= free + loss / 2 && free <= now * 1.1) return true;
  }
  return false;
}

double FillForecast::HorizonS(std::size_t part, double per_s) const {
  const double window_s = static_cast<double>(kFillParts * part) * kSampleS;
  if (window_s >= kTransferMaxS) return kHorizonMaxS;
  const double ahead =
      part == 1 ? kAheadMin : std::clamp(kAheadMax * transfer_per_s_ / per_s, kAheadMin, kAheadMax);
  // A transfer is likely to end before it fills a disk that has room for hours of it.
  const double slowness = transfer_per_s_ / per_s;
  return std::min(ahead * window_s,
                  std::clamp(kHorizonMaxS * slowness * slowness, kTransferMaxS, kHorizonMaxS));
}

void FillForecast::Add(std::uint64_t free, std::uint64_t total) {
  const double lost = free_.empty() ? 0 : static_cast<double>(free_.back()) - static_cast<double>(free);
  free_.push_back(static_cast<std::int64_t>(std::min<std::uint64_t>(free, INT64_MAX)));
  if (free_.size() > kFillSamplesMax) free_.pop_front();
  if (excuses_in_ > 0) --excuses_in_;
  std::optional<Fill> steady;
  for (const std::size_t part : kPartSamples) {
    const auto rate = kFillParts * part <= free_.size() ? SteadyRate(part) : std::nullopt;
    if (!rate) continue;
    steady = Fill{*rate, static_cast<double>(free) / *rate};
    if (steady->full_in_s > HorizonS(part, *rate) * (warns() ? 2 : 1)) continue;
    // The means of a window still fall for a while after the fill has ended.
    if (!warns() && lost < *rate * kSampleS / 4) continue;
    fill_ = steady;
    warned_part_ = std::max(warned_part_, part);
    misses_ = 0;
    return;
  }
  if (warns()) {
    fill_->full_in_s = static_cast<double>(free) / fill_->per_s;
    const bool relieved = fill_->full_in_s > 2 * HorizonS(warned_part_, fill_->per_s);
    // A fill also ends because nothing is left.
    if (free < total / 20 || (!relieved && ++misses_ < std::max(kMissesMin, warned_part_))) return;
    EndWarning();
  }
  fill_ = steady;
}

// A person may have cleaned up without ending the cause. So only the second such rise is remembered as a tooth.
void FillForecast::EndWarning() {
  if (excuses_in_ == 0) free_.erase(free_.begin(), free_.end() - 1);
  excuses_in_ = kFillSamplesMax;
  warned_part_ = misses_ = 0;
}

std::string FillForecast::Save() const {
  const std::int64_t per_day = warns() ? std::max<std::int64_t>(1, std::llround(fill_->per_s * 86400)) : 0;
  std::string text =
      std::to_string(warned_part_) + " " + std::to_string(per_day) + " " + std::to_string(excuses_in_);
  std::int64_t last = 0;
  for (const std::int64_t free : free_) {
    text += " " + std::to_string(free - last);
    last = free;
  }
  return text;
}

void FillForecast::Load(std::string_view text) {
  std::vector<std::int64_t> numbers;
  for (const std::string_view word : Split(text, ' ')) {
    const auto number = ParseInteger<std::int64_t>(word);
    if (!number) return;
    numbers.push_back(*number);
  }
  if (numbers.size() < 4 || numbers.size() > kFillSamplesMax + 3 ||
      std::min({numbers[0], numbers[1], numbers[2]}) < 0)
    return;
  std::deque<std::int64_t> samples;
  std::int64_t free = 0;
  for (std::size_t i = 3; i < numbers.size(); ++i) {
    if (__builtin_add_overflow(free, numbers[i], &free) || free < 0) return;
    samples.push_back(free);
  }
  free_ = std::move(samples);
  excuses_in_ = std::min(static_cast<std::size_t>(numbers[2]), kFillSamplesMax);
  if (numbers[0] == 0 || numbers[1] == 0) return;
  warned_part_ = std::min(static_cast<std::size_t>(numbers[0]), kPartSamples.back());
  const double per_s = static_cast<double>(numbers[1]) / 86400;
  fill_ = Fill{per_s, static_cast<double>(free) / per_s};
}

}  // namespace hs

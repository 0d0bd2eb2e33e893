#include "runtime/data/holdings_reporter.h"

#include <utility>

namespace hs {
namespace {

// The program also serves while its agent is down, so a put cannot depend on the agent.
constexpr Duration kPublishWait = 2s;

}  // namespace

void HoldingsReporter::Send() { tell_({kHoldingsNews, "this box", ToText(*tracker_.statement())}); }

void HoldingsReporter::Storing(const std::vector<const ObjectRecord*>& records) {
  auto world = world_.Get();
  if (!world->self || records.empty()) return;
  std::unique_lock lock(mutex_);
  bool weaker = false;
  for (const ObjectRecord* record : records) weaker = tracker_.Storing(*world, *record) || weaker;
  if (weaker) {
    Send();
    waits_until_ = std::chrono::steady_clock::now() + kPublishWait;
  }
  const Holdings stated = tracker_.statement().value_or(Holdings{});
  if (CopiesAtLeast(stated) == 1 && !std::exchange(recount_, true)) world_.Wake();
  const auto until = waits_until_;
  lock.unlock();
  while (!IsCoveredBy(stated, PublishedHoldings(*world))) {
    const auto left = std::chrono::duration_cast<Duration>(until - std::chrono::steady_clock::now());
    if (left <= 0s) return;
    world = world_.WaitForChange(world, left);
  }
}

void HoldingsReporter::BeginLook(const DataWorld& world) {
  const std::lock_guard lock(mutex_);
  recount_ = false;
  if (tracker_.BeginLook(world)) Send();
}

void HoldingsReporter::Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies) {
  const std::lock_guard lock(mutex_);
  tracker_.Count(world, record, copies);
}

bool HoldingsReporter::EndLook(const DataWorld& world) {
  const std::lock_guard lock(mutex_);
  const std::optional<Holdings> before = tracker_.statement();
  tracker_.EndLook(world);
  const Holdings& now = *tracker_.statement();
  if (now != PublishedHoldings(*world_.Get()) || (before && now != *before)) Send();
  return !tracker_.AwaitsCopies();
}

bool HoldingsReporter::WantsLook() {
  const std::lock_guard lock(mutex_);
  return recount_ || (tracker_.statement() && *tracker_.statement() != PublishedHoldings(*world_.Get()));
}

}  // namespace hs

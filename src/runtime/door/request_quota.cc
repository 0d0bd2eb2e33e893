#include "runtime/door/request_quota.h"

#include <algorithm>

namespace hs {
namespace {

constexpr int kMissedMax = 60;

}  // namespace

bool RequestQuota::Admit(const FailedRequest& failed) {
  Account& account = accounts_[failed.service];
  const bool kept = account.spent < kBurst;
  if (kept) ++account.spent;
  if (failed.counted) ++account.lines;
  account.left_out += failed.weight - (kept ? 1 : 0);
  return kept;
}

void RequestQuota::CountKept(const FailedRequest& request) {
  if (request.counted) ++accounts_[request.service].lines;
}

std::map<std::string, std::uint64_t> RequestQuota::TakeLeftOut(const std::vector<WorkerStats>& workers) {
  std::map<std::string, std::int64_t> in_flight;
  for (auto& [key, counter] : counters_) ++counter.missed;
  for (const WorkerStats& worker : workers) {
    for (const BackendStats& backend : worker.backends) {
      const std::uint64_t now = backend.failed_or_slow;
      if (now == 0) continue;
      const std::string service = backend.name.substr(backend.name.find('_') + 1);
      const std::uint64_t before = std::exchange(counters_[{worker.pid, backend.name}], {now}).value;
      in_flight[service] += static_cast<std::int64_t>(backend.in_flight);
      if (has_baseline_ && now != before)
        accounts_[service].awaited += static_cast<std::int64_t>(now > before ? now - before : now);
    }
  }
  has_baseline_ = true;
  std::erase_if(counters_, [](const auto& entry) { return entry.second.missed > kMissedMax; });

  std::map<std::string, std::uint64_t> left_out;
  for (auto& [service, account] : accounts_) {
    account.spent = std::max(0, account.spent - kPerSecond);
    account.awaited = std::max<std::int64_t>(0, account.awaited) - std::exchange(account.lines, 0);
    // A request is counted at the headers of its answer, and gets its line at the end.
    const std::int64_t lost = std::max<std::int64_t>(0, account.awaited - in_flight[service]);
    account.awaited -= lost;
    const std::int64_t count = lost + static_cast<std::int64_t>(std::exchange(account.left_out, 0));
    if (count > 0) left_out[service] = static_cast<std::uint64_t>(count);
  }
  std::erase_if(accounts_,
                [](const auto& entry) { return entry.second.spent == 0 && entry.second.awaited == 0; });
  return left_out;
}

}  // namespace hs

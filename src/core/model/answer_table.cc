#include "core/model/answer_table.h"

#include <algorithm>

#include "core/model/comparison.h"

namespace hs {
namespace {

constexpr Duration kMergedSpan = 10s;

void MergeOld(Time now, AnswerHistory& history) {
  auto& merged = history.merged;
  for (; now - history.exact.front().at > kAnswersExact; history.exact.pop_front()) {
    const AnswerHistory::Entry& old = history.exact.front();
    if (merged.empty() || old.at - merged.back().at >= kMergedSpan) merged.push_back({old.at, {}});
    AddTo(merged.back().counts, old.counts);
    if (old.counts.timed != AnswerCounts{}.timed) merged.back().waiting = old.waiting;
  }
  while (!merged.empty() && now - merged.front().at > kAnswersKept) merged.pop_front();
}

}  // namespace

AnswerCounts AnswerHistory::Sum(Time from, Time to) const {
  AnswerCounts sum;
  for (const auto* entries : {&exact, &merged}) {
    for (auto entry = entries->rbegin(); entry != entries->rend() && entry->at > from; ++entry) {
      if (entry->at <= to) AddTo(sum, entry->counts);
    }
  }
  return sum;
}

void AnswerHistory::SumKinds(Time from, std::map<std::uint32_t, AnswerCounts>& kinds) const {
  for (auto entry = exact.rbegin(); entry != exact.rend() && entry->at > from; ++entry) {
    for (const KindTimes& times : entry->kinds) AddTo(kinds[times.kind], {.timed = times.timed});
  }
}

std::uint32_t AnswerHistory::Overdue(Duration age) const {
  std::uint64_t ended = 0;
  for (auto entry = exact.rbegin(); entry != exact.rend(); ++entry) {
    if (entry->waiting <= ended) return 0;
    if (exact.back().at - entry->at >= age)
      return std::min(entry->waiting - static_cast<std::uint32_t>(ended), exact.back().waiting);
    ended += entry->counts.requests;
  }
  return 0;
}

// The number of polls varies, so half as many again are allowed. Requests to a hung replica pile up beyond that.
bool AnswerHistory::MayWaitForPolls(std::uint32_t polls) const {
  return exact.back().liveness != Liveness::kUnresponsive && exact.back().waiting <= 1.5 * polls;
}

void AnswerTable::Take(Time now, const AnswerReport& report) {
  for (const ReplicaSample& sample : report.samples) {
    const auto [at, fresh] = replicas_.try_emplace(sample.replica);
    AnswerHistory& history = at->second;
    if (fresh) history = {sample.service, sample.spec, now, {}, {}};
    history.exact.push_back(
        {now, sample.counts, sample.waiting, sample.crowded, sample.liveness, sample.kinds});
    history.start.Add(now, sample.counts);
    MergeOld(now, history);
  }
  if (now - swept_at_ < kMergedSpan) return;
  swept_at_ = now;
  std::erase_if(replicas_,
                [now](const auto& entry) { return now - entry.second.exact.back().at > kAnswersKept; });
}

const AnswerHistory* AnswerTable::Find(ReplicaId replica) const {
  const auto found = replicas_.find(replica);
  return found == replicas_.end() ? nullptr : &found->second;
}

AnswerCounts AnswerTable::Sum(SpecHash version, Time from, Time to) const {
  AnswerCounts sum;
  for (const auto& [id, history] : replicas_) {
    if (history.spec == version) AddTo(sum, history.Sum(from, to));
  }
  return sum;
}

}  // namespace hs

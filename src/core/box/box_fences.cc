#include "core/box/box_fences.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr Duration kFenceNewsPause = 200ms;
constexpr Duration kFenceLook = 100ms;

}  // namespace

void BoxFences::Wake(Time now) { next_step_ = std::min(next_step_, now + kFenceNewsPause); }

void BoxFences::Step(const Turn& turn, const EngineFacts& etcd) {
  const Time now = turn.now.mono;
  const std::vector<std::string> services = turn.node.FencedServices();
  for (const std::string& service : services)
    entries_.try_emplace(service, Entry{FenceLease(turn.self, boot_)});
  for (auto& [service, entry] : entries_) {
    if (entry.writing) continue;
    entry.wanted = std::ranges::binary_search(services, service);
    if (!entry.wanted) entry.hold.reset();
    if (const auto answer = std::exchange(entry.answer, std::nullopt)) entry.lease.Answered(now, answer->key);
    entry.ask = entry.lease.Step(now, entry.wanted, OpenMemberList(etcd.member_lists));
    if (const std::optional<Time> until = entry.lease.until(); until && until != entry.written) {
      entry.writing = until;
      turn.Do(WriteFence{service, *until});
    } else {
      Conclude(turn, service, entry, "", etcd);
    }
  }
  TellHolds(turn);
  next_step_ = entries_.empty() ? kNever : now + kFenceLook;
}

void BoxFences::Written(const Turn& turn, const FenceWritten& written, const EngineFacts& etcd) {
  Entry& entry = entries_.at(written.service);
  if (written.error.empty()) entry.written = entry.writing;
  entry.writing.reset();
  Conclude(turn, written.service, entry, written.error, etcd);
  TellHolds(turn);
}

void BoxFences::Called(Time now, FenceCalled called) {
  const auto entry = entries_.find(called.service);
  if (entry == entries_.end()) return;
  entry->second.answer = std::move(called);
  next_step_ = now;
}

void BoxFences::Conclude(const Turn& turn, const std::string& service, Entry& entry, const std::string& error,
                         const EngineFacts& etcd) {
  const Time now = turn.now.mono;
  auto ask = std::exchange(entry.ask, std::nullopt);
  if (ask && (error.empty() || entry.wanted)) {
    turn.Do(CallFence{service, *std::move(ask)});
  } else if (ask) {
    entry.lease.Answered(now, std::nullopt);
  }
  if (auto news = entry.lease.TakeNews(now, service, etcd)) turn.Tell(*std::move(news));
  if (entry.wanted)
    entry.hold = error.empty() ? entry.lease.HoldOf(now, service, etcd) : FenceHold{service, false, error};
}

void BoxFences::TellHolds(const Turn& turn) {
  std::vector<FenceHold> holds;
  for (auto it = entries_.begin(); it != entries_.end();) {
    const Entry& entry = it->second;
    if (entry.hold) holds.push_back(*entry.hold);
    const bool ends = entry.lease.IsDone() && !entry.writing;
    if (ends) turn.Do(ForgetFence{it->first});
    it = ends ? entries_.erase(it) : std::next(it);
  }
  if (holds != told_) turn.news.emplace_back(FencesSeen{told_ = std::move(holds)});
}

}  // namespace hs

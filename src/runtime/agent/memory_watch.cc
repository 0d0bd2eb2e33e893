#include "runtime/agent/memory_watch.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "runtime/agent/clock.h"
#include "runtime/container/groups.h"
#include "runtime/container/memory_groups.h"
#include "runtime/process/proc_tree.h"

namespace hs {
namespace {

constexpr Duration kGroupsSeen = 2s;  // a limit that was set while the agent runs
constexpr Duration kStartsGathered = 100ms;
constexpr int kRestPerMeasuring = 10;

std::string ReplicasGroup(NodeId node) { return std::filesystem::path(GroupOf(node, {})).parent_path(); }

}  // namespace

MemoryWatch::MemoryWatch(BoxDriver& box, ProcessHost& processes, OneOffs& one_offs, NodeId self,
                         const std::filesystem::path& data_dir, std::function<void()> retell)
    : box_(box),
      processes_(processes),
      one_offs_(one_offs),
      self_(self),
      data_dir_(data_dir),
      retell_(std::move(retell)),
      timer_(box.loop()) {}

void MemoryWatch::FindGroups(Time now) {
  if (now < groups_due_) return;
  groups_due_ = now + kGroupsSeen;
  std::set<std::string> groups{""};
  AddLimitedGroups(MemoryGroupOf(0), groups);
  AddLimitedGroups(ReplicasGroup(self_), groups);
  std::erase_if(guards_, [&](const auto& guard) { return !groups.contains(guard.first); });
  for (const std::string& group : groups) {
    if (guards_.try_emplace(group).second) known_.clear();
  }
}

// A priority changes without a restart, so it is the service's. A one-off command has no reservation.
std::vector<CountedWork> MemoryWatch::KnownWork() const {
  const std::vector<DesiredService>& services = box_.node().Services();
  const auto user = [&](WorkKind kind, ReplicaId id, const std::string& name, std::uint64_t reserved_bytes) {
    const auto service = std::ranges::lower_bound(
        services, name, {}, [](const DesiredService& one) -> const std::string& { return one.spec.name; });
    const bool is_asked = service != services.end() && service->spec.name == name;
    return MemoryUser{
        0, kind, id, name, is_asked ? service->spec.priority : kPriorityDefault, reserved_bytes};
  };
  std::vector<CountedWork> work;
  for (const RunningReplica& replica : processes_.Running()) {
    work.push_back({user(WorkKind::kReplica, replica.id, replica.service, replica.reserved_bytes),
                    replica.pids.shim.pid, replica.cgroup, GroupOf(self_, replica.id)});
  }
  for (const auto& [id, service] : one_offs_.Services())
    work.push_back({user(WorkKind::kOneOff, id, service, 0), 0, {}, GroupOf(self_, id)});
  return work;
}

void MemoryWatch::LookAfter(Duration pause) {
  timer_.expires_after(pause);
  timer_.async_wait([alive = std::weak_ptr(alive_)](const boost::system::error_code& cancelled) {
    if (const auto self = alive.lock(); self && !cancelled) (*self)->Look();
  });
}

// Replicas that start together are listed once.
void MemoryWatch::LookSoon() {
  if (timer_.expiry() > std::chrono::steady_clock::now() + kStartsGathered) LookAfter(kStartsGathered);
}

void MemoryWatch::Look() {
  const Time now = ReadClocks().mono;
  FindGroups(now);
  Levels levels;
  Duration pause = 1s;
  bool wanted = false;
  bool urgent = false;
  for (auto& [group, guard] : guards_) {
    const std::optional<MemoryLevel> level = reader_.Read(group);
    if (!level) continue;
    levels[group] = *level;
    pause = std::min(pause, MemoryGuard::Pause(*level));
    wanted = guard.Wants(now, *level) || wanted;
    urgent = urgent || level->FreeBytes() < 2 * level->FloorBytes();
  }
  LookAfter(pause);
  if (measures_ || (now < rests_until_ && !urgent)) return;
  std::vector<CountedWork> work = KnownWork();
  std::vector<std::pair<pid_t, std::uint32_t>> known;
  known.reserve(work.size());
  for (const CountedWork& one : work) known.emplace_back(one.parent, one.user.priority);
  if (std::exchange(known_, known) == known && !wanted) return;
  if (std::ranges::any_of(levels, [](const auto& level) { return level.second.IsTight(); }))
    return Measure(std::move(work), std::move(levels));
  Decide(ListWork(std::move(work)), levels);
}

void MemoryWatch::Measure(std::vector<CountedWork> work, Levels levels) {
  measures_ = true;
  if (!thread_) thread_.emplace(1);
  boost::asio::post(*thread_, [&loop = box_.loop(), alive = std::weak_ptr(alive_), data_dir = data_dir_,
                               work = std::move(work), levels = std::move(levels)]() mutable {
    const Time begun = ReadClocks().mono;
    MemoryCensus census = MeasureWork(std::move(work), data_dir);
    const Duration took = ReadClocks().mono - begun;
    boost::asio::post(loop, [alive, took, census = std::move(census), levels = std::move(levels)]() mutable {
      const auto self = alive.lock();
      if (!self) return;
      MemoryWatch& watch = **self;
      watch.measures_ = false;
      watch.rests_until_ = ReadClocks().mono + std::min<Duration>(kRestPerMeasuring * took, 1s);
      // Memory that was freed meanwhile is no reason to evict.
      for (auto& [group, level] : levels) {
        const std::optional<MemoryLevel> after = watch.reader_.Read(group);
        if (after && after->FreeBytes() > level.FreeBytes()) level = *after;
      }
      watch.Decide(census, levels);
    });
  });
}

void MemoryWatch::Decide(const MemoryCensus& census, const Levels& levels) {
  const Time now = ReadClocks().mono;
  std::map<std::uint64_t, int> scores;
  std::vector<Condition> troubles;
  for (auto& [group, guard] : guards_) {  // an inner group comes later, and its scores count
    const auto level = levels.find(group);
    if (level == levels.end()) continue;
    const MemoryOrders orders = guard.Step(now, census.Of(group, level->second));
    if (orders.evict) Evict(census, *orders.evict);
    for (const auto& [run, score] : orders.scores) scores[run] = score;
    if (guard.trouble()) troubles.push_back(*guard.trouble());
  }
  Score(census, scores);
  if (std::exchange(troubles_, troubles) != troubles) retell_();
}

void MemoryWatch::Evict(const MemoryCensus& census, const Eviction& eviction) {
  const MemoryUser& user = eviction.user;
  const auto work =
      std::ranges::find(census.work, user.run, [](const CountedWork& one) { return one.user.run; });
  if (user.kind == WorkKind::kReplica) return processes_.Evict(user.id, work->parent, eviction.cause);
  KillDescendants(work->parent, 0);
  if (user.kind == WorkKind::kOneOff) one_offs_.End(user.id, "it was evicted: " + eviction.cause);
  const std::string what =
      user.kind == WorkKind::kOneOff ? "a one-off command of " + user.service : "a task of a job";
  box_.Feed(Happened{{"memory.evicted", box_.node().Members().at(self_).meta->name,
                      what + " was killed: " + eviction.cause}});
}

// Tasks keep the score that homeostat-task gives them.
void MemoryWatch::Score(const MemoryCensus& census, const std::map<std::uint64_t, int>& scores) {
  const auto before = std::exchange(scored_, {});
  std::uint64_t reserved_bytes = 0;
  bool started = false;
  for (const CountedWork& work : census.work) {
    const auto score = scores.find(work.user.run);
    if (score == scores.end() || work.user.kind == WorkKind::kTask) continue;
    const auto& now = scored_[work.user.run] = {score->second, work.processes};
    const auto earlier = before.find(work.user.run);
    if (earlier == before.end() || earlier->second != now) SetKernelScore(work, score->second);
    if (work.user.reserved_bytes == 0 || !work.group.starts_with(work.own_group)) continue;
    reserved_bytes += work.user.reserved_bytes;
    if (earlier != before.end()) continue;
    ProtectMemory(work.own_group, work.user.reserved_bytes);
    started = true;
  }
  if (started)
    ProtectMemory(ReplicasGroup(self_), reserved_bytes);  // a group gets no more than its parent has
}

}  // namespace hs

#include "runtime/agent/door_guard.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <future>
#include <utility>

#include "base/text.h"
#include "core/door/door_memory.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/container/memory_groups.h"
#include "runtime/door/control.h"
#include "runtime/door/ramps.h"
#include "runtime/door/shedding.h"
#include "runtime/door/socket_reset.h"
#include "runtime/door/syn_limit.h"
#include "runtime/network/rules.h"
#include "runtime/network/socket_states.h"
#include "runtime/sense/memory_levels.h"

namespace hs {
namespace {

constexpr Duration kGuardPause = 250ms;
constexpr Duration kGuardQuickPause = 100ms;
constexpr Duration kGuardAskEvery = 250ms;  // while the door is busy, but has no backlog
constexpr Duration kGuardAskTimeout = 1s;
constexpr Duration kGuardGroupsSeen = 10s;
constexpr Duration kSheddingToldFor = 10s;
constexpr std::uint64_t kTicksPerAsk = 2;  // of 10 ms of the worker's CPU, since a question takes 0.5 ms

struct WorkerUse {
  std::uint64_t ticks = 0;
  std::uint64_t resident_bytes = 0;
};

// proc(5): utime and stime are the fields 14 and 15, and rss is 24. Field 2 is the name in brackets.
WorkerUse ParseWorkerUse(std::string_view stat) {
  WorkerUse use;
  stat.remove_prefix(stat.rfind(')') + 1);
  for (int field = 2; field <= 24; ++field) {
    const std::uint64_t value = ParseInteger<std::uint64_t>(TakeUpTo(stat, ' ')).value_or(0);
    if (field == 14 || field == 15) use.ticks += value;
    if (field == 24) use.resident_bytes = value * static_cast<std::uint64_t>(getpagesize());
  }
  return use;
}

}  // namespace

struct DoorGuard::Impl {
  boost::asio::awaitable<void> Run();
  boost::asio::awaitable<void> Look();
  boost::asio::awaitable<void> Shed(std::vector<DoorMemory> tight);
  boost::asio::awaitable<void> Ramp(bool reads_rates);
  // Returns an empty text if HAProxy does not answer.
  boost::asio::awaitable<std::string> Ask(std::string line);
  boost::asio::awaitable<void> Order(std::vector<std::string> orders);
  // The memory of the box and of the door's cgroups, where the door could be short of it.
  std::vector<DoorMemory> TightMemory(Time now, std::uint64_t resident_bytes);
  void LimitInKernel(Time now);
  void UpdateTrouble(Time now);

  DoorConfig config;
  Callbacks callbacks;
  boost::asio::steady_timer pause;
  bool closed = false;

  int worker = 0;
  KeptFile worker_stat{};
  ReadBuffer buffer{};
  std::uint64_t ticks = 0, ticks_at_ask = 0;
  MemoryLevels levels{};
  std::set<std::string> groups{};
  Time groups_due{}, ask_due{};

  HandshakeWindow window{};
  std::int64_t kernel_rate = 0;       // WindowLimits::per_second of the last sample; 0: none
  std::optional<Time> kernel_told{};  // absent: the kernel has no rules
  std::future<Result<void>> nft{};
  bool nft_fails = false;
  DoorRamps ramps{};
  bool lacks_cpu = false, lacks_memory = false;
  bool is_memory_tight = false;
  std::optional<Condition> trouble{};
  Time trouble_ends{};
};

std::vector<DoorMemory> DoorGuard::Impl::TightMemory(Time now, std::uint64_t resident_bytes) {
  if (now >= groups_due) {
    groups_due = now + kGuardGroupsSeen;
    groups = {""};
    AddLimitedGroups(MemoryGroupOf(worker), groups);
  }
  std::vector<DoorMemory> tight;
  for (const std::string& group : groups) {
    const std::optional<MemoryLevel> level = levels.Read(group);
    // The door can take a reserve's worth within one pause, so the quicker looks begin earlier.
    if (level && level->FreeBytes() < 4 * DoorReserveOf(level->total_bytes) &&
        resident_bytes > DoorReserveOf(level->total_bytes) / 2)
      tight.push_back({level->total_bytes, level->FreeBytes(), resident_bytes});
  }
  return tight;
}

boost::asio::awaitable<std::string> DoorGuard::Impl::Ask(std::string line) {
  if (closed) co_return std::string();
  const Result<std::string> answer =
      co_await AskHaproxy(MasterSocketPath(config), std::move(line), kGuardAskTimeout);
  co_return answer.value_or("");
}

boost::asio::awaitable<void> DoorGuard::Impl::Order(std::vector<std::string> orders) {
  for (std::string& order : orders) co_await Ask(std::move(order));
}

boost::asio::awaitable<void> DoorGuard::Impl::Look() {
  if (const int newest = callbacks.worker(); newest != worker) {
    worker_stat = KeptFile(fmt::format("/proc/{}/stat", newest));
    co_await Order(ramps.Retire(std::exchange(worker, newest)));
  }
  const std::optional<std::string_view> stat = worker == 0 ? std::nullopt : worker_stat.Read(buffer);
  if (!stat) {
    window = {};
    ramps = {};
    lacks_cpu = lacks_memory = is_memory_tight = false;
    co_return;
  }
  const WorkerUse use = ParseWorkerUse(*stat);
  const Time now = ReadClocks().mono;
  const bool is_alert = lacks_cpu || lacks_memory || window.Pause();
  const bool has_worked = std::exchange(ticks, use.ticks) != use.ticks;
  std::vector<DoorMemory> tight;
  if (has_worked || is_alert) tight = TightMemory(now, use.resident_bytes);
  is_memory_tight = !tight.empty();
  const bool is_due = now >= ask_due && (ticks - ticks_at_ask >= kTicksPerAsk || ramps.HasLimits());
  if (is_due) {
    ticks_at_ask = ticks;
    ask_due = now + kGuardAskEvery;
  }
  if (is_due || is_alert || is_memory_tight) co_await Shed(std::move(tight));
  if (is_due || ramps.IsBusy()) co_await Ramp(is_due);
}

boost::asio::awaitable<void> DoorGuard::Impl::Shed(std::vector<DoorMemory> tight) {
  const std::string answer = co_await Ask(DoorPressureQuestion());
  std::optional<DoorPressure> pressure = ParseDoorPressure(answer);
  if (!pressure) co_return;
  std::optional<WindowLimits> limits;
  if (pressure->handshakes && pressure->handshakes->arrived > 0) {
    pressure->handshakes->queued = AcceptQueueLength(config.tls_door).value_or(0);
    limits = window.Step(ReadClocks().mono, *pressure->handshakes);
  } else {
    window = {};
  }
  for (DoorMemory& memory : tight) memory.used_bytes = pressure->used_bytes;
  const bool is_short = std::ranges::any_of(tight, IsDoorShortOfMemory);
  std::vector<std::string> orders;
  if (std::exchange(lacks_cpu, limits.has_value()) || limits) orders.push_back(WindowOrders(limits));
  if (std::exchange(lacks_memory, is_short) || is_short) orders.push_back(MemoryOrder(is_short));
  kernel_rate = limits ? limits->per_second : 0;
  LimitInKernel(ReadClocks().mono);
  co_await Order(std::move(orders));
  // Without the right to do so, the door works the backlog off.
  if (limits && limits->resets_backlog && !closed) (void)ResetUnansweredSocketsOf(worker, config.tls_door);
}

void DoorGuard::Impl::LimitInKernel(Time now) {
  if (closed) return;
  if (nft.valid()) {
    if (nft.wait_for(0s) != std::future_status::ready) return;
    const Result<void> loaded = nft.get();
    if (!std::exchange(nft_fails, !loaded) && !loaded)
      Log("the door spends CPU on the connections that it refuses, since nftables cannot refuse them: {}",
          loaded.error().message);
  }
  const bool limits = lacks_cpu && kernel_rate > 0;
  if (limits ? kernel_told && now - *kernel_told < kSynLimitLasts / 3 : !kernel_told) return;
  kernel_told = limits ? std::optional(now) : std::nullopt;
  nft = std::async(std::launch::async, LoadRules,
                   limits ? RenderSynLimit(config, kernel_rate) : RenderSynLimitRemoval(config));
}

boost::asio::awaitable<void> DoorGuard::Impl::Ramp(bool reads_rates) {
  std::string rates;
  if (reads_rates) rates = co_await Ask(DoorRamps::RatesQuestion());
  const std::vector<std::string> questions = ramps.ServerQuestions(ReadClocks().mono, rates);
  for (const std::string& question : questions) {
    const std::string servers = co_await Ask(question);
    co_await Order(ramps.Orders(ReadClocks().mono, servers));
  }
}

void DoorGuard::Impl::UpdateTrouble(Time now) {
  if (lacks_cpu || lacks_memory) trouble_ends = now + kSheddingToldFor;
  if (trouble.has_value() == (now < trouble_ends)) return;
  if (trouble) {
    trouble.reset();
  } else {
    trouble = lacks_memory
                  ? Condition("the door refuses new requests, because its connections fill the box's memory",
                              {ReasonCode::kDoorSheds, "memory"})
                  : Condition(
                        "the door refuses some new HTTPS connections, because it lacks the CPU for their "
                        "handshakes",
                        {ReasonCode::kDoorSheds, "cpu"});
  }
  callbacks.trouble_changed();
}

boost::asio::awaitable<void> DoorGuard::Impl::Run() {
  while (!closed) {
    co_await Look();
    if (closed) break;
    LimitInKernel(ReadClocks().mono);
    UpdateTrouble(ReadClocks().mono);
    pause.expires_after(is_memory_tight || ramps.IsBusy() ? kGuardQuickPause
                                                          : window.Pause().value_or(kGuardPause));
    boost::system::error_code error;
    co_await pause.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, error));
  }
}

DoorGuard::DoorGuard(boost::asio::io_context& io, DoorConfig config, Callbacks callbacks)
    : impl_(std::make_shared<Impl>(
          Impl{std::move(config), std::move(callbacks), boost::asio::steady_timer(io)})) {
  boost::asio::co_spawn(
      io, [impl = impl_] { return impl->Run(); }, boost::asio::detached);
}

DoorGuard::~DoorGuard() {
  impl_->closed = true;
  impl_->pause.cancel();
  if (impl_->nft.valid()) impl_->nft.wait();
  if (impl_->kernel_told) (void)LoadRules(RenderSynLimitRemoval(impl_->config));
}

const std::optional<Condition>& DoorGuard::trouble() const { return impl_->trouble; }

}  // namespace hs

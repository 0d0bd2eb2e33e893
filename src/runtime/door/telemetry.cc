#include "runtime/door/telemetry.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <map>
#include <utility>

#include "runtime/door/access_log.h"
#include "runtime/door/control.h"
#include "runtime/door/files.h"
#include "runtime/door/processes.h"
#include "runtime/door/request_log.h"

namespace hs {

namespace asio = boost::asio;
using asio::awaitable;
using boost::system::error_code;
using LineSocket = asio::local::datagram_protocol::socket;

namespace {

constexpr Duration kMeasureTimeout = 800ms;
constexpr Duration kPublishedTimeout = 200ms;
constexpr std::size_t kLineMax = 1024;
// Lines read before others get their turn.
constexpr int kLinesAtOnce = 256;
constexpr std::size_t kOldWorkersReadMax = 8;
constexpr const char* kStatsHead = "# pxname,";
constexpr const char* kTableHead = "# table:";

// A request may reach its backend seconds after its frontend has counted it.
constexpr Duration kQuietCountsKept = 10s;

bool IsLargeAndEmpty(const WorkerStats& worker) {
  const auto is_service = [](const BackendStats& row) { return row.name.starts_with("in_"); };
  const auto is_busy = [](const BackendStats& row) { return row.in_flight + row.queued > 0; };
  return std::cmp_greater(std::ranges::count_if(worker.backends, is_service), kManyDoorServices) &&
         std::ranges::none_of(worker.backends, is_busy);
}

// The search for clients that have left pauses this many times as long as it took, up to a limit.
constexpr int kDepartureTimeShare = 50;
constexpr Duration kDeparturePauseMax = 5s;

bool HasHttpRequests(const WorkerStats& worker) {
  return std::ranges::any_of(worker.backends, [](const BackendStats& row) {
    return row.in_flight > 0 && (row.name.starts_with("b_") || row.name.starts_with("near_"));
  });
}

// Of both answers to what a worker is asked.
Result<std::vector<BackendStats>> ParseWorker(std::string_view text) {
  const std::size_t table_at = std::min(text.find(kTableHead), text.size());
  Result<std::vector<BackendStats>> backends = ParseStats(text.substr(0, table_at));
  const Result<std::vector<BackendStats>> door = ParseDoorTable(text.substr(table_at));
  if (!backends || !door) return backends ? door : backends;
  std::erase_if(*backends, [](const BackendStats& backend) { return backend.name.starts_with("b_"); });
  backends->insert(backends->end(), door->begin(), door->end());
  return backends;
}

}  // namespace

struct DoorTelemetry::Impl : std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& io_context, DoorConfig door_config, Clock now)
      : io(io_context), config(std::move(door_config)), clock(std::move(now)), socket(io_context) {}

  void AwaitLines();
  void ReadLines();
  void TakeAccessLine(std::string_view line) const;
  bool RecordDeparture(Time now, std::string_view line);
  awaitable<void> FindDepartures(bool has_requests);
  awaitable<void> Run(Done done);
  awaitable<std::optional<std::vector<WorkerStats>>> AskWorkers(Time deadline);
  awaitable<bool> IsStillQuiet(pid_t worker);
  awaitable<void> AskPublished(Time deadline);

  asio::io_context& io;
  DoorConfig config;
  Clock clock;
  LineSocket socket;
  DoorTraffic traffic;
  std::function<void()> on_lines;
  std::function<void(std::string_view)> on_line, on_access_line;
  std::shared_ptr<void> access_log;
  std::function<void(const std::vector<WorkerStats>&)> on_counts;
  std::function<std::vector<PeerClosedSocket>()> list_closed;
  DepartedClients departed;
  Time next_listing{}, next_sessions{};
  pid_t known_worker = 0;            // of the last second
  std::optional<WorkerStats> quiet;  // the last counts, if the only worker had many services and no request
  Time quiet_until{};
  std::vector<BackendStats> entrances;  // its frontends and its table of requests, as read before `quiet`
  std::string names_dir;
  std::map<pid_t, std::vector<BackendStats>> published;  // by worker of that proxy, as it last told
  bool measuring = false;
  bool closed = false;
};

DoorTelemetry::DoorTelemetry(asio::io_context& io, DoorConfig config, Clock clock)
    : impl_(std::make_shared<Impl>(io, std::move(config), std::move(clock))) {}

DoorTelemetry::~DoorTelemetry() {
  impl_->closed = true;
  impl_->access_log.reset();
  error_code ignored;
  impl_->socket.close(ignored);
}

const DoorTraffic& DoorTelemetry::traffic() const { return impl_->traffic; }

Result<void> DoorTelemetry::Open(std::function<void()> on_lines) {
  impl_->on_lines = std::move(on_lines);
  const std::string path = RequestLogPath(impl_->config);
  ::unlink(path.c_str());
  error_code error;
  impl_->socket.open(asio::local::datagram_protocol(), error);
  if (!error) impl_->socket.bind(asio::local::datagram_protocol::endpoint(path), error);
  const WorkerUser& worker = impl_->config.worker;
  if (!error && worker.uid != 0 && ::chown(path.c_str(), worker.uid, worker.gid) != 0)
    error = {errno, boost::system::system_category()};
  if (!error) impl_->socket.non_blocking(true, error);
  if (error)
    return Fail(Reaction::kRetryLater, fmt::format("cannot listen on {}: {}", path, error.message()));
  impl_->AwaitLines();
  if (!impl_->on_access_line) return {};
  auto listening = ListenToAccessLog(
      impl_->io, impl_->config, [impl = impl_.get()](std::string_view line) { impl->TakeAccessLine(line); });
  if (!listening) return std::unexpected(listening.error());
  impl_->access_log = *std::move(listening);
  return {};
}

void DoorTelemetry::ObserveAccess(std::function<void(std::string_view)> on_line) {
  impl_->on_access_line = std::move(on_line);
}

void DoorTelemetry::Impl::TakeAccessLine(std::string_view line) const {
  const std::optional<WaitingClient> request = ParseWaitingClient(line);
  if (!request) return on_access_line(line);
  const Time began = clock() - request->lasted;
  const bool has_left = departed.HasLeft(request->client, began, began + request->until_headers);
  on_access_line(has_left ? WithClientLeft(line) : std::string(line));
}

void DoorTelemetry::Impl::AwaitLines() {
  socket.async_wait(LineSocket::wait_read, [self = shared_from_this()](const error_code& failure) {
    if (failure || self->closed) return;
    self->ReadLines();
    self->AwaitLines();
  });
}

void DoorTelemetry::Impl::ReadLines() {
  std::array<char, kLineMax> buffer;
  const Time now = clock();
  int lines = 0;
  for (; lines < kLinesAtOnce; ++lines) {
    error_code error;
    std::string_view line(buffer.data(), socket.receive(asio::buffer(buffer), 0, error));
    if (error) break;
    std::string marked;
    if (RecordDeparture(now, line)) line = marked = WithClientLeft(line);
    if (const auto sampled = SampledPartOf(line)) traffic.Add(now, *sampled);
    if (on_line) on_line(line);
  }
  if (lines > 0 && on_lines) on_lines();
}

// Returns whether the client of the line's request had left before the response.
bool DoorTelemetry::Impl::RecordDeparture(Time now, std::string_view line) {
  const std::optional<WaitingClient> request = ParseWaitingClient(line);
  if (!request) return false;
  const Time began = now - request->lasted, responded = began + request->until_headers;
  if (departed.CountEndedRequest(request->client, began, responded)) traffic.AddAbandoned(request->backend);
  return departed.HasLeft(request->client, began, responded);
}

// A request that hangs has no line for minutes. So HAProxy's sessions show the service that its client waited for.
awaitable<void> DoorTelemetry::Impl::FindDepartures(bool has_requests) {
  const Time start = clock();
  if (closed || !list_closed || start < next_listing) co_return;
  const bool countable =
      departed.RecordSockets(start, has_requests ? list_closed() : std::vector<PeerClosedSocket>{});
  const Time listed = clock();
  next_listing = start + std::min<Duration>(kDepartureTimeShare * (listed - start), kDeparturePauseMax);
  if (!countable || listed < next_sessions) co_return;
  const std::string question = fmt::format("@!{} show sess", known_worker);
  const Result<std::string> sessions =
      co_await AskHaproxy(MasterSocketPath(config), question, kMeasureTimeout);
  next_sessions = listed + std::min<Duration>(kDepartureTimeShare * (clock() - listed), kDeparturePauseMax);
  if (!sessions) co_return;
  for (const WaitingClient& request : ParseWaitingClients(*sessions)) {
    if (departed.CountOpenRequest(request.client)) traffic.AddAbandoned(request.backend);
  }
}

void DoorTelemetry::ObserveClients(std::function<std::vector<PeerClosedSocket>()> list) {
  impl_->list_closed = std::move(list);
}

void DoorTelemetry::Observe(std::function<void(std::string_view)> on_line,
                            std::function<void(const std::vector<WorkerStats>&)> on_counts) {
  impl_->on_line = std::move(on_line);
  impl_->on_counts = std::move(on_counts);
}

void DoorTelemetry::Measure(Done done, std::string names_dir) {
  if (std::exchange(impl_->measuring, true)) return done(std::nullopt);
  impl_->names_dir = std::move(names_dir);
  asio::co_spawn(
      impl_->io, [impl = impl_, call = std::move(done)]() mutable { return impl->Run(std::move(call)); },
      asio::detached);
}

awaitable<void> DoorTelemetry::Impl::Run(Done done) {
  const auto self = shared_from_this();
  const Time deadline = clock() + kMeasureTimeout;
  std::optional<std::vector<WorkerStats>> workers;
  bool unchanged = false;
  if (quiet && clock() < quiet_until) unchanged = co_await IsStillQuiet(quiet->pid);
  if (quiet && unchanged) {
    workers.emplace(1, *quiet);
  } else {
    workers = co_await AskWorkers(deadline);
    quiet.reset();
    if (workers && workers->size() == 1 && IsLargeAndEmpty(workers->front())) quiet = workers->front();
    quiet_until = clock() + kQuietCountsKept;
  }
  if (workers) {
    co_await AskPublished(std::min(deadline, clock() + kPublishedTimeout));
    for (const auto& [pid, services] : published) workers->push_back({pid, services});
  }
  measuring = false;
  if (closed) co_return;
  done(workers ? traffic.Take(clock(), *workers) : std::nullopt);
  if (closed || !workers) co_return;
  ReadLines();
  if (on_counts) on_counts(*workers);
  const bool has_requests = std::ranges::any_of(*workers, HasHttpRequests);
  co_await FindDepartures(has_requests);
}

// HAProxy prints 200 columns for each backend. The frontends are few, and show whether any backend can have changed.
awaitable<bool> DoorTelemetry::Impl::IsStillQuiet(pid_t worker) {
  const std::vector<BackendStats> before = std::exchange(entrances, {});
  const std::string question =
      fmt::format("show proc;@!{0} show stat -1 1 -1;@!{0} show table {1}", worker, kBudgetTable);
  const Result<std::string> answer = co_await AskHaproxy(MasterSocketPath(config), question, kMeasureTimeout);
  if (!answer) co_return false;
  const std::size_t stats_at = answer->find(kStatsHead), table_at = answer->find(kTableHead, stats_at);
  if (table_at == std::string::npos) co_return false;
  const std::optional<HaproxyProcesses> processes = ParseProcesses(answer->substr(0, stats_at));
  const auto frontends = ParseFrontends(answer->substr(stats_at, table_at - stats_at));
  const auto requests = ParseDoorTable(answer->substr(table_at));
  if (!processes || processes->worker != worker || !frontends || !requests) co_return false;
  entrances = *frontends;
  entrances.insert(entrances.end(), requests->begin(), requests->end());
  co_return entrances == before;
}

// A worker that does not tell keeps its last counts: without them, all that it ever carried would count as new next time.
awaitable<void> DoorTelemetry::Impl::AskPublished(Time deadline) {
  if (names_dir.empty()) {
    for (auto& [pid, services] : published) {
      for (BackendStats& service : services) service.in_flight = 0;
    }
    co_return;
  }
  if (clock() >= deadline) co_return;
  DoorConfig names;
  names.dir = names_dir;
  const std::string socket_path = MasterSocketPath(names);
  const Result<std::string> answer = co_await AskHaproxy(socket_path, "show proc", deadline - clock());
  const std::optional<HaproxyProcesses> processes = answer ? ParseProcesses(*answer) : std::nullopt;
  if (!processes) {
    if (RunningMaster(names) == 0) published.clear();
    co_return;
  }
  std::vector<pid_t> pids = processes->old_workers;
  if (pids.size() > kOldWorkersReadMax) pids.resize(kOldWorkersReadMax);
  pids.insert(pids.begin(), processes->worker);
  std::erase_if(published, [&](const auto& entry) { return std::ranges::count(pids, entry.first) == 0; });
  for (const pid_t pid : pids) {
    if (clock() >= deadline) break;
    const std::string question = fmt::format("@!{} show stat -1 1 -1", pid);
    const Result<std::string> text = co_await AskHaproxy(socket_path, question, deadline - clock());
    if (!text) continue;
    if (auto services = ParsePublished(*text)) published[pid] = *std::move(services);
  }
}

// All workers of this HAProxy; none at all when there is no HAProxy. Nothing when one that is there does not
// tell.
awaitable<std::optional<std::vector<WorkerStats>>> DoorTelemetry::Impl::AskWorkers(Time deadline) {
  if (clock() >= deadline) co_return std::nullopt;
  const std::string socket_path = MasterSocketPath(config);
  const auto question = [](pid_t pid) {
    return fmt::format("@!{0} show stat -1 2 -1;@!{0} show table {1}", pid, kBudgetTable);
  };
  // Nearly always the worker is the one of the last second: then one question tells all.
  const std::string both = known_worker == 0 ? "show proc" : "show proc;" + question(known_worker);
  const Result<std::string> answer = co_await AskHaproxy(socket_path, both, deadline - clock());
  const std::size_t stats_at = answer ? std::min(answer->find(kStatsHead), answer->size()) : 0;
  const std::optional<HaproxyProcesses> processes =
      answer ? ParseProcesses(answer->substr(0, stats_at)) : std::nullopt;
  std::vector<WorkerStats> workers;
  if (!processes) {
    known_worker = 0;
    if (RunningMaster(config) == 0) co_return workers;
    co_return std::nullopt;
  }
  const bool known = std::exchange(known_worker, processes->worker) == processes->worker;
  std::vector<pid_t> pids = processes->old_workers;
  if (pids.size() > kOldWorkersReadMax) pids.resize(kOldWorkersReadMax);
  pids.push_back(processes->worker);
  for (const pid_t pid : pids) {
    const bool is_told = known && pid == processes->worker && stats_at < answer->size();
    const Time now = clock();
    if (!is_told && now >= deadline) co_return std::nullopt;
    Result<std::string> text;
    if (is_told) {
      text = answer->substr(stats_at);
    } else {
      text = co_await AskHaproxy(socket_path, question(pid), deadline - now);
    }
    Result<std::vector<BackendStats>> backends = text ? ParseWorker(*text) : std::unexpected(text.error());
    if (backends) {
      workers.push_back({pid, std::move(*backends)});
    } else if (pid == processes->worker) {
      co_return std::nullopt;
    }
    // An old one may have ended since.
  }
  co_return workers;
}

}  // namespace hs

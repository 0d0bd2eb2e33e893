#include "runtime/door/use_meter.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <map>
#include <utility>

#include "base/text.h"
#include "runtime/door/control.h"
#include "runtime/door/files.h"
#include "runtime/door/starting.h"
#include "runtime/door/waiting.h"

namespace hs {
namespace {

constexpr Duration kUseAsk = 2s;

}  // namespace

struct UseMeter::Impl {
  boost::asio::awaitable<void> Round();
  // False: a worker did not answer.
  boost::asio::awaitable<bool> Ask(DoorConfig config);
  void Read(pid_t worker, std::string_view text);

  boost::asio::io_context& io;
  std::vector<std::string> dirs;
  std::function<void(ServicesUsed)> take;
  std::map<std::string, std::string, std::less<>> services{};  // by the name of a replica's server
  std::map<std::string, std::string> totals{}, before{};  // of connections, by worker, backend and server
  ServicesUsed used{};
  bool asking = false;
  bool had_sleepers = false;
};

// The first columns never change (management.txt, 9.1): pxname, svname, scur as the fifth and stot as the eighth.
void UseMeter::Impl::Read(pid_t worker, std::string_view text) {
  while (!text.empty()) {
    std::string_view line = TakeUpTo(text, '\n');
    std::array<std::string_view, 8> fields;
    for (std::string_view& field : fields) field = TakeUpTo(line, ',');
    const auto service = services.find(fields[1]);
    if (service == services.end() || fields[7] == "0") continue;
    const std::string key = fmt::format("{}/{}/{}", worker, fields[0], fields[1]);
    totals[key] = fields[7];
    if (fields[4] != "0" || before[key] != fields[7]) used.services.push_back(service->second);
  }
}

boost::asio::awaitable<bool> UseMeter::Impl::Ask(DoorConfig config) {
  if (services.empty() || RunningMaster(config) == 0) co_return true;
  const std::optional<HaproxyProcesses> processes = co_await AskProcesses(config, kUseAsk);
  if (!processes) co_return false;
  std::vector<pid_t> workers = processes->old_workers;
  workers.push_back(processes->worker);
  for (const pid_t worker : workers) {
    const std::string question = fmt::format("@!{} show stat -1 4 -1", worker);
    const Result<std::string> text = co_await AskHaproxy(MasterSocketPath(config), question, kUseAsk);
    if (!text || !text->starts_with("# pxname") || !text->ends_with("\n\n")) co_return false;
    Read(worker, *text);
  }
  co_return true;
}

boost::asio::awaitable<void> UseMeter::Impl::Round() {
  before = std::exchange(totals, {});
  used.measured = true;
  for (const std::string& dir : dirs) {
    DoorConfig config;
    config.dir = dir;
    const bool answered = co_await Ask(config);
    used.measured = used.measured && answered;
  }
  if (!used.measured) totals.merge(before);
  asking = false;
  if (take) take(std::exchange(used, {}));
}

UseMeter::UseMeter(boost::asio::io_context& io, std::vector<std::string> dirs,
                   std::function<void(ServicesUsed)> take)
    : impl_(std::make_shared<Impl>(Impl{io, std::move(dirs), std::move(take)})) {}

UseMeter::~UseMeter() { impl_->take = nullptr; }

void UseMeter::Look(const DoorTable& table) {
  if (impl_->asking) return;
  // One round follows the last such service, so that the node forgets it.
  const bool has_sleepers = HasSleepers(table);
  if (!std::exchange(impl_->had_sleepers, has_sleepers) && !has_sleepers) return;
  impl_->services.clear();
  for (const DoorService& service : table.services) {
    if (!service.may_sleep) continue;
    for (const DoorServer& server : service.local) impl_->services[server.name] = service.name;
  }
  impl_->asking = true;
  boost::asio::co_spawn(
      impl_->io, [impl = impl_] { return impl->Round(); }, boost::asio::detached);
}

}  // namespace hs

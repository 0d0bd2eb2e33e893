#include "runtime/engines/engine_host.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cerrno>
#include <cstring>
#include <utility>

#include "runtime/agent/clock.h"
#include "runtime/engines/etcd_driver.h"
#include "runtime/engines/fence_file.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

constexpr Duration kFenceCallTimeout = 4s;

std::optional<FenceKey> CallForFence(EtcdClient& client, const CallFence& call) {
  const std::string key = "fence/" + call.service;
  const auto& expected = call.ask.expected;
  const EtcdAnswer answer =
      expected ? client.Swap(key, {.generation = expected->generation, .revision = expected->revision},
                             call.ask.value, kFenceCallTimeout)
               : client.Get(key, kFenceCallTimeout);
  if (answer.outcome == EtcdOutcome::kUnknown || answer.outcome == EtcdOutcome::kNoEtcd) return std::nullopt;
  return FenceKey{answer.generation, answer.revision, answer.value};
}

// Why it failed; empty: it did not.
std::string WriteFenceFile(const std::filesystem::path& path, Time until) {
  ::mkdir(path.parent_path().c_str(), 0700);
  const std::string text =
      fmt::format("{:020}\n", std::max<std::int64_t>(0, ToMs(until.time_since_epoch() - kMonotonicShift)));
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file && ::pwrite(file.get(), text.data(), text.size(), 0) == static_cast<ssize_t>(text.size()))
    return {};
  return fmt::format("x-singleton: fence: {} cannot be written: {}", path.string(), std::strerror(errno));
}

}  // namespace

EngineHost::EngineHost(boost::asio::io_context& loop, std::string data_directory,
                       std::unique_ptr<EngineDriver> bus, std::function<void(BoxInput)> answer)
    : loop_(loop),
      data_directory_(std::move(data_directory)),
      answer_(std::move(answer)),
      engines_{Governed{std::make_unique<EtcdDriver>(data_directory_)}, Governed{std::move(bus)}} {}

// Where no thread can be made, the work runs here.
std::future<void> EngineHost::Beside(std::function<BoxInput()> work) {
  std::future<void> call =
      std::async(std::launch::async | std::launch::deferred, [this, work = std::move(work)] {
        boost::asio::post(loop_, [this, result = work()] { answer_(result); });
      });
  if (call.wait_for(0s) == std::future_status::deferred) call.wait();
  return call;
}

void EngineHost::Do(FollowEngine& follow) {
  if (closed_) return;
  Governed& engine = engines_.at(static_cast<std::size_t>(follow.engine));
  engine.call = Beside([driver = engine.driver.get(), order = std::move(follow)]() -> BoxInput {
    EngineDriver::Seen seen = driver->Follow(order.facts, order.change);
    return EngineFollowed{order.engine, std::move(seen.status), std::move(seen.listed),
                          std::move(seen.decisions)};
  });
}

void EngineHost::Do(WriteFence& write) {
  answer_(
      FenceWritten{write.service, WriteFenceFile(FenceFile(data_directory_, write.service), write.until)});
}

void EngineHost::Do(CallFence& call) {
  if (closed_) return;
  FenceClient& client = fences_.try_emplace(call.service, data_directory_).first->second;
  client.call = Beside([&etcd = client.etcd, order = std::move(call)]() -> BoxInput {
    return FenceCalled{order.service, CallForFence(etcd, order)};
  });
}

void EngineHost::Do(ForgetFence& forget) {
  ::unlink(FenceFile(data_directory_, forget.service).c_str());
  fences_.erase(forget.service);
}

void EngineHost::Close() {
  closed_ = true;
  for (Governed& engine : engines_) {
    if (engine.call.valid()) engine.call.wait();
    engine.driver->Leave();
  }
}

}  // namespace hs

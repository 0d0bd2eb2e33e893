#include "runtime/engines/fence_host.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "runtime/agent/clock.h"
#include "runtime/engines/fence_file.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

constexpr Duration kFenceCallTimeout = 4s;

std::optional<FenceKey> CallForFence(EtcdClient& client, const std::string& service,
                                     const FenceLease::Ask& ask) {
  const std::string key = "fence/" + service;
  const EtcdAnswer answer =
      ask.expected
          ? client.Swap(key, {.generation = ask.expected->generation, .revision = ask.expected->revision},
                        ask.value, kFenceCallTimeout)
          : client.Get(key, kFenceCallTimeout);
  if (answer.outcome == EtcdOutcome::kUnknown || answer.outcome == EtcdOutcome::kNoEtcd) return std::nullopt;
  return FenceKey{answer.generation, answer.revision, answer.value};
}

}  // namespace

bool FenceHost::busy() const {
  return std::ranges::any_of(entries_, [](const auto& entry) { return entry.second.call.busy(); });
}

bool FenceHost::TellShims(const std::string& service, Entry& entry) const {
  const std::optional<Time> until = entry.lease.until();
  if (!until || until == entry.written) return true;
  const std::filesystem::path path = FenceFile(data_directory_, service);
  ::mkdir(path.parent_path().c_str(), 0700);
  const std::string text =
      fmt::format("{:020}\n", std::max<std::int64_t>(0, ToMs(until->time_since_epoch() - kMonotonicShift)));
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file || ::pwrite(file.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size())) {
    entry.write_error =
        fmt::format("x-singleton: fence: {} cannot be written: {}", path.string(), std::strerror(errno));
    return false;
  }
  entry.written = until;
  entry.write_error.clear();
  return true;
}

std::vector<FenceHold> FenceHost::Step(Time now, const std::vector<std::string>& services,
                                       const EngineFacts& facts, std::vector<Decision>& decisions) {
  for (const std::string& service : services) entries_.try_emplace(service, data_directory_, self_, boot_);
  std::vector<FenceHold> holds;
  for (auto& [service, entry] : entries_) {
    const bool wanted = std::ranges::binary_search(services, service);
    if (const auto answer = entry.call.Take()) entry.lease.Answered(ReadClocks().mono, *answer);
    auto ask = entry.lease.Step(now, wanted, OpenRoster(facts.rosters));
    const bool told = TellShims(service, entry);
    if (ask && (told || wanted)) {
      entry.call.Start([&client = entry.client, name = service, call = *std::move(ask)] {
        return CallForFence(client, name, call);
      });
    } else if (ask) {
      entry.lease.Answered(now, std::nullopt);
    }
    if (auto news = entry.lease.TakeNews(now, service, facts)) decisions.push_back(*std::move(news));
    if (wanted)
      holds.push_back(told ? entry.lease.HoldOf(now, service, facts)
                           : FenceHold{service, false, entry.write_error});
  }
  std::erase_if(entries_, [this](const auto& entry) {
    if (entry.second.lease.IsDone()) ::unlink(FenceFile(data_directory_, entry.first).c_str());
    return entry.second.lease.IsDone();
  });
  return holds;
}

}  // namespace hs

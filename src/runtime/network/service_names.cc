#include "runtime/network/service_names.h"

#include <boost/asio/post.hpp>
#include <filesystem>
#include <utility>

#include "core/door/door_table.h"
#include "core/network/names.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr Duration kKernelDrainLook = 250ms;

}  // namespace

ServiceNames::ServiceNames(boost::asio::io_context& io, NamesConfig proxy, OnProblem on_problem)
    : io_(io),
      on_problem_(on_problem),
      proxy_(io, std::move(proxy), std::move(on_problem), [this](const NamesTable& table) { Open(table); }) {}

ServiceNames::~ServiceNames() {
  *live_ = false;
  if (thread_) thread_->join();
}

Result<std::uint16_t> ServiceNames::Prepare(NetworkOptions network) {
  const Result<NamesConfig> config = proxy_.Prepare();
  if (!config) return std::unexpected(config.error());
  network.outbound_port = config->outbound_port;
  network.proxy_config = ConfigPath(config->haproxy);
  network.published_at = config->haproxy.door.ip;
  // For the carrier, which listens there for datagrams (carrier/carrier.h).
  std::error_code error;
  std::filesystem::create_directories(network.dir, error);
  (void)ReplaceFile(network.dir / "inbound",
                    Endpoint{config->haproxy.inbound_ip, config->inbound_port}.ToString(), 0640);
  node_ = network.node;
  network_ = std::make_shared<NetworkHost>(std::move(network));
  return config->inbound_port;
}

void ServiceNames::Begin() {
  if (thread_) return;
  thread_.emplace(1);
  watch_.emplace(network_, node_);
}

void ServiceNames::SetSelfFiltering(std::set<std::string> services) {
  if (watch_) watch_->SetSelfFiltering(std::move(services));
}

void ServiceNames::See(std::vector<CarrierBox> boxes, std::uint64_t relayed) {
  const bool relays = std::exchange(relayed_, relayed) != relayed;
  if (boxes == boxes_ && !relays) return;
  boxes_ = boxes;
  Begin();
  boost::asio::post(*thread_, [network = network_, boxes = std::move(boxes), relays]() mutable {
    network->See(std::move(boxes), relays);
  });
}

void ServiceNames::Apply(DoorTable table) {
  if (!thread_ && !HasNames(table)) return;
  Begin();
  next_ = std::move(table);
  if (!std::exchange(working_, true)) Work();
}

void ServiceNames::EnableKernelCalls(bool enabled) {
  if (std::exchange(kernel_calls_, enabled) == enabled) return;
  Begin();
  boost::asio::post(*thread_, [network = network_, enabled] { network->EnableKernelCalls(enabled); });
}

void ServiceNames::WhenIdle(std::string server, std::function<void()> done) {
  const std::optional<ReplicaId> id = ReplicaOf(server);
  proxy_.WhenIdle(std::move(server), [this, id, done = std::move(done)] {
    if (!id || !thread_) return done();
    AwaitKernelCalls(*id, done);
  });
}

void ServiceNames::AwaitKernelCalls(ReplicaId id, std::function<void()> done) {
  boost::asio::post(*thread_, [this, live = live_, id, done = std::move(done)] {
    boost::asio::post(io_, [this, live, id, done, busy = network_->HasKernelCalls(id)] {
      if (!*live) return;
      if (!busy) return done();
      const auto pause = std::make_shared<boost::asio::steady_timer>(io_, kKernelDrainLook);
      pause->async_wait([this, live, id, done, pause](const boost::system::error_code&) {
        if (*live) AwaitKernelCalls(id, done);
      });
    });
  });
}

void ServiceNames::Forget(ReplicaId id) {
  if (thread_) boost::asio::post(*thread_, [network = network_, id] { network->Detach(id); });
}

// The newest table; those that came meanwhile are overtaken.
void ServiceNames::Work() {
  boost::asio::post(*thread_, [this, live = live_, table = *std::exchange(next_, std::nullopt)] {
    std::string problem;
    NamesTable named = network_->Name(table, problem);
    boost::asio::post(
        io_, [this, live, named = std::move(named), problem, clashing = network_->TakeClashing()]() mutable {
          if (!*live) return;
          for (const ReplicaId id : clashing) on_clash_(id);
          if (problem != problem_) on_problem_(problem_ = problem);
          proxy_.Apply(std::move(named));
          working_ = next_.has_value();
          if (working_) Work();
        });
  });
}

void ServiceNames::Shutdown(std::function<void()> done) {
  // A table that comes later, or is at work, would make the network anew.
  *std::exchange(live_, std::make_shared<bool>(true)) = false;
  working_ = true;
  watch_.reset();
  if (!thread_) thread_.emplace(1);
  proxy_.Shutdown([this, live = live_, done = std::move(done)]() mutable {
    if (!*live) return;
    boost::asio::post(*thread_, [this, done = std::move(done)]() mutable {
      network_->Clear();
      boost::asio::post(io_, std::move(done));
    });
  });
}

void ServiceNames::Open(const NamesTable& table) {
  std::set<std::string> served;
  for (const NamedService& service : table.services)
    if (IsServed(service)) served.insert(service.name);
  if (!working_ && table == proxy_.table())
    boost::asio::post(*thread_, [network = network_] { network->RecordProxyCurrent(); });
  boost::asio::post(*thread_, [network = network_, served = std::move(served)] { network->Open(served); });
}

}  // namespace hs

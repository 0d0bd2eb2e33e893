#include "runtime/process/process_host.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/container/memory_groups.h"
#include "runtime/container/network_mounts.h"
#include "runtime/os/spawn.h"
#include "runtime/process/host_impl.h"
#include "runtime/process/launch.h"

namespace hs {

ProcessHost::Impl::Impl(asio::io_context& io, ProcessHostOptions options, std::function<void(Input)> report)
    : io_(io),
      options_(std::move(options)),
      report_(std::move(report)),
      cgroups_(options_.node, options_.use_cgroups),
      ports_(options_.node) {
  for (std::filesystem::path* path : {&options_.data_dir, &options_.shim})
    *path = std::filesystem::absolute(*path);
  containers_ = std::make_shared<ContainerRunner>(ContainersOf(options_));
  binds_ = BindsFor(options_);
}

void ProcessHost::Impl::Shutdown() {  // handlers that are still queued find the host gone; processes run on
  closed_ = true;
  entries_.clear();
  layers_.stop();  // a layer that waits to be unpacked does not keep the agent from ending
  layers_.join();
  disk_.join();
  syncing_.stop();
  syncing_.join();
}

const ServiceSpec* ProcessHost::Impl::SpecOf(ReplicaId id) const {
  return entries_.contains(id) ? &entries_.at(id)->spec : nullptr;
}

Endpoint ProcessHost::Impl::ShimPort() const {
  const auto lacks = [](const auto& entry) { return entry.second->busy && entry.second->lacks_shim_port; };
  return std::ranges::any_of(entries_, lacks) ? Endpoint{} : shim_socket_.address();
}

std::filesystem::path ProcessHost::Impl::LogDir(ReplicaId id) const {
  const ReplicaDir dir(options_.data_dir, id);
  std::error_code error;
  const std::filesystem::path ended =
      std::filesystem::exists(dir.path(), error) ? std::filesystem::path() : dir.FindEnded();
  return ended.empty() ? dir.path() : ended;
}

ReplicaEntry* ProcessHost::Impl::Find(ReplicaId id) {
  const auto it = entries_.find(id);
  return it == entries_.end() ? nullptr : it->second.get();
}

void ProcessHost::Impl::Report(Input input) {
  asio::post(io_, [self = weak_from_this(), input = std::move(input)]() mutable {
    if (const auto host = self.lock(); host && !host->closed_) host->report_(std::move(input));
  });
}

void ProcessHost::Impl::ReportAll(std::vector<Input> news) {
  for (Input& input : news) Report(std::move(input));
}

void ProcessHost::Impl::FollowSpec(ReplicaId id, ReplicaEntry& entry) const {
  entry.memory_kills.SetSpec(entry.spec, IsGrouped(entry.spec) ? GroupOf(options_.node, id) : "");
}

const std::string& ProcessHost::Impl::UserOf(const ServiceSpec& spec) const {
  return spec.user.empty() ? options_.work_user : spec.user;
}

ProcessHost::ProcessHost(asio::io_context& io, ProcessHostOptions options, std::function<void(Input)> report)
    : impl_(std::make_shared<Impl>(io, std::move(options), std::move(report))) {}
ProcessHost::~ProcessHost() { impl_->Shutdown(); }

std::vector<AdoptedReplica> ProcessHost::Scan(std::vector<std::string>* problems) {
  return impl_->Scan(problems);
}
void ProcessHost::Start(const StartReplica& order) { impl_->Start(order); }
void ProcessHost::Signal(const SignalReplica& order) {
  impl_->Pace([impl = impl_.get(), order] { impl->Signal(order); });
}
void ProcessHost::Kill(const KillReplica& order) {
  impl_->Pace([impl = impl_.get(), id = order.id] { impl->Kill(id); });
}
void ProcessHost::Forget(const ForgetReplica& order) { impl_->Forget(order.id); }
void ProcessHost::Evict(ReplicaId id, pid_t shim, const std::string& cause) { impl_->Evict(id, shim, cause); }
void ProcessHost::CountMemoryKills() { impl_->CountMemoryKills(); }
void ProcessHost::Abandon() { impl_->Abandon(); }
Result<SpawnRequest> ProcessHost::ExecRequest(ReplicaId id, const std::vector<std::string>& command,
                                              const std::string& user, bool terminal,
                                              const std::vector<std::string>& variables,
                                              const std::string& directory) const {
  return impl_->ExecRequest(id, command, user, terminal, variables, directory);
}
const ServiceSpec* ProcessHost::SpecOf(ReplicaId id) const { return impl_->SpecOf(id); }
Result<ReplicaAccess> ProcessHost::AccessTo(ReplicaId id) const { return impl_->AccessTo(id); }
std::shared_ptr<ProcessBinds> ProcessHost::binds() const { return impl_->binds(); }
std::shared_ptr<ContainerRunner> ProcessHost::containers() const { return impl_->containers(); }
std::vector<std::string> ProcessHost::UsersOf(const std::string& volume) const {
  return impl_->UsersOf(volume);
}
void ProcessHost::Probe(const ProbeReplica& order) { impl_->Probe(order); }
std::vector<RunningReplica> ProcessHost::Running() const { return impl_->Running(); }
void ProcessHost::ContinueShims() { impl_->ContinueShims(); }
Endpoint ProcessHost::ShimPort() const { return impl_->ShimPort(); }
void ProcessHost::SetDoorUrl(std::string url) { impl_->SetDoorUrl(std::move(url)); }
std::string ProcessHost::Containment() const { return impl_->Containment(); }
std::string ProcessHost::WeakContainment() const { return impl_->WeakContainment(); }
std::filesystem::path ProcessHost::LogDir(ReplicaId id) const { return impl_->LogDir(id); }

}  // namespace hs

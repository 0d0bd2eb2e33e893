#include "runtime/exec/one_offs.h"

#include <errno.h>
#include <fmt/format.h>
#include <signal.h>
#include <string.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "api/exec/exec_frames.h"
#include "base/size_text.h"
#include "core/model/architecture.h"
#include "core/model/places.h"
#include "runtime/container/groups.h"
#include "runtime/container/memory_groups.h"
#include "runtime/exec/exec_session.h"
#include "runtime/os/fd.h"
#include "runtime/process/cgroup.h"
#include "runtime/process/file_tree.h"
#include "runtime/process/launch.h"
#include "runtime/process/one_off_id.h"
#include "runtime/process/preparation.h"

namespace hs {
namespace {

constexpr Duration kAdmitPause = 20ms;
constexpr int kAdmitTriesBeforeNote = 50;
constexpr int kAdmitTriesMax = 3000;
constexpr Duration kEndLookPause = 10ms;
constexpr int kEndLooksMax = 300;  // the shim needs one second
constexpr std::size_t kEarlyInputFull = 256 << 10;
constexpr std::size_t kOneOffThreads = 4;

// Blocks until its processes have ended, for 3 s at most.
void RemoveOneOff(const OneOffHost& host, ReplicaId id) {
  const ReplicaDir dir(host.hosting.data_dir, id);
  int looks = 0;
  const auto pause = [&looks] {
    std::this_thread::sleep_for(kEndLookPause);
    return ++looks < kEndLooksMax;
  };
  while (dir.IsLocked() && pause()) continue;
  const std::filesystem::path group = host.containers->CgroupOf(id);
  CgroupTree::Kill(group);
  std::error_code unknown;
  do {
    host.containers->Clear(id);
  } while (!group.empty() && std::filesystem::exists(group, unknown) && pause());
  host.hosting.detach(id);
  RemoveTree(dir.path());
}

Result<SpawnRequest> OneOffRequest(const OneOffHost& host, const StartReplica& order,
                                   const ExecCommand& command, Prepared& prepared) {
  if (!prepared.error.empty()) return BadInput(prepared.error);
  const ProcessHostOptions& options = host.hosting;
  const ServiceSpec& spec = *order.spec;
  const ReplicaDir dir(options.data_dir, order.id);
  if (spec.container) {
    prepared.container.place.terminal = command.tty;
    auto launch = host.containers->LaunchOf(
        dir.path(), order.id, WithVariables(spec, options.variables(spec)), std::move(prepared.container));
    if (!launch) return std::unexpected(launch.error());
    std::erase(launch->argv, "--detach");
    return SpawnRequest{std::move(launch->argv), std::move(launch->environment)};
  }
  const LaunchPlace place{
      .shim = options.shim,
      .dir = dir.path(),
      .run_as = prepared.run_as,
      .cgroup = IsGrouped(spec) ? host.containers->CgroupOf(order.id) : std::filesystem::path(),
      .open_files = options.open_files,
      .facts = {order.id,
                {IpAddress::V4(127, 0, 0, 1), 0},
                options.door_url,
                options.node_name,
                options.variables(spec)},
      .secrets = SecretsRootOf(options.node),
      .group = GroupOf(options.node, order.id)};
  Result<SpawnRequest> request = ReplicaRequest(spec, place, prepared.names, prepared.binds);
  if (request && command.tty) SetVariables(*request, {kTerminalKind});
  if (request) SetVariables(*request, command.environment);
  return request;
}

// Passes the program's frames on, but for the last one, which `ended` gets.
class LastFrameHolder final : public ByteSink {
 public:
  LastFrameHolder(std::shared_ptr<ByteSink> out, std::function<void(std::string)> ended)
      : out_(std::move(out)), ended_(std::move(ended)) {}
  bool Write(std::string_view frame) override {
    if (!frame.starts_with('x') && !frame.starts_with('f')) return out_->Write(frame);
    last_ = frame;
    return true;
  }
  bool Full() const override { return out_->Full(); }
  void OnRoom(std::function<void()> resume) override { out_->OnRoom(std::move(resume)); }
  void OnGone(std::function<void()> gone) override { out_->OnGone(std::move(gone)); }
  void End() override {
    if (const auto ended = std::exchange(ended_, nullptr)) ended(last_);
  }

 private:
  std::shared_ptr<ByteSink> out_;
  std::function<void(std::string)> ended_;
  std::string last_;
};

}  // namespace

struct OneOffs::Shared {
  Shared(boost::asio::io_context& the_io, OneOffHost the_host) : io(the_io), host(std::move(the_host)) {}
  boost::asio::io_context& io;
  OneOffHost host;
  std::map<ReplicaId, std::shared_ptr<Session>> sessions;  // until all of each is removed
  boost::asio::thread_pool disk{kOneOffThreads};
};

class OneOffs::Session final : public ByteSink, public std::enable_shared_from_this<Session> {
 public:
  Session(Shared& shared, ExecCommand command, ReplicaId id, std::shared_ptr<ByteSink> out)
      : shared_(shared), command_(std::move(command)), out_(std::move(out)), pause_(shared.io) {
    order_.id = id;
  }

  const ServiceSpec* spec() const { return order_.spec.get(); }  // null until it is admitted

  void Admit(int tries) {
    if (stopped_) return Finish("");
    Result<StartReplica> admitted = shared_.host.admit(command_.name);
    if (admitted) return Prepare(*std::move(admitted));
    const Error& error = admitted.error();
    if (error.reaction != Reaction::kRetryLater || tries == kAdmitTriesMax)
      return Finish(ExecFrame('f', error.message));
    if (tries == kAdmitTriesBeforeNote)
      out_->Write(
          ExecFrame('r', fmt::format("homeostat: waiting: {}{}\n", error.message, command_.tty ? "\r" : "")));
    pause_.expires_after(kAdmitPause);
    pause_.async_wait([weak = weak_from_this(), tries](const boost::system::error_code& cancelled) {
      const auto self = weak.lock();
      if (self && !cancelled) self->Admit(tries + 1);
    });
  }

  // `why`: for the caller, in place of the exit code.
  void Stop(const std::string& why) {
    if (std::exchange(stopped_, true)) return;
    why_stopped_ = why;
    lifeline_.Close();
  }

  // ---- what the caller says
  bool Write(std::string_view bytes) override {
    // Never false: that would close the connection before the last frame is sent.
    if (program_) program_->Write(bytes);
    if (!program_ && !finished_) early_ += bytes;
    return true;
  }
  bool Full() const override { return program_ ? program_->Full() : early_.size() >= kEarlyInputFull; }
  void OnRoom(std::function<void()> resume) override {
    if (program_) return program_->OnRoom(std::move(resume));
    if (!Full()) return resume();
    resume_.push_back(std::move(resume));
  }
  void OnGone(std::function<void()> /*gone*/) override {}
  void End() override { Stop("its client has disconnected"); }

 private:
  // `work` runs on a disk thread, then `then` on the loop.
  void OnDisk(std::function<void()> work, std::function<void(Session&)> then) {
    boost::asio::post(shared_.disk, [&io = shared_.io, weak = weak_from_this(), work = std::move(work),
                                     then = std::move(then)] {
      work();
      boost::asio::post(io, [weak, then] {
        if (const auto self = weak.lock()) then(*self);
      });
    });
  }

  void Prepare(StartReplica admitted) {
    order_.spec =
        std::make_shared<const ServiceSpec>(OneOffSpec(*admitted.spec, command_, OwnArchitecture()));
    order_.secrets = std::move(admitted.secrets);
    auto prepared = std::make_shared<Prepared>();
    OnDisk(
        [&host = shared_.host, order = order_, prepared] {
          const std::string& user = order.spec->user.empty() ? host.hosting.work_user : order.spec->user;
          *prepared = PrepareOnDisk(ReplicaDir(host.hosting.data_dir, order.id), order, "one-off\n", user,
                                    *host.binds, *host.containers);
        },
        [prepared](Session& self) { self.Launch(std::move(*prepared)); });
  }

  void Launch(Prepared prepared) {
    if (stopped_) return Remove("");
    Result<SpawnRequest> request = OneOffRequest(shared_.host, order_, command_, prepared);
    if (!request) return Remove(ExecFrame('f', request.error().message));
    std::optional<PipeEnds> lifeline = MakePipe();
    if (!lifeline) return Remove(ExecFrame('f', fmt::format("cannot create a pipe: {}", strerror(errno))));
    lifeline_ = std::move(lifeline->write);
    request->argv.insert(request->argv.begin() + 1, "--attached");
    request->fd3 = lifeline->read.get();
    request->fd4 = prepared.lock.get();
    const auto terminal =
        command_.tty ? std::optional(TerminalSize{command_.rows, command_.columns}) : std::nullopt;
    const auto ended = [weak = weak_from_this()](std::string last) {
      if (const auto self = weak.lock()) self->Remove(std::move(last));
    };
    machine_kills_ = KernelKillsIn("");
    program_ =
        StartExec(shared_.io, std::move(request), terminal, std::make_shared<LastFrameHolder>(out_, ended));
    program_->Write(std::exchange(early_, {}));
    for (auto& resume : std::exchange(resume_, {})) program_->OnRoom(std::move(resume));
  }

  // A plain process may have no group of its own, and a container's group may have gone with it.
  void TellOfKernelKill() {
    const std::optional<std::uint64_t> own = KernelKillsIn(GroupOf(shared_.host.hosting.node, order_.id));
    if (own ? *own == 0 : KernelKillsIn("") == machine_kills_) return;
    const std::uint64_t limit = order_.spec->limits.memory_bytes;
    out_->Write(ExecFrame(
        'r', fmt::format("homeostat: the kernel killed the command for lack of memory{}{}\n",
                         limit == 0 ? "" : "; its limit is " + SizeText(limit), command_.tty ? "\r" : "")));
  }

  void Remove(std::string last) {
    if (stopped_) last.clear();
    if (last == ExecFrame('x', std::to_string(128 + SIGKILL))) TellOfKernelKill();
    lifeline_.Close();
    OnDisk([&host = shared_.host, id = order_.id] { RemoveOneOff(host, id); },
           [last = std::move(last)](Session& self) { self.Finish(last); });
  }

  // `last`: the frame; empty: it was stopped.
  void Finish(const std::string& last) {
    const auto keep = shared_from_this();
    finished_ = true;
    early_.clear();
    shared_.sessions.erase(order_.id);
    out_->Write(last.empty() ? ExecFrame('f', "the command was terminated: " + why_stopped_) : last);
    out_->End();
    for (auto& resume : std::exchange(resume_, {})) resume();
  }

  Shared& shared_;
  ExecCommand command_;
  std::shared_ptr<ByteSink> out_;
  boost::asio::steady_timer pause_;
  StartReplica order_;
  Fd lifeline_;
  std::shared_ptr<ByteSink> program_;
  std::string early_;  // the caller's frames, until the program runs
  std::vector<std::function<void()>> resume_;
  std::string why_stopped_;
  std::optional<std::uint64_t> machine_kills_;  // at the launch
  bool stopped_ = false;
  bool finished_ = false;
};

ServiceSpec OneOffSpec(const ServiceSpec& service, const ExecCommand& command,
                       const std::string& architecture) {
  ServiceSpec spec = StartingIn(AsVariant(service, architecture), command.directory);
  spec.command = command.command;
  if (!command.user.empty()) spec.user = command.user;
  if (!spec.container) return spec;
  for (ImageLayers& variant : spec.container->layers) {
    variant.command.clear();
    variant.environment.clear();
  }
  spec.container->init = true;  // as process 1 the command would ignore Ctrl-C and SIGTERM
  spec.container->tty = false;  // its input is the caller's
  std::vector<std::string> given = command.environment;
  if (command.tty) given.insert(given.begin(), kTerminalKind);
  std::map<std::string, std::string> variables(spec.environment.begin(), spec.environment.end());
  for (const std::string& variable : given) {
    const std::size_t equals = variable.find('=');
    variables[variable.substr(0, equals)] = variable.substr(equals + 1);
  }
  spec.environment.assign(variables.begin(), variables.end());
  return spec;
}

OneOffs::OneOffs(boost::asio::io_context& io, OneOffHost host)
    : shared_(std::make_shared<Shared>(io, std::move(host))) {
  ProcessHostOptions& options = shared_->host.hosting;
  for (std::filesystem::path* path : {&options.data_dir, &options.shim})
    *path = std::filesystem::absolute(*path);
  std::error_code error;
  for (std::filesystem::directory_iterator it(options.data_dir / "replicas", error), end; !error && it != end;
       it.increment(error)) {
    const std::optional<ReplicaId> id = ReplicaDir::IdOf(it->path().filename());
    if (id && IsOneOff(*id))
      boost::asio::post(shared_->disk, [&own = shared_->host, left = *id] { RemoveOneOff(own, left); });
  }
}

OneOffs::~OneOffs() {
  for (const auto& [id, session] : shared_->sessions) session->Stop("the agent on its box is exiting");
  shared_->disk.stop();
  shared_->disk.join();
  for (const auto& [id, session] : shared_->sessions) RemoveOneOff(shared_->host, id);
}

std::shared_ptr<ByteSink> OneOffs::Start(const ExecCommand& command, ReplicaId id,
                                         std::shared_ptr<ByteSink> out) {
  auto session = std::make_shared<Session>(*shared_, command, id, std::move(out));
  shared_->sessions.emplace(id, session);
  session->Admit(0);
  return session;
}

std::vector<std::string> OneOffs::UsersOf(const std::string& volume) const {
  std::vector<std::string> users;
  for (const auto& [id, session] : shared_->sessions) {
    const ServiceSpec* spec = session->spec();
    if (spec != nullptr && MountsVolume(*spec, volume)) users.push_back(ReplicaName(spec->name, id));
  }
  return users;
}

std::vector<std::string> OneOffs::Volumes() const {
  std::vector<std::string> volumes;
  for (const auto& [id, session] : shared_->sessions) {
    if (session->spec() == nullptr) continue;
    for (const DataPlace& place : PlacesOfService(*session->spec())) {
      if (place.kind == PlaceKind::kVolume) volumes.push_back(place.root);
    }
  }
  return volumes;
}

std::vector<std::pair<ReplicaId, std::string>> OneOffs::Services() const {
  std::vector<std::pair<ReplicaId, std::string>> services;
  for (const auto& [id, session] : shared_->sessions) {
    if (session->spec() != nullptr) services.emplace_back(id, session->spec()->name);
  }
  return services;
}

void OneOffs::End(ReplicaId id, const std::string& why) {
  if (const auto found = shared_->sessions.find(id); found != shared_->sessions.end())
    found->second->Stop(why);
}

const ServiceSpec& OneOffs::SpecOf(ReplicaId id) const { return *shared_->sessions.at(id)->spec(); }

}  // namespace hs

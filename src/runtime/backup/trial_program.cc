#include "runtime/backup/trial_program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/volumes/pipefail.h"
#include "core/volumes/trial.h"
#include "runtime/backup/before_back.h"
#include "runtime/backup/trial_order.h"
#include "runtime/backup/trial_sandbox.h"
#include "runtime/bundle/bundle.h"
#include "runtime/os/fd.h"
#include "runtime/os/run.h"
#include "runtime/process/log_reader.h"
#include "runtime/process/process_host.h"
#include "wire/codec.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::hours kTrialTimeMax{12};
constexpr Duration kTrialProbePause = 500ms;
constexpr std::size_t kTrialLinesShown = 10;

Time TrialTime() {
  return Time{} + std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

int FailTrial(const std::string& cause) {
  std::cout << cause << std::flush;
  return 1;
}

// Runs a program that reads the copy.
Result<void> ReadTrialCopy(const std::string& what, const SpawnRequest& program, const fs::path& copy) {
  const Fd input(open(copy.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input) return BadInput(fmt::format("{}: {}", copy.string(), std::strerror(errno)));
  const auto end =
      Run(program.argv, {.input_fd = input.get(), .environment = program.environment, .out_bytes_max = 0});
  if (!end) return std::unexpected(end.error());
  if (end->exit_code == 0) return {};
  std::string said = end->error.substr(0, end->error.find_last_not_of(" \t\r\n") + 1);
  said.erase(0, said.rfind('\n') + 1);
  return BadInput(
      fmt::format("{} ended with code {}{}{}", what, end->exit_code, said.empty() ? "" : ": ", said));
}

// Runs `by`. Its errors go to ours.
Result<DumpMeter> MeasureTrialResult(SpawnRequest by) {
  auto output = MakePipe();
  if (!output) return BadInput(fmt::format("`by` gets no pipe: {}", std::strerror(errno)));
  by.standard = {-1, output->write.get(), STDERR_FILENO};
  const Result<pid_t> started = SpawnProgram(by);
  if (!started) return std::unexpected(started.error());
  output->write.Close();
  Result<DumpMeter> meter = MeasureDump(output->read.get(), {});
  output->read.Close();
  int status = W_EXITCODE(0, SIGKILL);
  waitpid(*started, &status, 0);
  ProgramEnd end;
  end.SetStatus(status);
  if (end.exit_code == 0) return meter;
  return BadInput(fmt::format("the restore is not proven: `by` ended with code {}", end.exit_code));
}

Result<void> UnpackTrialCopy(const TrialOrder& order) {
  const fs::path volume = order.data_dir / "volumes" / order.volume, copy = order.data_dir / kTrialCopy;
  std::error_code error;
  fs::create_directories(volume, error);
  fs::permissions(volume, static_cast<fs::perms>(0755), error);
  SpawnRequest helper;
  helper.argv = {order.program_dir / "homeostat-bundle", "restore", volume, "-"};
  helper.environment = OwnEnvironment();
  if (auto read = ReadTrialCopy("unpacking the copy", helper, copy); !read) return read;
  fs::remove(copy, error);
  if (fs::is_empty(volume, error)) return BadInput("the copy is empty");
  return {};
}

ProcessHostOptions TrialHosting(const TrialOrder& order, const BundleStore& bundles) {
  ProcessHostOptions hosting;
  hosting.data_dir = order.data_dir;
  hosting.shim = order.program_dir / "homeostat-shim";
  hosting.node = order.node;
  hosting.node_name = order.node_name;
  hosting.encode_spec = [](const ServiceSpec& spec) { return EncodeServiceSpec(spec); };
  hosting.unpack = [bundles](const Digest& digest, const fs::path& into) {
    return bundles.Unpack(digest, into);
  };
  hosting.unpack_layer = [](const Digest&, const LayerTask&) -> Result<void> {
    return BadInput("a layer of the image is gone");
  };
  hosting.open_secret = [](const SecretDoc& secret) -> Result<std::string> { return secret.sealed; };
  hosting.allow_host_paths = order.allow_host_paths;
  hosting.work_user = order.work_user;
  hosting.use_cgroups = false;
  hosting.open_files = order.open_files;
  return hosting;
}

// The service of a trial. All calls block.
class TrialReplica {
 public:
  TrialReplica(const TrialOrder& order, const BundleStore& bundles)
      : order_(order),
        host_(loop_, TrialHosting(order, bundles), [this](const Input& input) { Take(input); }) {}

  Result<void> Try() {
    host_.Start({order_.id, std::make_shared<const ServiceSpec>(TrialSpec(order_.spec)), 0, order_.secrets});
    while (!address_ && ended_.empty()) loop_.run_one();
    Result<void> healthy = AwaitHealth();
    if (!IsDump(order_.copy)) return healthy;
    if (const auto replica = host_.AccessTo(order_.id);
        healthy && replica && AwaitRealServer(replica->pid, {}))
      healthy = AwaitHealth();
    if (!healthy) return BadInput("before the copy is read, " + healthy.error().message);
    const auto plan = std::ranges::find(order_.spec.copies, order_.volume, &CopyPlan::volume);
    if (plan == order_.spec.copies.end()) return BadInput("the service has no x-copies");
    const auto back =
        host_.ExecRequest(order_.id, WithPipefail(plan->back, PipeFailure::kFailsPipeline), "", false);
    if (!back) return std::unexpected(back.error());
    if (auto read = ReadTrialCopy("`back`", *back, order_.data_dir / kTrialCopy); !read) return read;
    if (healthy = AwaitHealth(); !healthy) return healthy;
    return Prove(*plan);
  }

  std::vector<std::string> LastLines() const { return ReadLog(host_.LogDir(order_.id), kTrialLinesShown); }

 private:
  Result<void> Prove(const CopyPlan& plan) {
    if (plan.by.empty()) return BadInput("a restore by `back` cannot be proven without `by`");
    const auto backup = MeasureDump(order_.data_dir / kTrialCopy, {});
    if (!backup) return std::unexpected(backup.error());
    const auto by = host_.ExecRequest(order_.id, WithPipefail(plan.by, PipeFailure::kFailsScript), "", false);
    if (!by) return std::unexpected(by.error());
    const auto again = MeasureTrialResult(*by);
    if (!again) return std::unexpected(again.error());
    return ProveRestore(*backup, *again);
  }

  void Take(const Input& input) {
    if (const auto* started = std::get_if<ReplicaStarted>(&input)) address_ = started->address;
    if (const auto* probed = std::get_if<ProbeResult>(&input)) probed_ = *probed;
    if (const auto* failed = std::get_if<ReplicaStartFailed>(&input))
      ended_ = "the service does not start: " + failed->reason;
    if (const auto* end = std::get_if<ReplicaExited>(&input)) {
      ended_ = end->term_signal != 0 ? fmt::format("the service was killed by signal {}", end->term_signal)
                                     : fmt::format("the service ended with code {}", end->exit_code);
      if (!end->reason.empty()) ended_ += ": " + end->reason;
    }
  }

  Result<void> AwaitHealth() {
    const HealthCheck& check = order_.spec.health;
    TrialHealth health(check, TrialTime());
    while (ended_.empty()) {
      probed_.reset();
      if (check.kind == HealthKind::kNone) {
        probed_.emplace().healthy = true;
      } else {
        host_.Probe({order_.id, 0, check, *address_});
      }
      while (!probed_) loop_.run_one();
      const auto verdict = health.Probed(TrialTime(), probed_->healthy, probed_->detail);
      loop_.run_for(kTrialProbePause);
      if (verdict && ended_.empty()) return *verdict;
    }
    return BadInput(ended_);
  }

  const TrialOrder& order_;
  boost::asio::io_context loop_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> waits_{loop_.get_executor()};
  std::optional<Endpoint> address_;
  std::optional<ProbeResult> probed_;
  std::string ended_;  // why it does not run
  ProcessHost host_;
};

[[noreturn]] void RunTrialInside(const TrialOrder& order) {
  Result<void> done = EnterTrialSandbox(order);
  if (done && !IsDump(order.copy)) done = UnpackTrialCopy(order);
  if (!done) _exit(FailTrial(done.error().message));
  const auto bundles = BundleStore::Open(order.data_dir / "bundles", order.program_dir / "homeostat-bundle");
  if (!bundles) _exit(FailTrial(bundles.error().message));
  TrialReplica replica(order, *bundles);
  done = replica.Try();
  if (done) _exit(0);
  for (const std::string& line : replica.LastLines()) std::cerr << line << '\n';
  _exit(FailTrial(done.error().message));
}

// This program once more, with the same order, as process 1.
Result<pid_t> StartTrialInside() {
  if (lseek(STDIN_FILENO, 0, SEEK_SET) != 0 || unshare(CLONE_NEWPID) != 0)
    return BadInput(fmt::format("the test gets no PID namespace: {}", std::strerror(errno)));
  SpawnRequest request;
  request.argv = {"/proc/self/exe", std::string(kTrialFlag)};
  request.environment = OwnEnvironment();
  request.group = ProcessGroup::kCallers;
  request.standard = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};
  return SpawnProgram(request);
}

// Returns the exit code after all processes of the trial are gone. `signals` are blocked.
int WatchTrial(const TrialOrder& order, pid_t child, const sigset_t& signals) {
  const Time end = TrialTime() + kTrialTimeMax;
  std::string cause;
  int status = 0;
  while (waitpid(child, &status, cause.empty() ? WNOHANG : 0) == 0) {
    const timespec pause{0, 100'000'000};
    if (sigtimedwait(&signals, nullptr, &pause) == SIGTERM) cause = "the test was interrupted";
    if (const auto room = CheckTrialRoom(order.data_dir, 0); !room) cause = room.error().message;
    if (TrialTime() > end)
      cause = fmt::format("the test has not ended after {} hours", kTrialTimeMax.count());
    if (!cause.empty()) kill(child, SIGKILL);
  }
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  return FailTrial(cause.empty() ? fmt::format("the test was killed by signal {}", WTERMSIG(status)) : cause);
}

}  // namespace

int RunTrialProgram() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGCHLD, SIGPIPE}) sigaddset(&signals, number);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  const auto order = UnpackTrialOrder(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  if (!order) return FailTrial(order.error().message);
  if (getpid() == 1) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    RunTrialInside(*order);
  }
  int code = 1;
  if (getppid() == order->agent) {
    const Result<pid_t> child = StartTrialInside();
    code = child ? WatchTrial(*order, *child, signals) : FailTrial(child.error().message);
  }
  RemoveTrial(order->data_dir, order->node, order->id);
  return code;
}

}  // namespace hs

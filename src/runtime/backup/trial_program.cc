#include "runtime/backup/trial_program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <iostream>
#include <iterator>

#include "runtime/backup/trial_sandbox.h"
#include "runtime/backup/trial_service.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

constexpr std::chrono::hours kTrialTimeMax{12};

int FailTrial(const std::string& cause) {
  std::cout << cause << std::flush;
  return 1;
}

[[noreturn]] void RunTrialInside(const TrialOrder& order) {
  Result<void> done = EnterTrialSandbox(order);
  if (done) done = TryServiceOnCopy(order);
  _exit(done ? 0 : FailTrial(done.error().message));
}

// This program once more, with the same order, as process 1.
Result<pid_t> StartTrialInside() {
  if (lseek(STDIN_FILENO, 0, SEEK_SET) != 0 || unshare(CLONE_NEWPID) != 0)
    return BadInput(fmt::format("the service gets no PID namespace: {}", std::strerror(errno)));
  SpawnRequest request;
  request.argv = {"/proc/self/exe", std::string(kTrialFlag)};
  request.environment = OwnEnvironment();
  request.group = ProcessGroup::kCallers;
  request.standard = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};
  return SpawnProgram(request);
}

// Returns the exit code after all processes of the trial are gone. `signals` are blocked.
int WatchTrial(const TrialOrder& order, pid_t child, const sigset_t& signals) {
  const auto end = std::chrono::steady_clock::now() + kTrialTimeMax;
  std::string cause;
  int status = 0;
  while (waitpid(child, &status, cause.empty() ? WNOHANG : 0) == 0) {
    const timespec pause{0, 100'000'000};
    if (sigtimedwait(&signals, nullptr, &pause) == SIGTERM)
      cause = fmt::format("the {} was interrupted", order.Noun());
    if (const auto room = CheckTrialRoom(order, 0); !room) cause = room.error().message;
    if (std::chrono::steady_clock::now() > end)
      cause = fmt::format("the {} has not ended after {} hours", order.Noun(), kTrialTimeMax.count());
    if (!cause.empty()) kill(child, SIGKILL);
  }
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  return FailTrial(
      cause.empty() ? fmt::format("the {} was killed by signal {}", order.Noun(), WTERMSIG(status)) : cause);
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

TrialEnd RunTrial(const TrialOrder& order, ContainerRunner& containers, const std::stop_token& stop) {
  if (order.spec.container) {
    if (const std::string why = containers.WhyNot(); !why.empty()) return {BadInput(why)};
    if (auto ready = containers.layers().Ensure(ContainerRunner::LayersOf(order.spec)); !ready)
      return {ready};
  }
  const auto end = Run({order.program_dir / "homeostat", std::string(kTrialFlag)},
                       {.input = PackTrialOrder(order), .group = ProcessGroup::kOwn, .stop = stop});
  if (!end) return {std::unexpected(end.error())};
  if (end->ok()) return {.ran = {}, .warning = end->out};
  return {BadInput(end->out.empty() ? fmt::format("the {} ended with code {}", order.Noun(), end->exit_code)
                                    : end->out),
          end->error};
}

}  // namespace hs

#include "runtime/helper/helper.h"

#include <linux/sockios.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/text.h"
#include "runtime/agent/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/os/other_process.h"
#include "runtime/os/run.h"
#include "runtime/os/unix_socket.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kHelperLogMax = 4 << 20;
constexpr std::size_t kLastLineMax = 300;
constexpr std::string_view kStartLine = "homeostat: the agent starts this program\n";

// The process writes its own pid, so that an agent that is killed just after the start leaves none that is unknown.
constexpr const char* kLockScript = R"(echo $$ >&3 && cd "$0" && exec "$@")";

}  // namespace

bool HasUnreadDatagram(const Fd& sender) {
  int bytes = 0;
  return ::ioctl(sender.get(), SIOCOUTQ, &bytes) == 0 && bytes > 0;
}

pid_t Helper::Pid() {
  std::erase_if(unreaped_, [](pid_t child) { return ::waitpid(child, nullptr, WNOHANG) != 0; });
  if (std::ranges::count(unreaped_, child_) == 0) child_ = 0;
  if (child_ != 0 || options_.pid_lock.empty()) return child_;
  const Fd lock(::open(options_.pid_lock.c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock || ::flock(lock.get(), LOCK_SH | LOCK_NB) == 0) return 0;
  char text[32] = {};
  return ::read(lock.get(), text, sizeof text - 1) > 0 ? std::max(0, std::atoi(text)) : 0;
}

bool Helper::IsOutdated(const std::string& program) {
  const fs::path runs = "/proc/" + std::to_string(adopts_ ? Pid() : 0) + "/exe";
  std::error_code error;
  // The name is compared, since a daemon that has just taken its lock has not yet replaced the former pid.
  return fs::read_symlink(runs, error).string().contains(fs::path(program).filename().string()) &&
         fs::exists(program, error) && !fs::equivalent(runs, program, error);
}

bool Helper::IsRenewable(Time now) {
  if (!options_.renews || now < renewal_due_) return false;
  renewal_due_ = now + 1min;
  const pid_t pid = Pid();
  if (!RunsReplacedCode(pid)) return false;
  const fs::path process = "/proc/" + std::to_string(pid);
  const std::string program = ReadFile(process / "cmdline").value_or("");
  const std::string variables = ReadFile(process / "environ").value_or("");
  std::vector<std::string> environment;
  for (const std::string_view variable : Split(variables, '\0'))
    if (!variable.empty()) environment.emplace_back(variable);
  return RunChecked({program.substr(0, program.find('\0')), "--version"},
                    {.timeout = 10s, .environment = environment})
      .has_value();
}

HelperState Helper::Knock(const std::string& socket) {
  if (!knocks_) knocks_ = Fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (HasUnreadDatagram(knocks_)) return HelperState::kSilent;
  if (SendUnix(knocks_.get(), socket, "")) return HelperState::kServing;
  return errno == EAGAIN ? HelperState::kSilent : HelperState::kRunning;
}

// The wait is short, because the agent's loop calls this. A start that comes too early is repeated.
void Helper::Kill() {
  const pid_t pid = FindProcess(options_.word, options_.path);
  const Fd process(OpenPidfd(pid));
  pollfd end{process.get(), POLLIN, 0};
  if (pid != 0 && ::kill(pid, SIGKILL) == 0) ::poll(&end, 1, 100);
}

HelperStep Helper::Look(HelperState seen) {
  std::error_code error;
  if (fs::file_size(options_.log, error) > kHelperLogMax && !error) fs::resize_file(options_.log, 0, error);
  const bool child_runs = Pid() != 0 && child_ != 0;
  const Time now = ReadClocks().mono;
  if (seen == HelperState::kServing && IsRenewable(now)) seen = HelperState::kUnfit;
  const HelperStep step = life_.Step(now, seen, child_runs);
  if (step.stop && options_.path.empty()) Stop();
  if (step.stop && !options_.path.empty()) Kill();
  return step;
}

Result<void> Helper::Start(SpawnRequest request) {
  const Fd log(::open(options_.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  (void)!::write(log.get(), kStartLine.data(), kStartLine.size());
  request.group = ProcessGroup::kSession;
  request.standard = {-1, log.get(), log.get()};
  const Result<pid_t> pid = SpawnProgram(request);
  life_.Started(ReadClocks().mono, pid.has_value());
  adopts_ = false;
  child_ = pid.value_or(0);
  if (!pid) return std::unexpected(pid.error());
  unreaped_.push_back(child_);
  return {};
}

Result<void> Helper::StartUnderLock(SpawnRequest request) {
  const Fd lock(::open(options_.pid_lock.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 || ::ftruncate(lock.get(), 0) != 0)
    return Fail(Reaction::kRetryLater, options_.pid_lock + ": " + std::strerror(errno));
  const std::string folder = fs::path(options_.pid_lock).parent_path();
  request.argv.insert(request.argv.begin(), {"/bin/sh", "-c", kLockScript, folder});
  request.fd3 = lock.get();
  return Start(std::move(request));
}

Result<void> Helper::StartDaemon(SpawnRequest request) {
  Result<void> started = Start(std::move(request));
  while (started && ::waitpid(child_, nullptr, 0) < 0 && errno == EINTR) continue;
  Pid();
  return started;
}

// A process releases its lock before some of its sockets and devices, so its whole end is awaited.
bool Helper::Stop() {
  const Fd process(OpenPidfd(Pid()));
  pollfd end{process.get(), POLLIN, 0};
  const auto runs = [&] { return Pid() != 0 || (process && ::poll(&end, 1, 0) == 0); };
  for (const auto& [number, wait] : {std::pair(SIGTERM, 1s), std::pair(SIGKILL, 2s)}) {
    if (const pid_t pid = Pid(); pid != 0) ::kill(pid, number);
    for (const Time deadline = ReadClocks().mono + wait; runs() && ReadClocks().mono < deadline;)
      std::this_thread::sleep_for(10ms);
  }
  if (runs()) return false;
  life_.Step(ReadClocks().mono, HelperState::kAbsent, false);  // the next look reports no end
  return true;
}

void Helper::Reset() {
  Pid();
  child_ = 0;
  life_.Reset();
}

// A Go program that panics ends its output with stack traces.
std::string Helper::LastLine() const {
  std::ifstream log(options_.log);
  std::string last;
  for (std::string line; std::getline(log, line);) {
    if (line + '\n' == kStartLine) {
      last.clear();
    } else if (!line.empty() && !last.starts_with("panic: ")) {
      last = std::move(line);
    }
  }
  constexpr std::string_view kMessage = "\"msg\":";
  if (const std::size_t at = last.find(kMessage); at != std::string::npos)
    last.erase(0, at + kMessage.size());
  return last.substr(0, std::min(last.find(",\"stacktrace\""), kLastLineMax));
}

}  // namespace hs

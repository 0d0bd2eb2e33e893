#include "runtime/helper/helper.h"

#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

#include "runtime/agent/clock.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kHelperLogMax = 4 << 20;
constexpr std::size_t kLastLineMax = 300;
constexpr std::string_view kStartLine = "homeostat: the agent starts this program\n";

// The process writes its own pid, so that an agent that is killed just after the start leaves none that is unknown.
constexpr const char* kLockScript = R"(echo $$ >&3 && cd "$0" && exec "$@")";

}  // namespace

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

HelperStep Helper::Look(HelperState seen) {
  std::error_code error;
  if (fs::file_size(options_.log, error) > kHelperLogMax && !error) fs::resize_file(options_.log, 0, error);
  const bool child_runs = Pid() != 0 && child_ != 0;
  const HelperStep step = life_.Step(ReadClocks().mono, seen, child_runs);
  if (step.stop) Stop();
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

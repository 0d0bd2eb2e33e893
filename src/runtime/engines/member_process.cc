#include "runtime/engines/member_process.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <thread>

#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"

namespace hs {
namespace {

constexpr off_t kMemberLogMax = 4 << 20;
constexpr Duration kMemberLookPause = 10ms;
constexpr Duration kMemberKillWait = 2s;
constexpr std::size_t kLastWordsMax = 300;

// The process writes its own pid, so that an agent that is killed just after the start leaves none that is unknown.
constexpr const char* kMemberScript = R"(echo $$ >&3 && cd "$0" && exec "$@")";

}  // namespace

pid_t MemberProcess::Pid() {
  if (child_ != 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = 0;
  const std::string log = folder_ + "/log";
  struct stat info {};
  if (::stat(log.c_str(), &info) == 0 && info.st_size > kMemberLogMax && ::truncate(log.c_str(), 0) != 0)
    errno = 0;
  if (child_ != 0) return child_;
  const Fd lock(::open((folder_ + "/lock").c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock || ::flock(lock.get(), LOCK_SH | LOCK_NB) == 0) return 0;
  char text[32] = {};
  return ::read(lock.get(), text, sizeof text - 1) > 0 ? std::max(0, std::atoi(text)) : 0;
}

Result<void> MemberProcess::Start(const std::vector<std::string>& argv,
                                  std::vector<std::string> environment) {
  const Fd lock(::open((folder_ + "/lock").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 || ::ftruncate(lock.get(), 0) != 0)
    return Fail(Reaction::kRetryLater, fmt::format("{}/lock: {}", folder_, std::strerror(errno)));
  ::rename((folder_ + "/log").c_str(), (folder_ + "/log.1").c_str());
  const Fd log(::open((folder_ + "/log").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  SpawnRequest request{.argv = {"/bin/sh", "-c", kMemberScript, folder_},
                       .environment = std::move(environment),
                       .fd3 = lock.get(),
                       .group = ProcessGroup::kSession,
                       .standard = {-1, log.get(), log.get()}};
  request.argv.insert(request.argv.end(), argv.begin(), argv.end());
  const auto pid = SpawnProgram(request);
  if (!pid) return std::unexpected(pid.error());
  child_ = *pid;
  return {};
}

bool MemberProcess::Stop(Duration grace) {
  for (const auto& [number, wait] : {std::pair(SIGTERM, grace), std::pair(SIGKILL, kMemberKillWait)}) {
    const pid_t pid = Pid();
    if (pid == 0) return true;
    ::kill(pid, number);
    const auto deadline = std::chrono::steady_clock::now() + wait;
    while (Pid() != 0 && std::chrono::steady_clock::now() < deadline)
      std::this_thread::sleep_for(kMemberLookPause);
  }
  return Pid() == 0;
}

// A Go program that panics ends its output with stack traces.
std::string MemberProcess::LastWords() const {
  std::ifstream log(folder_ + "/log");
  std::string last;
  for (std::string line; std::getline(log, line);) {
    if (line.empty()) continue;
    last = std::move(line);
    if (last.starts_with("panic: ")) break;
  }
  constexpr std::string_view kMessage = "\"msg\":";
  if (const std::size_t at = last.find(kMessage); at != std::string::npos)
    last.erase(0, at + kMessage.size());
  return last.substr(0, std::min(last.find(",\"stacktrace\""), kLastWordsMax));
}

}  // namespace hs

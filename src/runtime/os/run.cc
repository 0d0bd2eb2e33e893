#include "runtime/os/run.h"

#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <string_view>
#include <thread>

#include "runtime/os/fd.h"

namespace hs {
namespace {

// Closes the pipe at its end.
std::string ReadPiece(Fd& pipe) {
  std::array<char, 16384> piece;
  const ssize_t got = read(pipe.get(), piece.data(), piece.size());
  if (got > 0) return {piece.data(), static_cast<std::size_t>(got)};
  if (got == 0 || errno != EINTR) pipe.Close();
  return {};
}

// Does not reap it, so its pid stays safe to signal.
bool IsOver(pid_t pid) {
  siginfo_t ended{};
  return waitid(P_PID, static_cast<id_t>(pid), &ended, WEXITED | WNOHANG | WNOWAIT) != 0 || ended.si_pid != 0;
}

// Reads both outputs until the program is over. False: the timeout came first.
bool CollectOutputs(pid_t pid, Fd out, Fd error, const RunOptions& options, ProgramEnd& end) {
  const auto start = std::chrono::steady_clock::now();
  const Fd process(OpenPidfd(pid));
  while (true) {
    const bool over = IsOver(pid);
    if (over && ((!out && !error) || options.stop.stop_requested())) return true;
    if (options.supervise && !options.supervise(pid)) return false;
    Duration wait = !process ? 10ms : options.supervise ? 99ms : 1000ms;
    if (options.timeout > Duration{})
      wait = std::min<Duration>(wait, options.timeout - (std::chrono::steady_clock::now() - start));
    if (wait <= Duration{}) return false;
    pollfd waits[] = {
        {out.get(), POLLIN, 0}, {error.get(), POLLIN, 0}, {over ? -1 : process.get(), POLLIN, 0}};
    if (poll(waits, 3, static_cast<int>(ToMs(wait)) + 1) <= 0) continue;
    if (waits[0].revents != 0) {
      const std::string piece = ReadPiece(out);
      const std::size_t room = options.out_bytes_max - end.out.size();
      end.truncated = end.truncated || piece.size() > room;
      end.out.append(piece, 0, room);
    }
    if (waits[1].revents != 0) {
      const std::string piece = ReadPiece(error);
      if (options.echoes_error) (void)!write(STDERR_FILENO, piece.data(), piece.size());
      end.error += piece;
      end.error.erase(0, end.error.size() - std::min(end.error.size(), options.error_bytes_max));
    }
  }
}

}  // namespace

Fd InputFileOf(std::string_view text) {
  Fd file(memfd_create("input", MFD_CLOEXEC));
  if (file && pwrite(file.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size()))
    file.Close();
  return file;
}

void ProgramEnd::SetStatus(int status) {
  signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  exit_code = signal != 0 ? 128 + signal : WEXITSTATUS(status);
}

Result<ProgramEnd> Run(const std::vector<std::string>& words, const RunOptions& options) {
  const auto failed = [&] { return Fail(Reaction::kRetryLater, words[0] + ": " + std::strerror(errno)); };
  const Fd input = options.input.empty() ? Fd() : InputFileOf(options.input);
  if (!options.input.empty() && !input) return failed();
  auto out = MakePipe();
  auto error = MakePipe();
  if (!out || !error) return failed();
  SpawnRequest request;
  request.argv = words;
  request.environment = options.environment ? *options.environment : OwnEnvironment();
  request.group = options.group;
  request.kill_order = options.kill_order;
  request.standard = {input ? input.get() : options.input_fd, out->write.get(), error->write.get()};
  if (options.out_fd >= 0) request.standard[1] = options.out_fd;
  const Result<pid_t> started = SpawnProgram(request);
  if (!started) return std::unexpected(started.error());
  out->write.Close();
  error->write.Close();

  const pid_t pid = *started;
  const auto kill_it = [&] { kill(options.group == ProcessGroup::kCallers ? pid : -pid, SIGKILL); };
  ProgramEnd end;
  {
    const std::stop_callback on_stop(options.stop, kill_it);
    end.timed_out = !CollectOutputs(pid, std::move(out->read), std::move(error->read), options, end);
  }
  int status = W_EXITCODE(0, SIGKILL);
  if (end.timed_out) {
    kill_it();
    // A program that hangs in the kernel ends only when its disk answers again. The caller does not wait for that.
    std::thread([pid] { waitpid(pid, nullptr, 0); }).detach();
  } else if (waitpid(pid, &status, 0) < 0) {
    return failed();
  }
  end.SetStatus(status);
  return end;
}

std::string WhyKilled(const ProgramEnd& end, Duration timeout) {
  if (end.timed_out) return "it took longer than " + std::to_string(timeout / 1s) + " s";
  return end.signal == 0 ? "" : "it ended with signal " + std::to_string(end.signal);
}

Result<void> RunChecked(const std::vector<std::string>& words, const RunOptions& options) {
  const Result<ProgramEnd> end = Run(words, options);
  if (!end) return Fail(Reaction::kRetryLater, end.error().message);
  if (end->exit_code == 0) return {};
  if (end->timed_out)
    return Fail(Reaction::kRetryLater,
                WhyKilled(*end, options.timeout) + " and was aborted: does the disk hang?");
  std::string said = end->error.substr(0, end->error.find_last_not_of("\n ") + 1);
  if (said.empty())
    said = words[0] + " ended with " +
           (end->signal != 0 ? "signal " + std::to_string(end->signal)
                             : "code " + std::to_string(end->exit_code));
  return Fail(end->exit_code == 1 ? Reaction::kFixInput : Reaction::kRetryLater, std::move(said));
}

}  // namespace hs

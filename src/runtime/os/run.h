// Runs a helper program to its end and collects what it writes. Blocks: the agent's loop uses run_async.h.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"

namespace hs {

struct RunOptions {
  std::string input = {};                                    // standard input
  int input_fd = -1;                                         // instead of `input`
  Duration timeout = {};                                     // the program is killed then; zero: never
  std::optional<std::vector<std::string>> environment = {};  // NAME=VALUE; nothing: that of this process
  std::size_t out_bytes_max = 32 << 20;                      // the first bytes of standard output are kept
  std::size_t error_bytes_max = 8 << 10;                     // the last bytes of standard error are kept
  bool echoes_error = false;                                 // standard error also goes to ours
  ProcessGroup group = ProcessGroup::kCallers;               // a group of its own is killed as a whole
  std::stop_token stop = {};                                 // kills the program
  int out_fd = -1;                                           // gets standard output, which is not kept then
  KillOrder kill_order = KillOrder::kAsCaller;
  // Called at least every 100 ms, and may signal the program. False has the effect of the timeout.
  std::function<bool(pid_t)> supervise = {};
};

struct ProgramEnd {
  int exit_code = 0;       // 128 + `signal` where a signal ended it, as in a shell
  int signal = 0;          // zero: it exited
  bool timed_out = false;  // `signal` is SIGKILL then
  bool truncated = false;  // `out` is not all that it wrote
  std::string out;
  std::string error;

  bool ok() const { return exit_code == 0 && !truncated; }
  // From a status of waitpid(2).
  void SetStatus(int status);
};

// Returns why the program did not exit by itself, such as "it took longer than 20 s". Empty if it exited.
std::string WhyKilled(const ProgramEnd& end, Duration timeout);

// A file in memory: unlike a pipe it takes any size before the program reads. It is closed after a failure.
Fd InputFileOf(std::string_view text);

// Returns when the program has ended and both outputs are closed, or at the timeout. An error means that the program was
// not started: kFixInput where it is missing, else kRetryLater.
Result<ProgramEnd> Run(const std::vector<std::string>& words, const RunOptions& options = {});

// Run, for a caller that needs no output. Every end but exit code 0 is an error, which holds the program's standard error
// where it wrote any. Exit code 1 is kFixInput; everything else is kRetryLater, also a missing program.
Result<void> RunChecked(const std::vector<std::string>& words, const RunOptions& options = {});

}  // namespace hs

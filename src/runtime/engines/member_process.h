// The process of an engine's member. It outlives the agent, and the next agent finds it by the lock that it holds.
//
// Files in its folder: `lock`, with its pid, and `log`, with its output. The calls block, and are for one thread at a time.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace hs {

class MemberProcess {
 public:
  // `folder` is absolute, and becomes the process's working directory.
  explicit MemberProcess(std::string folder) : folder_(std::move(folder)) {}

  // 0: none runs. Also empties a log that has grown above 4 MB.
  pid_t Pid();
  // The folder must exist. Fails while one runs.
  Result<void> Start(const std::vector<std::string>& argv, std::vector<std::string> environment);
  // SIGTERM, and SIGKILL after `grace`. False: it has not ended.
  bool Stop(Duration grace);
  // The line of the log that best says why it ended; empty: there is none.
  std::string LastWords() const;

 private:
  std::string folder_;
  pid_t child_ = 0;  // that this object started and has not reaped
};

}  // namespace hs

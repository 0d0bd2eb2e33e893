// Keeps one helper program alive: adopts it, starts it with back-off, keeps its log, and replaces it (core/helper/life.h).
//
// The process leads a session and outlives the agent. The next agent finds it by its socket, or by a lock that holds its pid.
// For one thread at a time. Stopping a process and starting a daemon block; nothing else does.
#pragma once

#include <string>
#include <vector>

#include "core/helper/life.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"

namespace hs {

// Returns whether a datagram that this Unix socket has sent still waits for its receiver.
bool HasUnreadDatagram(const Fd& sender);

class Helper {
 public:
  struct Options {
    std::string log{};       // its output is appended here; emptied above 4 MiB. Empty: there is none
    std::string pid_lock{};  // it holds flock(2) on this file, which has its pid. Empty: there is none
    Duration pause{};        // the least time from an end to the next start
    Duration patience = kHelperPatience;
    // It is restarted within a minute after an update of its program or a library, if the new one answers `--version`.
    bool renews = false;
    std::string word{}, path{};  // They identify a process without `pid_lock`, as in FindProcess.
  };
  explicit Helper(Options options) : options_(std::move(options)), life_(options_.pause, options_.patience) {}

  // Of the last start, or of the holder of the lock. 0: neither runs.
  pid_t Pid();
  // Whether an adopted process runs a file that `program` has replaced, or that of another installation.
  bool IsOutdated(const std::string& program);
  // Probes a running program by an empty datagram to its socket. It is silent until it has read the previous one.
  HelperState Knock(const std::string& socket);
  // Takes what the caller has found, and carries out `stop`. The caller carries out `start`.
  HelperStep Look(HelperState seen);

  Result<void> Start(SpawnRequest request);
  // For a program that takes no lock itself. It runs in the lock's folder, which must exist. Fails while one runs.
  Result<void> StartUnderLock(SpawnRequest request);
  // For a program that forks. Returns when its first process has ended.
  Result<void> StartDaemon(SpawnRequest request);
  // SIGTERM, and SIGKILL after 1 s. False: it has not ended.
  bool Stop();
  // The program is not needed, and has ended or ends by itself.
  void Reset();

  int starts() const { return life_.starts(); }
  // The line of the log that best says why it ended; empty: there is none.
  std::string LastLine() const;

 private:
  bool IsRenewable(Time now);
  void Kill();

  Options options_;
  HelperLife life_;
  Fd knocks_;
  Time renewal_due_{};
  bool adopts_ = true;           // this object has started none
  pid_t child_ = 0;              // of the last start
  std::vector<pid_t> unreaped_;  // all children
};

}  // namespace hs

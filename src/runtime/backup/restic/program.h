// Runs restic, from version 0.14, and reads what it answers. All calls block.
#pragma once

#include <cstdint>
#include <filesystem>
#include <stop_token>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "core/backup/restic_snapshots.h"
#include "runtime/os/run.h"

namespace hs {

// restic repeats a stuck request after 5 minutes, which would look like progress.
inline constexpr Duration kResticStallMax = 3min;

struct ResticCall {
  std::vector<std::string> words;
  Duration timeout = 10min;              // zero: only `stall_max` limits it
  Duration lock_wait = 0s;               // how long it is repeated while another process holds a lock
  std::filesystem::path folder = {};     // that it reads or fills: launcher.h
  std::filesystem::path input = {};      // a file for standard input
  std::string input_text = {};           // instead of `input`
  Duration stall_max = kResticStallMax;  // the longest time without progress
};

enum class ResticOutcome : std::uint8_t {
  kDone,
  kIncomplete,    // it could not read some files or snapshots
  kNoRepository,  // the store has answered that there is none
  kLocked,
  kFailed,
  kHung,  // it was stopped for its timeout, or for making no progress
};

struct ResticEnd {
  ResticOutcome outcome = ResticOutcome::kFailed;
  std::string why;  // for people; empty with kDone
  std::string out = {};
  std::string errors = {};  // its standard error

  bool ok() const { return outcome == ResticOutcome::kDone; }
  std::unexpected<Error> Failure() const {
    return Fail(outcome == ResticOutcome::kHung ? Reaction::kReconnect : Reaction::kRetryLater, why);
  }
};

struct ResticProgram {
  std::filesystem::path launcher;      // the program homeostat
  std::filesystem::path cache;         // a folder, which is made
  std::vector<std::string> variables;  // from ResticVariables

  // Removes stale locks when it meets a lock, and after restic was killed. Repeats a call that failed on a corrupt
  // cache. A `backup` that lacks only files that were deleted meanwhile is done.
  ResticEnd Call(const ResticCall& call, const std::stop_token& stop) const;
};

// A snapshot that is no backup yet.
struct DraftSnapshot {
  std::string id;
  std::uint64_t size_bytes = 0;
  std::string gaps = {};  // why it lacks files; empty: it lacks none
};

ResticEnd JudgeResticEnd(ProgramEnd end);
// These read the output of `snapshots --json` and of `backup --json`.
Result<std::vector<ResticSnapshot>> SnapshotsIn(const std::string& out);
Result<DraftSnapshot> DraftIn(const ResticEnd& end);

}  // namespace hs

#include "runtime/backup/restic/program.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <thread>
#include <utility>

#include "base/quote.h"
#include "base/text.h"
#include "runtime/backup/restic/cache_repair.h"
#include "runtime/backup/restic/json_fields.h"
#include "runtime/backup/restic/launcher.h"
#include "runtime/backup/restic/supervisor.h"
#include "runtime/backup/restic/vanished_files.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

// Versions before 0.17 have only the first of these exit codes.
constexpr int kResticIncomplete = 3;
constexpr int kResticNoRepository = 10;
constexpr int kResticLocked = 11;
constexpr std::size_t kResticWordsMax = 300;
constexpr Duration kResticLockPause = 500ms;
constexpr Duration kUnlockAfterKillTimeout = 15s;
constexpr std::size_t kResticErrorBytesMax = 16 << 20;  // a line for each file with an error

bool IsSnapshotId(const std::string& id) {
  return id.size() >= 8 && id.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// The line with the fatal error, or else the first one. With --json some lines are objects.
std::string ResticComplaint(const std::string& errors) {
  std::string chosen;
  for (std::string& line : SplitList(errors, '\n')) {
    const boost::json::value row = ResticJson(line);
    if (const std::string item = ResticText(row, "item"); !item.empty()) line = "cannot read " + item;
    if (const std::string text = ResticText(row, "message"); !text.empty())
      line = text.substr(0, text.find('\n'));
    if (chosen.empty() || line.starts_with("Fatal:")) chosen = line;
  }
  return chosen;
}

bool SaysNoRepository(int exit_code, const std::string& complaint) {
  if (complaint.contains("bucket does not exist")) return false;
  if (exit_code == kResticNoRepository) return true;
  // The same words begin the error for a store that is unreachable, or that refuses the keys.
  return complaint.contains("unable to open config file") &&
         (complaint.ends_with("config: no such file or directory") ||
          complaint.contains("key does not exist") || complaint.ends_with("file does not exist") ||
          complaint.ends_with("<config/> does not exist"));
}

std::vector<std::string> ResticEnvironment(const ResticProgram& program) {
  std::vector<std::string> environment = program.variables;
  environment.insert(environment.end(),
                     {"PATH=/usr/local/bin:/usr/bin:/bin", "TMPDIR=" + program.cache.string(),
                      "RESTIC_CACHE_DIR=" + program.cache.string()});
  for (const char* name : {"SSL_CERT_FILE", "SSL_CERT_DIR"}) {
    if (const char* value = std::getenv(name)) environment.push_back(fmt::format("{}={}", name, value));
  }
  return environment;
}

// Version 0.14 knows these settings only as flags.
std::vector<std::string> ResticTlsFlags(const ResticProgram& program) {
  std::vector<std::string> flags;
  for (std::string_view value : program.variables) {
    const std::string_view name = TakeUpTo(value, '=');
    if (name == "RESTIC_CACERT") flags.push_back(fmt::format("--cacert={}", value));
    if (name == "RESTIC_TLS_CLIENT_CERT") flags.push_back(fmt::format("--tls-client-cert={}", value));
  }
  return flags;
}

ResticEnd CallResticOnce(const ResticProgram& program, const ResticCall& call, const std::stop_token& stop) {
  const std::string restic = FindProgram("restic");
  if (restic.empty()) return {.why = "restic is not installed on this box: apt install restic"};
  if (stop.stop_requested()) return {.why = "restic was interrupted"};
  const Fd input(call.input.empty() ? -1 : open(call.input.c_str(), O_RDONLY | O_CLOEXEC));
  if (!call.input.empty() && !input) return {.why = SystemError(call.input).error().message};
  mkdir(program.cache.c_str(), 0700);
  const std::string& verb = call.words.front();
  std::vector<std::string> words{program.launcher, std::string(kResticLauncherFlag), call.folder, restic,
                                 verb};
  std::ranges::copy(ResticTlsFlags(program), std::back_inserter(words));
  words.insert(words.end(), call.words.begin() + 1, call.words.end());
  const WallMs start_ms = WallNow();
  ResticSupervisor supervisor(call.timeout, call.stall_max, stop);
  auto end = Run(words, {.input = call.input_text,
                         .input_fd = input.get(),
                         .environment = ResticEnvironment(program),
                         .error_bytes_max = kResticErrorBytesMax,
                         .group = ProcessGroup::kSession,  // ssh must find no terminal to ask at
                         .kill_order = KillOrder::kBackup,
                         .supervise = std::ref(supervisor)});
  if (stop.stop_requested()) return {.why = "restic was interrupted"};
  if (!end) return {.why = end.error().message};
  // A lock that stays would keep other boxes from deleting backups for 30 minutes.
  if (end->signal == SIGKILL && verb != "unlock" && std::ranges::count(call.words, "--no-lock") == 0)
    CallResticOnce(program, {.words = {"unlock"}, .timeout = kUnlockAfterKillTimeout}, stop);
  if (supervisor.has_stalled())
    return {ResticOutcome::kHung,
            fmt::format("restic made no progress for {} minutes: check the store, and the network to it",
                        call.stall_max / 1min)};
  end->timed_out = supervisor.has_timed_out();
  if (verb == "backup" && end->exit_code == kResticIncomplete && end->error.size() < kResticErrorBytesMax &&
      LacksOnlyVanishedFiles(end->error, call.folder.parent_path(), start_ms))
    end->exit_code = 0;
  return JudgeResticEnd(*std::move(end));
}

ResticEnd CallResticWithSoundCache(const ResticProgram& program, const ResticCall& call,
                                   const std::stop_token& stop) {
  ResticEnd end = CallResticOnce(program, call, stop);
  // Version 0.14 reports a folder whose cached tree is corrupt as a file that it cannot read.
  const bool is_suspect = end.outcome == ResticOutcome::kIncomplete ||
                          (end.outcome == ResticOutcome::kFailed && call.words.front() != "snapshots");
  const CachePart part = call.words.front() == "snapshots" ? CachePart::kSnapshots : CachePart::kAll;
  if (!is_suspect || DeleteCorruptCacheFiles(program.cache, part, stop) == 0) return end;
  return CallResticOnce(program, call, stop);
}

}  // namespace

ResticEnd JudgeResticEnd(ProgramEnd end) {
  // restic skips a snapshot that it cannot load, and still exits with status 0.
  const bool skipped = end.error.contains("could not load snapshot") || end.error.contains("Ignoring \"");
  // Version 0.18 does the same with a file that the store refuses to delete.
  const bool undeleted = end.error.contains("unable to remove ");
  if (end.ok() && !skipped && !undeleted) return {ResticOutcome::kDone, "", std::move(end.out)};
  const std::string complaint = ResticComplaint(end.error);
  const std::string quote = complaint.empty() ? "" : ": " + MarkQuote(complaint.substr(0, kResticWordsMax));
  if (end.timed_out) return {ResticOutcome::kHung, "restic did not finish in time" + quote};
  if (end.ok() && undeleted)
    return {.why = "the store refused to delete a file, and may be append-only" + quote};
  if (end.signal == SIGKILL) return {.why = "restic was killed, probably because its box ran out of memory"};
  ResticOutcome outcome = ResticOutcome::kFailed;
  if (end.ok() || end.exit_code == kResticIncomplete) {
    outcome = ResticOutcome::kIncomplete;
  } else if (end.exit_code == kResticLocked || end.error.contains("repository is already locked")) {
    outcome = ResticOutcome::kLocked;
  } else if (SaysNoRepository(end.exit_code, complaint)) {
    outcome = ResticOutcome::kNoRepository;
  }
  return {outcome, fmt::format("restic exited with status {}{}", end.exit_code, quote), std::move(end.out),
          std::move(end.error)};
}

ResticEnd ResticProgram::Call(const ResticCall& call, const std::stop_token& stop) const {
  const Time limit = MonotonicNow() + call.lock_wait;
  ResticEnd end = CallResticWithSoundCache(*this, call, stop);
  if (end.outcome != ResticOutcome::kLocked) return end;
  CallResticOnce(*this, {.words = {"unlock"}, .timeout = 1min}, stop);
  while (true) {
    end = CallResticWithSoundCache(*this, call, stop);
    if (end.outcome != ResticOutcome::kLocked || MonotonicNow() >= limit) return end;
    std::this_thread::sleep_for(kResticLockPause);
  }
}

Result<std::vector<ResticSnapshot>> SnapshotsIn(const std::string& out) {
  const auto malformed = Fail(Reaction::kRetryLater, "restic's list of snapshots cannot be read");
  const boost::json::value rows = ResticJson(out);
  if (!rows.is_array()) return malformed;
  std::vector<ResticSnapshot> snapshots;
  for (const boost::json::value& row : rows.get_array()) {
    snapshots.push_back({ResticText(row, "id"), ResticText(row, "hostname"), {}});
    if (!IsSnapshotId(snapshots.back().id)) return malformed;
    const boost::json::value* tags = ResticField(row, "tags");
    if (tags == nullptr || !tags->is_array()) continue;
    for (const boost::json::value& tag : tags->get_array()) {
      if (tag.is_string()) snapshots.back().tags.emplace_back(tag.get_string());
    }
  }
  return snapshots;
}

Result<DraftSnapshot> DraftIn(const ResticEnd& end) {
  if (!end.ok() && end.outcome != ResticOutcome::kIncomplete) return end.Failure();
  for (const std::string_view line : Split(end.out, '\n')) {
    const boost::json::value row = ResticJson(line);
    const std::string id = ResticText(row, "snapshot_id");
    const boost::json::value* bytes = ResticField(row, "total_bytes_processed");
    if (IsSnapshotId(id) && bytes != nullptr && bytes->is_int64())
      return DraftSnapshot{id, static_cast<std::uint64_t>(bytes->get_int64()), end.why};
  }
  return end.ok() ? Fail(Reaction::kRetryLater, "restic did not report the ID of the new snapshot")
                  : end.Failure();
}

}  // namespace hs

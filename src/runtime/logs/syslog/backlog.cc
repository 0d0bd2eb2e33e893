#include "runtime/logs/syslog/backlog.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <ranges>

#include "api/find.h"
#include "base/text.h"
#include "core/model/workload.h"
#include "runtime/logs/syslog/message.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/process/log_reader.h"
#include "runtime/process/replica_dir.h"
#include "wire/codec.h"

namespace hs {
namespace {

constexpr std::size_t kBacklogPiece = 64 << 10;
constexpr const char* kForwardedMark = "forwarded";
constexpr WallMs kFileClockTickMs = 20;  // a file's time may be this much behind the clock
// Replicas without a confirmed line are saved only for their stack, and to notice their deletion.
constexpr std::size_t kUnsentSavedMax = 1000;

WallMs HeadMsOf(const StoredLog& file) { return LogStampOf(file.head).value_or(0); }

std::string SyslogLossText(const SyslogOrigin& origin, WallMs until_ms) {
  return fmt::format(
      "{} up to {} was deleted to limit the size of the logs, before the receiver had confirmed "
      "it, so it may be missing on the syslog server",
      origin.replica.empty() ? "the access log of " + origin.service : "output of " + origin.replica,
      WhenText(until_ms));
}

std::string ReplicaInSyslog(const std::string& service, ReplicaId id) {
  return id == IdOfRequestLog(service, true) ? "" : ReplicaName(service, id);
}

}  // namespace

SyslogBacklog::SyslogBacklog(std::filesystem::path data_dir, std::string box, StackOf stack_of)
    : data_dir_(std::move(data_dir)),
      box_(std::move(box)),
      stack_of_(std::move(stack_of)),
      finder_(data_dir_, {}, {}),
      began_ms_(WallNow()) {
  Load();
}

void SyslogBacklog::Load() {
  const std::string path = data_dir_ / "syslog";
  unsaved_ = true;
  if (!ModifiedMs(path)) return;
  const std::string text = ReadFile(path).value_or("");
  std::string_view rest = text;
  bool whole = ReadInteger(TakeUpTo(rest, '\n'), began_ms_);
  while (whole && !rest.empty()) {
    std::string_view row = TakeUpTo(rest, '\n');
    const auto take = [&](auto&... numbers) { return (ReadInteger(TakeUpTo(row, ' '), numbers) && ...); };
    ReplicaId id;
    Position at;
    whole = take(id.value, at.inode, at.head_ms, at.offset, at.line_offset, at.line_ms, at.lost_ms);
    if (!whole) break;
    const std::string service(TakeUpTo(row, ' '));
    Source& source = sources_[id];
    source.origin = {box_, std::string(row), service, ReplicaInSyslog(service, id)};
    source.read = source.confirmed = source.settling = source.settled = at;
  }
  if (!whole) trouble_ = path + " is damaged, so some lines are forwarded again";
}

void SyslogBacklog::Save() {
  if (!unsaved_) return;
  std::string text = fmt::format("{}\n", began_ms_);
  std::size_t unsent = 0;
  for (const auto& [id, source] : sources_) {
    const Position& at = source.settled;
    if (at.inode == 0 && ++unsent > kUnsentSavedMax) continue;
    text += fmt::format("{} {} {} {} {} {} {} {} {}\n", id.value, at.inode, at.head_ms, at.offset,
                        at.line_offset, at.line_ms, at.lost_ms, source.origin.service, source.origin.stack);
  }
  const Result<void> saved = UpdateFile(data_dir_ / "syslog", text);
  unsaved_ = !saved;
  if (!saved) trouble_ = saved.error().message + "; a restart of the agent would forward some lines again";
}

// An empty `service` is read from the replica's spec.
void SyslogBacklog::AddSource(ReplicaId id, const std::string& service) {
  const auto [entry, is_new] = sources_.try_emplace(id);
  Source& source = entry->second;
  if (is_new) source.read = source.confirmed = source.settling = source.settled = {.lost_ms = began_ms_};
  SyslogOrigin& origin = source.origin;
  if (origin.service.empty()) {
    const auto spec = DecodeServiceSpec(ReplicaDir(data_dir_, id).ReadSpec().value_or(""));
    const std::string& name = service.empty() && spec ? spec->name : service;
    origin = {box_, "", name, ReplicaInSyslog(name, id)};
    unsaved_ = unsaved_ || !name.empty();
  }
  if (origin.stack.empty()) origin.stack = stack_of_(origin.service);
}

void SyslogBacklog::FindReplicas() {
  if (const auto found = LogDirectoriesIn(data_dir_ / "replicas")) {
    present_.clear();
    for (const LogDirectory& directory : *found) {
      present_.insert(directory.id);
      AddSource(directory.id, "");
    }
  } else {
    trouble_ = found.error().message;
  }
  const auto requests = LogDirectoriesIn(data_dir_ / kRequestsFolder);
  if (!requests) trouble_ = requests.error().message;
  for (const LogDirectory& directory : requests.value_or(std::vector<LogDirectory>())) {
    if (directory.id != IdOfRequestLog(directory.service, true)) continue;
    present_.insert(directory.id);
    AddSource(directory.id, directory.service);
  }
  ListEnded();
  Save();
}

std::filesystem::path SyslogBacklog::DirectoryOf(ReplicaId id) const {
  const SyslogOrigin& origin = sources_.at(id).origin;
  return origin.replica.empty() ? RequestLogDirectory(data_dir_, origin.service, true)
                                : ReplicaDir(data_dir_, id).path();
}

void SyslogBacklog::ListEnded() {
  const WallMs now_ms = WallNow();
  const WallMs modified_ms = ModifiedMs(data_dir_ / "ended").value_or(0);
  if (ended_listed_ && modified_ms == ended_modified_ms_) return;
  const auto found = LogDirectoriesIn(data_dir_ / "ended");
  ended_listed_ = found.has_value();
  if (!found) {
    trouble_ = found.error().message;
    return;
  }
  // A second change may get the same time. Some file systems store only whole seconds.
  const WallMs tick_ms = kFileClockTickMs + (modified_ms % 1000 == 0 ? 1000 : 0);
  ended_modified_ms_ = std::abs(now_ms - modified_ms) > tick_ms ? modified_ms : -1;
  ended_.clear();
  for (const LogDirectory& directory : *found) {
    if (ModifiedMs(directory.path / kForwardedMark)) continue;
    ended_[directory.id].push_back(directory.path);
    AddSource(directory.id, directory.service);
  }
}

// Changes when the replica prints or ends. It costs at most one system call.
std::string SyslogBacklog::Fingerprint(ReplicaId id) const {
  struct stat info {};
  const bool present = present_.contains(id);
  if (present) ::stat((DirectoryOf(id) / kRotatedLogs[0]).c_str(), &info);
  return fmt::format("{} {} {} {} {}", present, ended_.contains(id) ? ended_.at(id).back().native() : "",
                     info.st_ino, info.st_size, info.st_mtim.tv_nsec);
}

std::string SyslogBacklog::Read() {
  std::string out;
  for (std::size_t turns = 0; turns < sources_.size() && out.size() < kBacklogPiece; ++turns) {
    const auto next = sources_.upper_bound(last_turn_);
    auto& [id, source] = next == sources_.end() ? *sources_.begin() : *next;
    last_turn_ = id;
    const std::string fingerprint = Fingerprint(id);
    if (fingerprint == source.drained_at) continue;
    // Asked before its files are listed, since it may be moving them to DATA/ended.
    const bool gone = !present_.contains(id) && !ModifiedMs(DirectoryOf(id));
    const Result<bool> drained = ReadSource(id, source, out);
    if (!drained) trouble_ = drained.error().message;
    source.drained_at = drained.value_or(false) ? fingerprint : "";
    source.finished = drained.value_or(false) && gone;
  }
  return out;
}

Result<ReplicaLogs> SyslogBacklog::ListFiles(ReplicaId id, Source& source) {
  ReplicaLogs logs;
  std::string trouble;
  const auto add = [&](const std::filesystem::path& directory) {
    AddStoredLogs(directory, logs.files, trouble);
    logs.dropped_ms = std::max(logs.dropped_ms, ModifiedMs(directory / kDroppedMark).value_or(0));
  };
  const std::filesystem::path own = DirectoryOf(id);
  const bool present = ModifiedMs(own).has_value();
  add(own);
  ListEnded();
  if (!ended_listed_) trouble = trouble_;
  source.ended = ended_.contains(id) ? ended_.at(id) : Paths();
  std::ranges::for_each(std::views::reverse(source.ended), add);
  if (!trouble.empty()) return Fail(Reaction::kRetryLater, trouble);
  if (!present && source.ended.empty() && !source.origin.replica.empty())
    logs.dropped_ms = ModifiedMs(DroppedMarkOf(data_dir_, source.origin.service)).value_or(0);
  std::ranges::reverse(logs.files);
  return logs;
}

Result<bool> SyslogBacklog::ReadSource(ReplicaId id, Source& source, std::string& out) {
  // Rotations during a listing can put it out of order. Two equal listings are in order.
  const Result<ReplicaLogs> before = ListFiles(id, source);
  Result<ReplicaLogs> logs = ListFiles(id, source);
  if (!logs) return std::unexpected(logs.error());
  std::vector<StoredLog>& files = logs->files;
  if (!before || !std::ranges::equal(before->files, files, &StoredLog::Is)) return false;
  AddSource(id, "");  // its spec may be newer than its directory

  Position& at = source.read;
  auto file = std::ranges::find_if(
      files, [&](const StoredLog& each) { return each.inode == at.inode && HeadMsOf(each) == at.head_ms; });
  // A data directory that was copied has other inodes.
  if (file == files.end()) file = std::ranges::find(files, at.head_ms, HeadMsOf);
  const bool found = at.inode != 0 && file != files.end();
  if (logs->dropped_ms > std::max(at.lost_ms, found ? file->modified_ms : at.line_ms - kFileClockTickMs)) {
    at.lost_ms = logs->dropped_ms;
    AppendSyslogLoss(out, source.origin, "[homeostat: " + SyslogLossText(source.origin, at.lost_ms) + "]");
  }
  if (!found) file = files.begin();
  for (bool resumes = found; file != files.end(); ++file, resumes = false) {
    if (!resumes) at = {.inode = file->inode, .head_ms = HeadMsOf(*file), .lost_ms = at.lost_ms};
    Result<bool> drained = ReadFileOf(id, source, *file, out);
    if (!drained && !ModifiedMs(file->path)) return false;  // just deleted, which the next listing reports
    if (!drained || !*drained) return drained;
  }
  return true;
}

Result<bool> SyslogBacklog::ReadFileOf(ReplicaId id, Source& source, StoredLog& file,
                                       std::string& out) const {
  Position& at = source.read;
  // A power cut may have taken the end of the file, and other lines may stand there now.
  bool intact = at.offset <= file.size;
  if (intact && at.line_ms != 0) {
    const Result<std::string> stamp = finder_.Read(id, file, at.line_offset, kLogStampSize);
    if (!stamp) return std::unexpected(stamp.error());
    intact = LogStampOf(*stamp) == at.line_ms;
  }
  if (!intact) at = {.inode = at.inode, .head_ms = at.head_ms, .lost_ms = at.lost_ms};
  while (at.offset < file.size) {
    if (out.size() >= kBacklogPiece) return false;
    const std::size_t size = std::min<std::uint64_t>(file.size - at.offset, kBacklogPiece);
    const Result<std::string> bytes = finder_.Read(id, file, at.offset, size);
    if (!bytes) return std::unexpected(bytes.error());
    const std::string_view piece = *bytes;
    std::size_t from = 0;
    for (std::size_t end = 0; (end = piece.find('\n', from)) != std::string_view::npos; from = end + 1) {
      from = piece.find_first_not_of('\0', from);
      const std::string_view line = piece.substr(from, end - from);
      const std::optional<WallMs> line_ms = LogStampOf(line);
      if (!line_ms || line.size() < kLogStampSize + 3) continue;
      AppendSyslogLine(out, source.origin, line);
      at.line_offset = at.offset + from;
      at.line_ms = *line_ms;
    }
    if (from == 0 && size < kBacklogPiece) break;  // the line is still being written
    at.offset += from == 0 ? size / 2 : from;      // no line is so long: these are zeros after a power cut
  }
  return true;
}

std::vector<std::string> SyslogBacklog::Confirm() {
  std::vector<std::string> losses;
  for (auto& [id, source] : sources_) {
    if (source.read.lost_ms != source.confirmed.lost_ms)
      losses.push_back(SyslogLossText(source.origin, source.read.lost_ms));
    source.confirmed = source.read;
  }
  return losses;
}

void SyslogBacklog::Settle(bool all) {
  const auto mark = [](const std::filesystem::path& directory) {
    const Fd made(::open((directory / kForwardedMark).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
    return made || errno == ENOENT;
  };
  for (auto entry = sources_.begin(); entry != sources_.end();) {
    Source& source = entry->second;
    const Position settled = all ? source.confirmed : source.settling;
    const bool forwarded =
        source.finished && settled == source.read && std::ranges::all_of(source.ended, mark);
    unsaved_ = unsaved_ || forwarded || source.settled != settled;
    source.settled = settled;
    source.settling = source.confirmed;
    if (forwarded) ended_listed_ = false;
    entry = forwarded ? sources_.erase(entry) : std::next(entry);
  }
  Save();
}

void SyslogBacklog::Unconfirm() {
  for (auto& [id, source] : sources_) source.confirmed = source.settling = source.settled;
}

void SyslogBacklog::Rewind() {
  for (auto& [id, source] : sources_) {
    source.read = source.confirmed;
    source.drained_at.clear();
    source.finished = false;
  }
}

}  // namespace hs

#include "runtime/logs/log_scanner.h"

#include <fmt/format.h>
#include <string.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "api/find.h"
#include "api/logs/ended_runs.h"
#include "api/logs/log_part.h"
#include "api/logs/request_line.h"

namespace hs {
namespace {

// More than twice the longest line that a shim writes, which has 16 KiB and a stamp.
constexpr std::size_t kScanPiece = 40 << 10;
constexpr std::size_t kStepReads = 4 << 20;
constexpr std::size_t kStepWrites = 128 << 10;
constexpr std::size_t kTextBegin = kLogStampSize + 3;  // " o "
constexpr WallMs kModifiedSlackMs = 2000;              // a file's time is coarser than the stamps in it

std::vector<std::string> SourceNames(const ReadLogsCommand& command) {
  std::vector<std::string> names;
  for (const LogSource& source : command.sources) names.push_back(source.name);
  return names;
}

// Such a line becomes a note. So it passes any search, and is not one of the last N lines.
bool CountsLeftOut(const ReadLogsCommand& command, std::string_view line) {
  return command.requests && ParseRequestsLeftOut(line.substr(kTextBegin));
}

}  // namespace

LogScanner::LogScanner(const std::filesystem::path& data_dir, ReadLogsCommand command)
    : data_dir_(data_dir),
      command_(std::move(command)),
      finder_(data_dir, command_.names, SourceNames(command_)) {}

LogScanner::Next LogScanner::Step(WallMs now_ms, std::string& out) {
  read_ = 0;
  if (phase_ == Phase::kListing) {
    listed_ms_ = now_ms;
    Begin(out);
  }
  if (phase_ == Phase::kFollowing && queue_.empty()) TakeNewLines(out);
  while (read_ < kStepReads && out.size() < kStepWrites) {
    if (phase_ == Phase::kBackwards && (queue_.empty() || chosen_ == command_.lines)) TurnForwards(out);
    if (!queue_.empty()) {
      TakeOne(out);
      continue;
    }
    if (phase_ == Phase::kForwards) AppendLogRecord(out, {LogRecord::kCaughtUp, listed_ms_});
    phase_ = Phase::kFollowing;
    return command_.follow ? Next::kWait : Next::kEnd;
  }
  return Next::kMore;
}

void LogScanner::Begin(std::string& out) {
  LogListing listing = command_.requests ? finder_.ListRequests() : finder_.List();
  SayGaps(listing, out);
  trouble_ = listing.trouble;
  phase_ = Phase::kBackwards;
  for (auto& [id, logs] : listing.replicas) {
    if (std::ranges::binary_search(command_.names, logs.name))
      AppendLogRecord(out, {LogRecord::kFound, 0, logs.name});
    if (logs.files.empty()) continue;
    Cursor& cursor = cursors_[id];
    cursor.logs = std::move(logs);
    if (command_.lines == ReadLogsCommand::kAll) continue;
    cursor.start = cursor.unread = {cursor.logs.files.size() - 1, cursor.logs.files.back().size};
    cursor.reached_ms = cursor.logs.files.back().modified_ms + kModifiedSlackMs;
    Enqueue(id, cursor);
  }
}

void LogScanner::SayGaps(const LogListing& listing, std::string& out) const {
  const auto say = [&](WallMs until_ms, const std::string& text) {
    if (until_ms > 0 && until_ms >= command_.since_ms)
      AppendLogRecord(out, {LogRecord::kGap, until_ms, "", text});
  };
  WallMs dropped_ms = 0;
  for (const auto& [id, logs] : listing.replicas) dropped_ms = std::max(dropped_ms, logs.dropped_ms);
  bool services = false;
  for (const std::string& name : command_.names) {
    if (command_.requests) {
      dropped_ms =
          std::max(dropped_ms, ModifiedMs(DroppedMarkOf(data_dir_, name, kRequestsFolder)).value_or(0));
      continue;
    }
    if (std::ranges::any_of(listing.replicas, [&](const auto& each) { return each.second.name == name; }))
      continue;
    services = true;
    for (const std::string& service : {name, std::string(ServiceOfReplica(name)), std::string()})
      dropped_ms = std::max(dropped_ms, ModifiedMs(DroppedMarkOf(data_dir_, service)).value_or(0));
  }
  say(dropped_ms, fmt::format("lines up to {} were dropped to keep the logs within their size limit",
                              WhenText(dropped_ms)));
  if (services) {
    say(listing.unnamed_ms, fmt::format("lines up to {} may be missing: version 0.2.0 did not record which "
                                        "service the logs of exited replicas belong to. "
                                        "'homeostat logs REPLICA' shows them",
                                        WhenText(listing.unnamed_ms)));
  }
  if (!listing.trouble.empty()) AppendLogRecord(out, {LogRecord::kLost, 0, "", listing.trouble});
}

void LogScanner::TurnForwards(std::string& out) {
  AppendLogRecord(out, {LogRecord::kCount, chosen_});
  phase_ = Phase::kForwards;
  queue_ = {};
  for (auto& [id, cursor] : cursors_) {
    cursor = {.logs = std::move(cursor.logs), .unread = cursor.start};
    cursor.reached_ms = LogStampOf(cursor.logs.files[cursor.unread.file].head).value_or(0);
    Enqueue(id, cursor);
  }
}

void LogScanner::TakeNewLines(std::string& out) {
  LogListing listing = command_.requests ? finder_.ListRequests() : finder_.List();
  if (std::exchange(trouble_, listing.trouble) != listing.trouble && !trouble_.empty())
    AppendLogRecord(out, {LogRecord::kLost, 0, "", trouble_});
  for (auto& [id, logs] : listing.replicas) {
    if (logs.files.empty()) continue;
    Cursor& cursor = cursors_[id];
    std::vector<StoredLog>& files = cursor.logs.files;
    bool continues = false;  // from a file that is known
    for (StoredLog& file : logs.files) {
      const auto known = std::ranges::find_if(files, [&](const StoredLog& each) { return each.Is(file); });
      if (known == files.end()) {
        files.push_back(std::move(file));
      } else {
        *known = std::move(file);
        continues = true;
      }
    }
    if (!continues && logs.dropped_ms > cursor.logs.dropped_ms)
      AppendLogRecord(
          out, {LogRecord::kLost, 0, logs.name, "log rotation deleted the lines before they were read"});
    cursor.logs.name = std::move(logs.name);
    cursor.logs.dropped_ms = logs.dropped_ms;
    Enqueue(id, cursor);
  }
}

// Lines of the same millisecond come in the order of their replicas' ids.
void LogScanner::Enqueue(ReplicaId id, const Cursor& cursor) {
  const WallMs at_ms = cursor.matches.empty() ? cursor.reached_ms : cursor.matches.back().at_ms;
  if (phase_ == Phase::kBackwards) {
    queue_.emplace(at_ms, id.value);
  } else {
    queue_.emplace(-at_ms, ~id.value);
  }
}

// Takes the next line, or loads the piece that may have it.
void LogScanner::TakeOne(std::string& out) {
  const bool backwards = phase_ == Phase::kBackwards;
  const ReplicaId id{backwards ? queue_.top().second : ~queue_.top().second};
  queue_.pop();
  Cursor& cursor = cursors_.at(id);
  if (cursor.matches.empty()) {
    if (backwards ? LoadEarlier(id, cursor) : LoadLater(id, cursor, out)) return Enqueue(id, cursor);
    std::string().swap(cursor.piece);
    cursor.matches.shrink_to_fit();
    return;
  }
  const Match match = cursor.matches.back();
  cursor.matches.pop_back();
  if (backwards) {
    cursor.start = {cursor.piece_at.file, cursor.piece_at.offset + match.begin};
    if (!CountsLeftOut(command_, std::string_view(cursor.piece).substr(match.begin, match.size))) ++chosen_;
  } else {
    const std::string_view line = std::string_view(cursor.piece).substr(match.begin, match.size);
    AppendLogRecord(out, {LogRecord::kLine, match.at_ms, cursor.logs.name, line.substr(kTextBegin)});
  }
  Enqueue(id, cursor);
}

bool LogScanner::IsTooOld(const StoredLog& file) const {
  return file.modified_ms + kModifiedSlackMs < command_.since_ms;
}

bool LogScanner::LoadEarlier(ReplicaId id, Cursor& cursor) {
  Place& unread = cursor.unread;
  while (unread.offset == 0 || IsTooOld(cursor.logs.files[unread.file])) {
    if (unread.file == 0) return false;
    --unread.file;
    unread.offset = cursor.logs.files[unread.file].size;
  }
  const std::size_t size = std::min<std::uint64_t>(unread.offset, kScanPiece);
  cursor.piece_at = {unread.file, unread.offset - size};
  Result<std::string> piece = finder_.Read(id, cursor.logs.files[unread.file], cursor.piece_at.offset, size);
  if (!piece) {
    cursor.start = cursor.piece_at;  // reading forwards meets the failure again, and tells it
    return false;
  }
  read_ += size;
  cursor.piece = *std::move(piece);
  // The first line may begin in the piece before. One that fills half of this piece is no shim's, and is passed over.
  const std::size_t first = cursor.piece_at.offset == 0 ? 0 : std::min(cursor.piece.find('\n'), size / 2) + 1;
  FindMatches(cursor, first);
  unread.offset = cursor.piece_at.offset + first;
  return true;
}

bool LogScanner::LoadLater(ReplicaId id, Cursor& cursor, std::string& out) {
  Place& unread = cursor.unread;
  StoredLog& file = cursor.logs.files[unread.file];
  const std::size_t size =
      IsTooOld(file) ? 0
                     : std::min<std::uint64_t>(file.size - std::min(file.size, unread.offset), kScanPiece);
  std::size_t whole = 0;  // bytes of whole lines
  if (size > 0) {
    Result<std::string> piece = finder_.Read(id, file, unread.offset, size);
    if (!piece) {
      AppendLogRecord(out, {LogRecord::kLost, 0, cursor.logs.name, piece.error().message});
      unread.offset = file.size;
      return true;
    }
    read_ += size;
    cursor.piece = *std::move(piece);
    whole = cursor.piece.rfind('\n') + 1;
    if (whole == 0 && size == kScanPiece)
      whole = size / 2;  // no line of a shim: the zeros after a loss of power
  }
  if (whole == 0) {
    if (unread.file + 1 == cursor.logs.files.size()) return false;
    unread = {unread.file + 1, 0};
    return true;
  }
  FindMatches(cursor, 0);
  std::ranges::reverse(cursor.matches);
  unread.offset += whole;
  return true;
}

// Among the whole lines of the piece from `from` on, oldest first. A line without a stamp is not a replica's.
void LogScanner::FindMatches(Cursor& cursor, std::size_t from) const {
  const std::string_view piece = cursor.piece;
  const std::string& grep = command_.grep;
  bool first = true;
  for (std::size_t end = 0; (end = piece.find('\n', from)) != std::string_view::npos; from = end + 1) {
    while (piece[from] == '\0') ++from;
    const std::string_view line = piece.substr(from, end - from);
    const std::optional<WallMs> at_ms = line.size() < kTextBegin ? std::nullopt : LogStampOf(line);
    if (!at_ms) continue;
    if (std::exchange(first, false) || phase_ != Phase::kBackwards) cursor.reached_ms = *at_ms;
    if (*at_ms < command_.since_ms) continue;
    if (command_.requests && command_.failed && IsUneventfulRequest(line.substr(kTextBegin))) continue;
    if (!grep.empty() && !CountsLeftOut(command_, line) &&
        memmem(line.data() + kTextBegin, line.size() - kTextBegin, grep.data(), grep.size()) == nullptr)
      continue;
    cursor.matches.push_back(
        {*at_ms, static_cast<std::uint32_t>(from), static_cast<std::uint32_t>(line.size())});
  }
}

}  // namespace hs

// Makes one box's part of an answer about logs (api/logs/log_part.h): the lines of all replicas that are meant, merged by time.
//
// For the last N lines it first reads backwards, to find where they begin in each replica. Then it reads forwards. So it holds
// one piece of 40 KiB for each replica whose lines overlap in time, however many lines there are. It keeps no file open.
// Calls block, and come from one thread at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include "api/api.h"
#include "runtime/logs/log_files.h"

namespace hs {

class LogScanner {
 public:
  enum class Next : std::uint8_t {
    kMore,  // call Step again
    kWait,  // the same, after a pause: all lines were read, and new ones are followed
    kEnd,
  };

  LogScanner(const std::filesystem::path& data_dir, ReadLogsCommand command);

  // Appends records to `out`. One call reads at most 4 MiB and writes about 128 KiB.
  Next Step(WallMs now_ms, std::string& out);

 private:
  struct Place {
    std::size_t file = 0;
    std::uint64_t offset = 0;
  };
  struct Match {
    WallMs at_ms = 0;
    std::uint32_t begin = 0;  // within the piece
    std::uint32_t size = 0;   // with the stamp, without the newline
  };
  struct Cursor {
    ReplicaLogs logs;
    Place unread;  // forwards: where the next piece begins; backwards: where it ends
    Place start;   // backwards: of the oldest line that was chosen
    Place piece_at;
    std::string piece;
    std::vector<Match> matches;  // of the piece; the last one is next
    WallMs reached_ms = 0;       // the time of the next line is at least this; backwards: at most
  };
  enum class Phase : std::uint8_t { kListing, kBackwards, kForwards, kFollowing };

  void Begin(std::string& out);
  void SayGaps(const LogListing& listing, std::string& out) const;
  void TurnForwards(std::string& out);
  void TakeNewLines(std::string& out);
  void Enqueue(ReplicaId id, const Cursor& cursor);
  void TakeOne(std::string& out);
  // False: there is no further piece.
  bool LoadEarlier(ReplicaId id, Cursor& cursor);
  bool LoadLater(ReplicaId id, Cursor& cursor, std::string& out);
  void FindMatches(Cursor& cursor, std::size_t from) const;
  bool IsTooOld(const StoredLog& file) const;

  std::filesystem::path data_dir_;
  ReadLogsCommand command_;
  LogFinder finder_;
  Phase phase_ = Phase::kListing;
  std::map<ReplicaId, Cursor> cursors_;
  // The cursor with the greatest key is next.
  std::priority_queue<std::pair<WallMs, std::uint64_t>> queue_;
  WallMs listed_ms_ = 0;
  std::uint32_t chosen_ = 0;  // lines, while reading backwards
  std::size_t read_ = 0;      // bytes, in this step
  std::string trouble_;       // the last one that was told
};

}  // namespace hs

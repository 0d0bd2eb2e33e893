// Reads the output that a box has not yet forwarded. The log files are the only queue.
//
// Each replica has positions up to where its lines were read, confirmed by the receiver, and settled (syslog_hosts.h). The file
// DATA/syslog has the settled ones. A directory in DATA/ended gets the empty file `forwarded` once all its lines are settled,
// and then needs no position. If either file is lost, lines are repeated, and none is skipped. All calls block.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/logs/log_files.h"
#include "runtime/logs/syslog/message.h"

namespace hs {

class SyslogBacklog {
 public:
  using StackOf = std::function<std::string(const std::string& service)>;
  SyslogBacklog(std::filesystem::path data_dir, std::string box, StackOf stack_of);

  void FindReplicas();
  // The messages of about 64 KiB of output. Replicas take turns. Empty: all lines were read.
  std::string Read();
  // All that was read has arrived. Returns a sentence for each replica that has lost lines.
  std::vector<std::string> Confirm();
  // The lines that were confirmed before the previous Settle will never be sent again. With `all`, nor will any confirmed one.
  void Settle(bool all);
  // Withdraws the confirmation of the lines that are not settled. Rewind must follow.
  void Unconfirm();
  // All that was read since the last Confirm is read again.
  void Rewind();
  // Why a file could not be read or written since the last call; empty: there was no failure.
  std::string TakeTrouble() { return std::exchange(trouble_, {}); }

 private:
  struct Position {
    std::uint64_t inode = 0;  // 0: before the first file
    WallMs head_ms = 0;       // the time of the file's first line
    std::uint64_t offset = 0;
    std::uint64_t line_offset = 0;  // where the last line before `offset` begins
    WallMs line_ms = 0;             // its time; 0: there is none
    WallMs lost_ms = 0;             // deletions of output up to this time need no report
    friend bool operator==(const Position&, const Position&) = default;
  };
  using Paths = std::vector<std::filesystem::path>;
  struct Source {
    SyslogOrigin origin;
    Position settled;
    Position settling;
    Position confirmed;
    Position read;
    std::string drained_at;  // the Fingerprint at which all lines had been read
    bool finished = false;   // the replica has ended, and all lines in `ended` were read
    Paths ended;
  };

  void Load();
  void Save();
  void ListEnded();
  // Where a running replica or an access log has its files.
  std::filesystem::path DirectoryOf(ReplicaId id) const;
  void AddSource(ReplicaId id, const std::string& service);
  std::string Fingerprint(ReplicaId id) const;
  Result<ReplicaLogs> ListFiles(ReplicaId id, Source& source);
  // True: all its lines were read.
  Result<bool> ReadSource(ReplicaId id, Source& source, std::string& out);
  Result<bool> ReadFileOf(ReplicaId id, Source& source, StoredLog& file, std::string& out) const;

  std::filesystem::path data_dir_;
  std::string box_;
  StackOf stack_of_;
  LogFinder finder_;
  WallMs began_ms_;  // when this box first had a receiver
  std::map<ReplicaId, Source> sources_;
  ReplicaId last_turn_;
  std::set<ReplicaId> present_;       // in DATA/replicas and DATA/requests
  std::map<ReplicaId, Paths> ended_;  // directories that are not forwarded, oldest first
  WallMs ended_modified_ms_ = -1;
  bool ended_listed_ = false;
  bool unsaved_ = false;
  std::string trouble_;
};

}  // namespace hs

// Finds the log files of a box: those of replicas that are there (DATA/replicas) and of those that ended (DATA/ended).
//
// Files are renamed while they are read: by rotation, and when their replica ends. They move in one direction only, and are
// looked for in that direction, so none is missed. A file is known by its inode and its first bytes. All calls block.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"

namespace hs {

inline constexpr std::size_t kLogStampSize = 24;
// Of a line that begins as "2026-11-22T08:36:11.123Z"; nothing for any other.
std::optional<WallMs> LogStampOf(std::string_view line);

// When it was last written; nothing: it is not there.
std::optional<WallMs> ModifiedMs(const std::filesystem::path& path);

inline constexpr const char* kRequestsFolder = "requests";  // in DATA, see request_files.h
// A service has two directories there: one for its failed requests, and one for its access log.
ReplicaId IdOfRequestLog(const std::string& service, bool is_access_log);
std::filesystem::path RequestLogDirectory(const std::filesystem::path& data_dir, const std::string& service,
                                          bool is_access_log);

// An entry of DATA/requests, DATA/replicas or DATA/ended (runtime/process/replica_dir.h).
struct LogDirectory {
  std::filesystem::path path;
  ReplicaId id;
  std::string service;  // empty: the name does not tell
};
// Sorted by name. A folder that is not there has none.
Result<std::vector<LogDirectory>> LogDirectoriesIn(const std::filesystem::path& folder);

// The mark (kDroppedMark) for replicas of a service whose directories were removed. An empty `service` stands for unknown ones.
std::filesystem::path DroppedMarkOf(const std::filesystem::path& data_dir, const std::string& service,
                                    const char* folder = "ended");
// Moves the time of a mark forward to `until_ms`. False: it cannot be written.
bool MarkLogsDropped(const std::filesystem::path& mark, WallMs until_ms);

struct StoredLog {
  std::filesystem::path path;  // where it was last seen
  std::uint64_t inode = 0;
  std::string head;  // the first kLogStampSize bytes
  std::uint64_t size = 0;
  WallMs modified_ms = 0;

  bool Is(const StoredLog& other) const { return inode == other.inode && head == other.head; }
};

// Appends the files of `directory` that are not among `files`, newest first. A failure is written to `trouble`.
void AddStoredLogs(const std::filesystem::path& directory, std::vector<StoredLog>& files,
                   std::string& trouble);

struct ReplicaLogs {
  std::string name;
  std::vector<StoredLog> files;  // oldest first
  WallMs dropped_ms = 0;         // lines up to this time were removed; 0: none
};

struct LogListing {
  std::map<ReplicaId, ReplicaLogs> replicas;
  WallMs unnamed_ms = 0;  // the newest output of replicas whose service is not known; 0: there is none
  std::string trouble;    // not empty: something could not be read
};

class LogFinder {
 public:
  // `names`: of services and replicas, sorted. `replicas`: names that tell the service where a directory does not.
  LogFinder(std::filesystem::path data_dir, std::vector<std::string> names,
            std::vector<std::string> replicas);

  // Leaves out replicas that had ended before an earlier call.
  LogListing List();
  // Lists the files of requests instead. Each service appears as one replica.
  LogListing ListRequests() const;

  // `size` bytes from `offset` on. Finds a file that was renamed. The error says why it cannot be read any more.
  Result<std::string> Read(ReplicaId id, StoredLog& file, std::uint64_t offset, std::size_t size) const;

 private:
  std::string ServiceIn(const LogDirectory& directory);
  void Add(const LogDirectory& directory, const std::string& service, LogListing& listing) const;

  std::filesystem::path data_dir_;
  std::vector<std::string> names_;
  std::vector<std::string> replicas_;
  std::map<ReplicaId, std::string> services_;  // of the replicas that are there, from their specs
  std::set<std::string> settled_;              // directories in ended/ that were listed and get no more lines
};

}  // namespace hs

// The segments of the audit log on this box, a file each. A file's modification time is that of its newest entry.
//
// Every call blocks on the disk. The agent and homeostat-data use the folder at the same time, each by one thread at a time.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/audit/segments.h"
#include "runtime/os/fd.h"

namespace hs {

class AuditFolder {
 public:
  explicit AuditFolder(const std::string& data_dir) : path_(data_dir + "/audit") {}

  // An entry waits in memory until Flush. While the disk takes nothing, those beyond one segment of a kind are dropped.
  void Add(const AuditEntry& entry);
  Result<void> Flush();
  // The segment that was last appended to.
  const AuditSegment& Own(AuditKind kind) const { return own_.at(static_cast<std::size_t>(kind)).segment; }

  // Deletes the surplus segments, and returns the others.
  std::vector<AuditSegment> Prune() const;
  // Makes what was appended since the call before survive a loss of power.
  void Sync(const std::vector<AuditSegment>& segments);

  Result<void> ReadBytes(std::vector<AuditPiece>& pieces) const;
  Result<AuditReceipt> Store(std::vector<AuditPiece> pieces) const;
  Result<std::vector<AuditEntry>> Search(const AuditQuery& query) const;

 private:
  struct OwnSegment {
    AuditSegment segment;
    Fd file;
    std::string waiting;
    WallMs waiting_ms = 0;  // of the newest entry in `waiting`
  };

  std::string PathOf(SegmentId id) const;
  Fd OpenToAppend(SegmentId id) const;
  std::vector<AuditSegment> List() const;
  Result<void> Flush(OwnSegment& own);

  const std::string path_;
  std::array<OwnSegment, 3> own_;  // by kind
  std::optional<std::map<SegmentId, std::uint64_t>> synced_;
};

}  // namespace hs

// Decides which parts of the audit log a box sends to which other boxes.
//
// All boxes rank the members in the same order. Each box sends all its log segments to the first three
// members, called holders. So the next member in rank replaces a lost holder, and both sides of a partition
// have holders. A box sends nothing while the holders are up to date. The cluster's stored history
// (core/record) is copied in the same way.
#pragma once

#include <optional>

#include "base/backoff.h"
#include "core/audit/segments.h"
#include "core/model/member.h"

namespace hs {

inline constexpr std::size_t kAuditHolders = 3;
// The number of boxes that a search of the audit log queries. It exceeds the number that currently store the
// log, since boxes that stored it earlier may have entries that their replacements have not received yet.
inline constexpr std::size_t kAuditBoxesSearched = 8;

// Returns whether the member can store the audit log, which needs version 0.4 or later.
bool KeepsAudit(const Member& member);
using HolderTest = bool (*)(const Member&);
// Returns up to `count` present members that can store the audit log, ordered by rendezvous hash. Members
// with a faulty disk come last.
std::vector<NodeId> RankForAudit(const MemberTable& members, std::size_t count,
                                 HolderTest can_hold = KeepsAudit);

class AuditCopier {
 public:
  // Asks the caller to send log pieces to one box, and to report the success or failure to Answered. At most
  // one Send to each box is in flight.
  struct Send {
    NodeId to;
    std::uint64_t number = 0;
    std::vector<AuditPiece> pieces{};  // The caller fills in each piece's bytes from disk.
  };

  explicit AuditCopier(NodeId self, HolderTest can_hold = KeepsAudit) : self_(self), can_hold_(can_hold) {}

  // Sets the full list of segments that this box stores.
  void Hold(std::vector<AuditSegment> segments);
  // Records the result of the Send with this number. An empty `receipt` means that it failed.
  void Answered(Time now, std::uint64_t number, const std::optional<AuditReceipt>& receipt);
  // Returns the transfers to start. Call it after Hold or Answered, and once a second.
  std::vector<Send> Step(Time now, const MemberTable& members);

  // Returns true if no other box is known to have the full segment yet, but one may have it shortly. That
  // requires a transfer in flight to a box whose transfers are not failing.
  bool AwaitsCopy(const AuditSegment& segment) const;
  // Returns true if the last transfer to some holder has failed.
  bool IsFailing() const;

 private:
  struct Holder {
    BootId boot;  // Detects a restart of the holder, which may lose bytes that were not synced.
    AuditReceipt has{};
    std::uint64_t under_way = 0;  // Identifies the transfer in flight to this box. It is 0 if there is none.
    bool complete = false;
    bool failing = false;
    Time retry_at{};
    Backoff backoff{1s, 16s};
  };

  std::vector<AuditPiece> PiecesFor(const Holder& holder) const;

  NodeId self_;
  HolderTest can_hold_;
  std::vector<AuditSegment> segments_;  // The newest entry comes first.
  std::map<NodeId, Holder> holders_;
  std::uint64_t sends_ = 0;
};

}  // namespace hs

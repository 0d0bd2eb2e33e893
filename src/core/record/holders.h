// Decides which boxes store copies of the record (the cluster's 30-day history), and which boxes a search
// queries. Also decides which box records events on behalf of others.
#pragma once

#include <functional>

#include "core/audit/copier.h"
#include "core/model/messages.h"
#include "core/record/query.h"
#include "core/record/recorder.h"

namespace hs::record {

// Returns whether the member stores the cluster's history, which needs version 0.5 or later.
bool Records(const Member& member);

// Returns the other boxes to query in a search: first those that store the record now, then those that may
// have stored it earlier.
std::vector<NodeId> BoxesToSearch(const MemberTable& members, NodeId self);

// Returns whether so many boxes are unreachable that some entries of the cluster's history may have no
// reachable copy.
bool MayLackHolders(const MemberTable& members);

// Returns whether the entry tells of a failure that no other box knows: a replica's last output, or failed requests.
bool IsUrgent(const Entry& entry);

// Sends segments of the cluster's history to the boxes that store it (the holders), as the audit log does.
//
// A box sends new data as it is appended to the box's own segments. It also offers all its stored segments
// after a membership change, and once an hour. So a holder receives each byte once, and recovers any data
// that it has lost.
//
// Each call costs a holder a TLS handshake, and all boxes have news together, just when the cluster needs its
// processors to heal. So copies start in rounds, whose pause grows with the cluster. The few boxes whose data must
// not wait have no pause: controllers, holders, and boxes that take no work or are about to go.
class Replicator {
 public:
  using Sends = std::vector<AuditCopier::Send>;

  explicit Replicator(NodeId self) : self_(self), copier_(self, Records) {}

  // Returns true when all stored history segments should be offered to the holders again: after a membership
  // change, and at least once an hour. The caller must then list its segments and pass them to OfferAll.
  bool TakeListingDue(Time now, const MemberTable& members);
  void OfferAll(const std::vector<AuditSegment>& segments);
  void OfferOwn(const std::vector<AuditSegment>& grown);
  // Call this after storing history data from another box. While membership is changing, the sender may have
  // chosen the wrong holders. In that case this box offers the data to the current holders after 30 s.
  void NoteReceived(Time now);
  // Call this when an offered segment could not be read. The segments are then listed again at once.
  void ListAgain() { list_at_ = {}; }

  // Call this for each event of this box.
  void NoteOwnEvent(const Event& event);
  // True while the box leaves or shuts down. It may not see another round, so all its data is urgent.
  bool is_ending() const { return is_ending_; }

  // Call this once a second, and then StartCopies if it returns true, or else Retry.
  bool TakeRoundDue(Time now, const MemberTable& members);
  // Returns the first transfers of all that was offered. Urgent data need not wait for a round.
  Sends StartCopies(Time now, const MemberTable& members);
  // Returns the transfers that repeat failed ones.
  Sends Retry(Time now, const MemberTable& members);
  // Records the result of a transfer, as AuditCopier does. Returns the next transfers of the same round.
  Sends Answered(Time now, const MemberTable& members, std::uint64_t number,
                 const std::optional<AuditReceipt>& receipt);

 private:
  NodeId self_;
  AuditCopier copier_;
  std::map<SegmentId, AuditSegment> offered_;
  bool has_news_ = false;     // `offered_` has changed since the last round.
  bool is_relisted_ = false;  // The next round asks the holders what they have.
  bool is_ending_ = false;
  std::uint64_t rounds_ = 0;
  Time round_at_{};
  std::uint64_t members_digest_ = 0;
  Time list_at_{};
  Time unsettled_until_{};
};

// Selects the events that this box writes to the cluster's history on behalf of other boxes. These are all
// events of boxes that run an older release, and the recent events of boxes that are lost or cannot write.
// Among the boxes that store the history, only the highest-ranked one does this. Duplicates are removed when
// the history is searched.
class Witness {
 public:
  using Events = std::vector<std::shared_ptr<const RecordBody>>;  // oldest first

  std::vector<OrderedEvent> Step(WallMs now_ms, const MemberTable& members, NodeId self,
                                 const std::function<Events()>& events);

 private:
  // The hashes of the events that were already recorded and are still in memory.
  std::set<std::uint64_t> recorded_;
};

}  // namespace hs::record

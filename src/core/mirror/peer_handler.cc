#include "core/mirror/peer_handler.h"

#include "core/mirror/records.h"

namespace hs::mirror {

PeerHandler::Next PeerHandler::Begin() const {
  if (!stored_ || stored_->record.epoch == 0 || stored_->record.writer != stored_->self)
    return Verdict::kRefuse;
  // Without etcd the other box takes over only on a person's word.
  if (stored_->record.generation == 0) return Verdict::kGoOn;
  return Call{};
}

PeerHandler::Next PeerHandler::Step(const Answer& answer) {
  if (answer.kind == Answer::Kind::kSwapped) return Verdict::kGoOn;
  if (answer.kind == Answer::Kind::kFailed) return Call{};
  const MirrorRecord& record = answer.record;
  if (answer.kind == Answer::Kind::kNoEtcd || !stored_ || record.writer != stored_->self ||
      record.lineage != stored_->record.lineage || IsNewer(stored_->record, record))
    return Verdict::kRefuse;
  if (!first_epoch_) first_epoch_ = record.epoch;
  // A swap whose answer was lost has won, or the mirror program's has.
  if (record.epoch > *first_epoch_ && !FollowerOf(record)) return Verdict::kGoOn;
  return Call{.next = Successor(record, stored_->self), .expected = record};
}

}  // namespace hs::mirror

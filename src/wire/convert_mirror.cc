// What a box says of its copies of mirrored volumes.
#include "wire/convert.h"
#include "wire/convert_reason.h"
#include "wire/names.h"

namespace hs::wire {
namespace {

constexpr std::size_t kMirrorIdMax = 16;
constexpr std::size_t kMirrorCopiesMax = 8;  // there are two; a later release may have more

void PackMirrorRecord(const MirrorRecord& in, pb::MirrorRecord& out) {
  out.set_epoch(in.epoch);
  out.set_writer(BytesOf(in.writer));
  for (const NodeId& box : in.in_step) out.add_in_step(BytesOf(box));
  out.set_generation(in.generation);
  out.set_lineage(in.lineage);
  out.set_reopened(in.reopened);
  out.set_mark(in.mark);
  out.set_ended(in.ended);
  out.set_left_mark(in.left_mark);
}

void UnpackMirrorRecord(const pb::MirrorRecord& in, MirrorRecord& out, Check& check) {
  Check::Scope scope(check, "record");
  out.epoch = in.epoch();
  check.TakeId(in.writer(), out.writer, "writer", Check::Zero::kAllowed);
  if (!check.TakeCount(in.in_step_size(), kMirrorCopiesMax, "in_step")) return;
  for (const auto& box : in.in_step()) check.TakeId(box, out.in_step.emplace_back(), "in_step");
  out.generation = in.generation();
  out.lineage = in.lineage();
  out.reopened = in.reopened();
  out.mark = in.mark();
  out.ended = in.ended();
  out.left_mark = in.left_mark();
}

}  // namespace

// The names are those of folders, which may hold any bytes. They must not make the whole report unreadable.
void Pack(const MirrorStatus& in, pb::MirrorStatus& out) {
  out.set_id(CleanText(in.id, kMirrorIdMax));
  out.set_state(static_cast<std::uint32_t>(in.state));
  PackMirrorRecord(in.record, *out.mutable_record());
  for (const std::string& volume : in.volumes) out.add_volumes(CleanText(volume, kNameMax));
  out.set_size_bytes(in.size_bytes);
  out.set_used_bytes(in.used_bytes);
  out.set_behind_bytes(in.behind_bytes);
  out.set_compared_ms(in.compared_ms);
  out.set_differed_bytes(in.differed_bytes);
  out.set_why(CleanText(in.why, kWordsMax));
  PackReasonOf({in.why_code}, released::ReasonOfMirror(in.why), out);
  out.set_copy(static_cast<std::uint32_t>(in.copy));
  out.set_uncompared(in.uncompared);
  out.set_free_bytes(in.free_bytes);
  out.set_generation(in.generation);
}

// A value of a later release is read as the one that promises nothing.
void Unpack(const pb::MirrorStatus& in, MirrorStatus& out, Check& check) {
  check.TakeText(in.id(), kMirrorIdMax, out.id, "id");
  const bool known_state = in.state() <= static_cast<std::uint32_t>(MirrorState::kEnded);
  out.state = known_state ? static_cast<MirrorState>(in.state()) : MirrorState::kWaiting;
  UnpackMirrorRecord(in.record(), out.record, check);
  if (!check.TakeCount(in.volumes_size(), kReplicasMax, "volumes")) return;
  for (const auto& volume : in.volumes())
    check.TakeText(volume, kNameMax, out.volumes.emplace_back(), "volumes");
  out.size_bytes = in.size_bytes();
  out.used_bytes = in.used_bytes();
  out.behind_bytes = in.behind_bytes();
  check.TakeWall(in.compared_ms(), out.compared_ms, "compared_ms");
  out.differed_bytes = in.differed_bytes();
  check.TakeText(in.why(), kWordsMax, out.why, "why");
  out.why_code = UnpackReasonOf(in, released::ReasonOfMirror(out.why), check).code;
  const bool known_copy = in.copy() <= static_cast<std::uint32_t>(MirrorCopy::kOpen);
  out.copy = known_copy ? static_cast<MirrorCopy>(in.copy()) : MirrorCopy::kNone;
  out.uncompared = in.uncompared();
  out.free_bytes = in.free_bytes();
  out.generation = in.generation();
}

}  // namespace hs::wire

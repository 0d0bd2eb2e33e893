#include "core/intent/mirror_ends.h"

#include <charconv>

namespace hs {

Writes MirrorEndWrites(const std::string& id, NodeId box, const std::vector<std::string>& volumes,
                       std::uint64_t lineage) {
  const EndedMirror for_order{id, std::nullopt, box, volumes}, for_lineage{id, lineage, box, volumes};
  return {MirrorEndNote(for_order).Write(for_order), MirrorEndNote(for_lineage).Write(for_lineage)};
}

std::map<std::string, MirrorEnd> MirrorEnds(const Documents& documents) {
  std::map<std::string, MirrorEnd> ends;
  for (const auto& [key, document] : DocumentsUnder(documents, TypedNote<EndedMirror>::Keys())) {
    const auto end = TypedNote<EndedMirror>::Read(&document);
    if (!end || !end->lineage || !end->box) continue;
    MirrorEnd& highest = ends[end->id];
    if (*end->lineage >= highest.lineage) highest = {end->box, *end->lineage, &document};
  }
  return ends;
}

Writes VoidOrderWrites(const Documents& documents) {
  Writes writes;
  for (const auto& [id, end] : MirrorEnds(documents)) {
    const EndedMirror ended{.id = id, .box = end.box};
    if (MirrorOrderNote(id).In(documents)) writes.push_back(MirrorEndNote(ended).Write(ended));
  }
  return writes;
}

// The first 11 digits of an id are its time (core/worker/mirror_orders.cc).
VolumeDoc MirrorClaim(const std::string& id, const std::string& volume, NodeId writer) {
  VolumeDoc claim{.name = volume, .box = writer};
  const std::string_view time = std::string_view(id).substr(0, 11);
  std::from_chars(time.data(), time.data() + time.size(), claim.copied_ms, 16);
  return claim;
}

}  // namespace hs

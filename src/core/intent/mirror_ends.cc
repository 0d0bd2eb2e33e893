#include "core/intent/mirror_ends.h"

#include <charconv>

#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"

namespace hs {
namespace {

constexpr std::string_view kEndOfLineage = ".end-";

}  // namespace

Writes MirrorEndWrites(const std::string& id, NodeId box, const std::vector<std::string>& volumes,
                       std::uint64_t lineage) {
  Writes writes;
  for (const std::string& name : {id, id + std::string(kEndOfLineage) + std::to_string(lineage)})
    writes.emplace_back(MirrorKey(name), MirrorEndNote(name, box, volumes));
  return writes;
}

std::map<std::string, MirrorEnd> MirrorEnds(const Documents& documents) {
  const std::string prefix = SecretKey(kMirrorNotes);
  std::map<std::string, MirrorEnd> ends;
  for (const auto& [key, document] : DocumentsUnder(documents, prefix)) {
    const auto* note = std::get_if<SecretDoc>(&document.body);
    const std::size_t at = key.find(kEndOfLineage, prefix.size());
    if (note == nullptr || at == std::string::npos) continue;
    std::string_view first_line = std::string_view(note->sealed).substr(0, note->sealed.find('\n'));
    first_line.remove_prefix(first_line.find(' ') + 1);
    MirrorEnd end{.box = NodeId::FromHex(first_line).value_or(NodeId{}), .note = &document};
    const auto read =
        std::from_chars(key.data() + at + kEndOfLineage.size(), key.data() + key.size(), end.lineage);
    if (!end.box || read.ec != std::errc{}) continue;
    MirrorEnd& highest = ends[key.substr(prefix.size(), at - prefix.size())];
    if (end.lineage >= highest.lineage) highest = end;
  }
  return ends;
}

Writes VoidOrderWrites(const Documents& documents) {
  Writes writes;
  for (const auto& [id, end] : MirrorEnds(documents)) {
    const auto order = documents.find(MirrorKey(id));
    if (order != documents.end() && MirrorOrderIn(&order->second))
      writes.emplace_back(order->first, MirrorEndNote(id, end.box, {}));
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

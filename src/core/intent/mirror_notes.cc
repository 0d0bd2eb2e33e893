#include "core/intent/mirror_notes.h"

#include <algorithm>
#include <charconv>

#include "core/intent/desired.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_ends.h"

namespace hs {
namespace {

constexpr std::size_t kMirrorIdDigits = 16;
constexpr std::string_view kMirrorMove = ".to";
constexpr std::string_view kMirrorEnded = "ended ";  // core/model/format.cc knows it too

// The id becomes a part of paths and of DRBD's names.
bool IsMirrorId(std::string_view id) {
  return id.size() == kMirrorIdDigits && id.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

SecretDoc UnsealedMirrorNote(std::string_view name, std::string text) {
  SecretDoc note{std::string(kMirrorNotes) + std::string(name), std::move(text), {}};
  note.mark.bytes.fill(1);  // a document with a mark is not sealed
  return note;
}

bool TakeMirrorBox(std::string_view hex, NodeId& box) {
  box = NodeId::FromHex(hex).value_or(NodeId{});
  return static_cast<bool>(box);
}

// Null: it is something else.
const std::string* EndNoteText(const Document& document) {
  const auto* note = std::get_if<SecretDoc>(&document.body);
  return note != nullptr && note->sealed.starts_with(kMirrorEnded) ? &note->sealed : nullptr;
}

// Keys of later versions are passed over.
bool TakeMirrorLine(std::string_view line, MirrorOrder& order) {
  const std::size_t space = line.find(' ');
  const std::string_view key = line.substr(0, space);
  const std::string_view value = space == std::string_view::npos ? "" : line.substr(space + 1);
  if (key == "origin") return TakeMirrorBox(value, order.origin);
  if (key == "box") return TakeMirrorBox(value, order.boxes.emplace_back());
  if (key == "writer") return TakeMirrorBox(value, order.writer);
  if (key == "epoch")
    return std::from_chars(value.data(), value.data() + value.size(), order.writer_epoch).ec == std::errc{};
  if (key == "volume") {
    order.volumes.emplace_back(value);
    return !value.empty() && !value.starts_with('.') && !value.contains('/');
  }
  order.forced = order.forced || key == "forced";
  order.ends = order.ends || key == "ends";
  order.made = order.made || key == "made";
  return true;
}

}  // namespace

std::string MirrorKey(std::string_view id) { return SecretKey(std::string(kMirrorNotes) + std::string(id)); }

SecretDoc MirrorNote(const MirrorOrder& order) {
  std::string text = "origin " + order.origin.Hex() + "\n";
  for (const std::string& volume : order.volumes) text += "volume " + volume + "\n";
  for (const NodeId& box : order.boxes) text += "box " + box.Hex() + "\n";
  if (order.writer) text += "writer " + order.writer.Hex() + "\n";
  if (order.writer_epoch != 0) text += "epoch " + std::to_string(order.writer_epoch) + "\n";
  if (order.forced) text += "forced\n";
  if (order.ends) text += "ends\n";
  if (order.made) text += "made\n";
  return UnsealedMirrorNote(order.id, std::move(text));
}

std::optional<MirrorOrder> MirrorOrderIn(const Document* note) {
  const auto* body = note == nullptr ? nullptr : std::get_if<SecretDoc>(&note->body);
  if (body == nullptr || !body->name.starts_with(kMirrorNotes)) return std::nullopt;
  MirrorOrder order;
  order.id = body->name.substr(kMirrorNotes.size());
  if (!IsMirrorId(order.id)) return std::nullopt;
  for (std::string_view text = body->sealed; !text.empty();) {
    const std::size_t end = text.find('\n');
    if (end == std::string_view::npos || !TakeMirrorLine(text.substr(0, end), order)) return std::nullopt;
    text.remove_prefix(end + 1);
  }
  if (!order.origin || order.boxes.empty() || order.boxes.size() > 2) return std::nullopt;
  std::ranges::sort(order.volumes);
  std::ranges::sort(order.boxes);
  return order;
}

std::vector<MirrorOrder> MirrorOrders(const Documents& documents) {
  const auto ends = MirrorEnds(documents);
  std::vector<MirrorOrder> orders;
  for (const auto& [key, document] : DocumentsUnder(documents, SecretKey(kMirrorNotes))) {
    auto order = MirrorOrderIn(&document);
    if (order && !ends.contains(order->id)) orders.push_back(*std::move(order));
  }
  return orders;
}

SecretDoc MirrorEndNote(std::string_view id, NodeId box, const std::vector<std::string>& volumes) {
  std::string text = std::string(kMirrorEnded) + box.Hex() + "\n";
  for (const std::string& volume : volumes) text += "volume " + volume + "\n";
  return UnsealedMirrorNote(id, std::move(text));
}

bool IsPlaceOutdated(const Documents& documents, const std::string& volume, NodeId box) {
  const auto place = documents.find(VolumeKey(volume));
  const auto* body = place == documents.end() ? nullptr : std::get_if<VolumeDoc>(&place->second.body);
  if (body == nullptr || body->box != box) return false;
  const std::string prefix = SecretKey(kMirrorNotes);
  const auto ends = MirrorEnds(documents);
  return std::ranges::any_of(DocumentsUnder(documents, prefix), [&](const auto& entry) {
    const std::string* text = EndNoteText(entry.second);
    const std::string id = entry.first.substr(prefix.size(), kMirrorIdDigits);
    const auto end = ends.find(id);
    if (text == nullptr || (end != ends.end() && end->second.note != &entry.second)) return false;
    // A box that has not heard of the end may claim the volume after it.
    const bool claimed = body->copied_ms != 0 && *body == MirrorClaim(id, volume, box);
    return (claimed || entry.second.stamp > place->second.stamp) &&
           !text->starts_with(std::string(kMirrorEnded) + box.Hex()) &&
           text->contains("\nvolume " + volume + "\n");
  });
}

std::vector<std::string> RemovedMirrors(const Documents& documents) {
  const std::string prefix = SecretKey(kMirrorNotes);
  std::vector<std::string> ids;
  for (const auto& [key, document] : DocumentsUnder(documents, prefix)) {
    std::string id = key.substr(prefix.size(), document.IsTombstone() ? std::string::npos : kMirrorIdDigits);
    const bool over = document.IsTombstone() || EndNoteText(document) != nullptr;
    if (over && IsMirrorId(id) && (ids.empty() || ids.back() != id)) ids.push_back(std::move(id));
  }
  return ids;
}

const MirrorOrder* MirrorOfVolume(const std::vector<MirrorOrder>& orders, std::string_view volume) {
  const auto found = std::ranges::find_if(
      orders, [volume](const MirrorOrder& order) { return std::ranges::count(order.volumes, volume) > 0; });
  return found == orders.end() ? nullptr : &*found;
}

std::string MirrorMoveKey(std::string_view id) {
  return MirrorKey(std::string(id) + std::string(kMirrorMove));
}

SecretDoc MirrorMoveNote(std::string_view id, NodeId to) {
  return UnsealedMirrorNote(std::string(id) + std::string(kMirrorMove), to.Hex());
}

NodeId MirrorMoveIn(const Document* note) {
  const auto* body = note == nullptr ? nullptr : std::get_if<SecretDoc>(&note->body);
  return body == nullptr ? NodeId{} : NodeId::FromHex(body->sealed).value_or(NodeId{});
}

}  // namespace hs

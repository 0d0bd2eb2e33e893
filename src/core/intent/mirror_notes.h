// The orders of mirrored volumes (core/model/mirror.h) as notes (notes.h), and people's wishes to move them.
//
// `.mirror-ID` is the order. The box that has the volumes writes it (core/worker/mirror_orders.h), and a person does at a
// takeover. `.mirror-ID.to` names the box that `volume move` asked for. Both have format 3, so a box of version 0.2 refuses
// them and gets no work. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/intent/notes.h"
#include "core/model/mirror.h"
#include "core/model/mirror_label.h"

namespace hs {

inline constexpr std::string_view kMirrorNotes = ".mirror-";

std::string MirrorKey(std::string_view id);
SecretDoc MirrorNote(const MirrorOrder& order);
// Nothing: `note` is null, a tombstone, another kind of document, or has no valid order.
std::optional<MirrorOrder> MirrorOrderIn(const Document* note);

// Sorted by id.
std::vector<MirrorOrder> MirrorOrders(const Documents& documents);
// `documents`: any range of Document, such as NodeView::documents.
template <typename Range>
std::vector<MirrorOrder> MirrorOrdersAmong(const Range& documents) {
  std::vector<MirrorOrder> orders;
  for (const Document& document : documents) {
    if (auto order = MirrorOrderIn(&document)) orders.push_back(*std::move(order));
  }
  return orders;
}
// Takes the place of the order when `box` has made plain volumes of the mirror. Unlike a tombstone it says where they are, to a
// box that gets it before their new documents. It has format 2.
SecretDoc MirrorEndNote(std::string_view id, NodeId box, const std::vector<std::string>& volumes);
// The volume's document names `box`, and a mirror with that volume has ended on another box since.
bool IsPlaceOutdated(const Documents& documents, const std::string& volume, NodeId box);
// Ids of the mirrors that have ended or have a tombstone; sorted.
std::vector<std::string> RemovedMirrors(const Documents& documents);
// Null: the volume is a plain one.
const MirrorOrder* MirrorOfVolume(const std::vector<MirrorOrder>& orders, std::string_view volume);

std::string MirrorMoveKey(std::string_view id);
SecretDoc MirrorMoveNote(std::string_view id, NodeId to);
// `note`: the document under MirrorMoveKey, or null. Zero: no move is asked for.
NodeId MirrorMoveIn(const Document* note);

}  // namespace hs

#include "core/intent/mirror_notes.h"

#include <gtest/gtest.h>

#include "core/intent/keys.h"
#include "core/model/format.h"

namespace hs {
namespace {

MirrorOrder FullMirrorOrder() {
  NodeId a, b;
  a.bytes.fill(1);
  b.bytes.fill(2);
  return {"0123456789abcdef", {"shop_data", "shop_logs"}, a, {a, b}, b, 7, true, true, true};
}

TEST(MirrorNotes, AnOrderIsReadAsItWasWrittenAndVersion02RefusesIt) {
  const MirrorOrder order = FullMirrorOrder();
  const Document note{.key = MirrorKey(order.id), .body = MirrorNote(order)};
  const Document move{.key = MirrorMoveNote(order.id).Key(),
                      .body = MirrorMoveNote(order.id).Body({order.writer})};
  EXPECT_EQ(MirrorOrders({{note.key, note}, {move.key, move}}), std::vector{order});
  EXPECT_EQ(MirrorMoveIn(&move), order.writer);
  for (const Document* document : {&note, &move}) {
    EXPECT_TRUE(KeyFits(document->key, document->body));
    EXPECT_EQ(FormatOf(document->body), 3);
  }
}

TEST(MirrorNotes, AnOrderThatWouldLeadOutOfItsFolderIsNone) {
  MirrorOrder with_path = FullMirrorOrder(), with_id = FullMirrorOrder();
  with_path.volumes = {"../keys"};
  with_id.id = "0123456789abcde.";
  for (const MirrorOrder& order : {with_path, with_id}) {
    const Document note{.body = MirrorNote(order)};
    EXPECT_FALSE(TypedNote<MirrorOrder>::Read(&note));
  }
}

}  // namespace
}  // namespace hs

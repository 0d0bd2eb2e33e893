#include "core/mirror/stored.h"

#include <gtest/gtest.h>

namespace hs::mirror {
namespace {

LocalState FullState() {
  const NodeId a{{1}};
  const NodeId b{{2}};
  return {a,
          {7, b, {a, b}, 2, 3, 4, 15, true, 11},
          14,
          b,
          a,
          true,
          true,
          true,
          {"x", "y_z"},
          true,
          -5,
          6,
          4096,
          17,
          18,
          19,
          true};
}

TEST(StoredMirror, EveryFieldComesBack) {
  EXPECT_EQ(DecodeLocalState(Encode(FullState())), FullState());
  EXPECT_EQ(DecodeLocalState(Encode(LocalState{})), LocalState{});
  EXPECT_EQ(DecodeRecord(Encode(FullState().record)), FullState().record);
}

// Boxes of different versions compare these bytes in etcd.
TEST(StoredMirror, TheTextOfARecordIsFixed) {
  const std::string a = "01" + std::string(30, '0');
  const std::string b = "02" + std::string(30, '0');
  EXPECT_EQ(Encode(FullState().record),
            "epoch 7\nwriter " + b + "\nin_step " + a + " " + b +
                "\ngeneration 2\nlineage 3\nreopened 4\nmark 15\nleft_mark 11\nended 1\nend\n");
}

TEST(StoredMirror, ATextThatIsCutShortOrContradictsItselfIsRefused) {
  const std::string text = Encode(FullState());
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_FALSE(DecodeLocalState(text.substr(0, size))) << size;
  EXPECT_FALSE(DecodeLocalState("epoch 8\n" + text));
  EXPECT_TRUE(DecodeLocalState("later 8\n" + text));
  MirrorRecord record = FullState().record;
  record.in_step.pop_back();
  EXPECT_FALSE(DecodeRecord(Encode(record))) << "the writer is not in step";
}

}  // namespace
}  // namespace hs::mirror

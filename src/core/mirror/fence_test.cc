#include "core/mirror/fence.h"

#include <gtest/gtest.h>

#include "core/mirror/records.h"

namespace hs::mirror {
namespace {

class FenceVerdict : public testing::Test {
 protected:
  static Answer Found(const MirrorRecord& record) { return {Answer::Kind::kRead, 1, record}; }
  static bool Is(const Fence::Next& next, Verdict verdict) {
    return std::holds_alternative<Verdict>(next) && std::get<Verdict>(next) == verdict;
  }
  Fence FenceAt(const MirrorRecord& record) const { return Fence(LocalState{.self = me_, .record = record}); }

  const NodeId me_{{1}};
  const NodeId other_{{2}};
  const MirrorRecord pair_{.epoch = 5, .writer = me_, .in_step = {me_, other_}, .generation = 1};
};

TEST_F(FenceVerdict, TheWriterGoesOnAfterItHasDroppedTheOtherBox) {
  Fence fence = FenceAt(pair_);
  EXPECT_FALSE(std::get<Call>(fence.Begin()).next);
  const Call swap = std::get<Call>(fence.Step(Found(pair_)));
  EXPECT_EQ(swap.expected, pair_);
  EXPECT_EQ(swap.next, Successor(pair_, me_));
  EXPECT_TRUE(Is(fence.Step({.kind = Answer::Kind::kSwapped}), Verdict::kGoOn));
}

TEST_F(FenceVerdict, ALostAnswerIsReadBack) {
  for (const NodeId winner : {me_, other_}) {
    Fence fence = FenceAt(pair_);
    fence.Step(Found(pair_));
    EXPECT_FALSE(std::get<Call>(fence.Step({.kind = Answer::Kind::kFailed})).next);
    EXPECT_TRUE(
        Is(fence.Step(Found(Successor(pair_, winner))), winner == me_ ? Verdict::kGoOn : Verdict::kRefuse));
  }
}

TEST_F(FenceVerdict, AWriterThatIsAloneStillRaisesTheEpochSinceAnAdmissionMayBeUnderWay) {
  const MirrorRecord alone = Successor(pair_, me_);
  Fence fence = FenceAt(alone);
  EXPECT_EQ(std::get<Call>(fence.Step(Found(alone))).next, Successor(alone, me_));
  const MirrorRecord admitted = Successor(alone, me_, other_);
  EXPECT_EQ(std::get<Call>(fence.Step(Found(admitted))).next, Successor(admitted, me_));
}

TEST_F(FenceVerdict, ItRefusesWithoutAStateARecordOrItsEtcd) {
  EXPECT_TRUE(Is(Fence(std::nullopt).Begin(), Verdict::kRefuse));
  EXPECT_TRUE(Is(FenceAt(pair_).Step(Found({})), Verdict::kRefuse));
  EXPECT_TRUE(Is(FenceAt(pair_).Step({.kind = Answer::Kind::kNoEtcd}), Verdict::kRefuse));
  EXPECT_TRUE(Is(FenceAt(Successor(pair_, me_)).Step(Found(pair_)), Verdict::kRefuse))
      << "etcd has an older one";
}

TEST_F(FenceVerdict, BeforeThereIsAnEtcdOnlyTheWriterGoesOn) {
  MirrorRecord local = pair_;
  local.generation = 0;
  EXPECT_TRUE(Is(FenceAt(local).Begin(), Verdict::kGoOn));
  EXPECT_TRUE(Is(FenceAt(Successor(local, other_, me_)).Begin(), Verdict::kRefuse));
}

}  // namespace
}  // namespace hs::mirror

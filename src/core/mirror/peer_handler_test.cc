#include "core/mirror/peer_handler.h"

#include <gtest/gtest.h>

#include "core/mirror/records.h"

namespace hs::mirror {
namespace {

class PeerHandlerVerdict : public testing::Test {
 protected:
  static Answer Found(const MirrorRecord& record) { return {Answer::Kind::kRead, 1, record}; }
  static bool Is(const PeerHandler::Next& next, Verdict verdict) {
    return std::holds_alternative<Verdict>(next) && std::get<Verdict>(next) == verdict;
  }
  PeerHandler PeerHandlerAt(const MirrorRecord& record) const {
    return PeerHandler(LocalState{.self = me_, .record = record});
  }

  const NodeId me_{{1}};
  const NodeId other_{{2}};
  const MirrorRecord pair_{.epoch = 5, .writer = me_, .in_step = {me_, other_}, .generation = 1};
};

TEST_F(PeerHandlerVerdict, TheWriterGoesOnAfterItHasDroppedTheOtherBox) {
  PeerHandler peer_handler = PeerHandlerAt(pair_);
  EXPECT_FALSE(std::get<Call>(peer_handler.Begin()).next);
  const Call swap = std::get<Call>(peer_handler.Step(Found(pair_)));
  EXPECT_EQ(swap.expected, pair_);
  EXPECT_EQ(swap.next, Successor(pair_, me_));
  EXPECT_TRUE(Is(peer_handler.Step({.kind = Answer::Kind::kSwapped}), Verdict::kGoOn));
}

TEST_F(PeerHandlerVerdict, ALostAnswerIsReadBack) {
  for (const NodeId winner : {me_, other_}) {
    PeerHandler peer_handler = PeerHandlerAt(pair_);
    peer_handler.Step(Found(pair_));
    EXPECT_FALSE(std::get<Call>(peer_handler.Step({.kind = Answer::Kind::kFailed})).next);
    EXPECT_TRUE(Is(peer_handler.Step(Found(Successor(pair_, winner))),
                   winner == me_ ? Verdict::kGoOn : Verdict::kRefuse));
  }
}

TEST_F(PeerHandlerVerdict, AWriterThatIsAloneStillRaisesTheEpochSinceAnAdmissionMayBeUnderWay) {
  const MirrorRecord alone = Successor(pair_, me_);
  PeerHandler peer_handler = PeerHandlerAt(alone);
  EXPECT_EQ(std::get<Call>(peer_handler.Step(Found(alone))).next, Successor(alone, me_));
  const MirrorRecord admitted = Successor(alone, me_, other_);
  EXPECT_EQ(std::get<Call>(peer_handler.Step(Found(admitted))).next, Successor(admitted, me_));
}

TEST_F(PeerHandlerVerdict, ItRefusesWithoutAStateARecordOrItsEtcd) {
  EXPECT_TRUE(Is(PeerHandler(std::nullopt).Begin(), Verdict::kRefuse));
  EXPECT_TRUE(Is(PeerHandlerAt(pair_).Step(Found({})), Verdict::kRefuse));
  EXPECT_TRUE(Is(PeerHandlerAt(pair_).Step({.kind = Answer::Kind::kNoEtcd}), Verdict::kRefuse));
  EXPECT_TRUE(Is(PeerHandlerAt(Successor(pair_, me_)).Step(Found(pair_)), Verdict::kRefuse))
      << "etcd has an older one";
}

TEST_F(PeerHandlerVerdict, BeforeThereIsAnEtcdOnlyTheWriterGoesOn) {
  MirrorRecord local = pair_;
  local.generation = 0;
  EXPECT_TRUE(Is(PeerHandlerAt(local).Begin(), Verdict::kGoOn));
  EXPECT_TRUE(Is(PeerHandlerAt(Successor(local, other_, me_)).Begin(), Verdict::kRefuse));
}

}  // namespace
}  // namespace hs::mirror

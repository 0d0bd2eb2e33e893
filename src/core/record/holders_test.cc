#include "core/record/holders.h"

#include <gtest/gtest.h>

#include "core/record/tiers.h"

namespace hs::record {
namespace {

// Boxes that start together, and that each record something in every second.
struct BusyBoxes {
  struct Box {
    Replicator replicator;
    AuditSegment segment;
    std::map<NodeId, std::uint64_t> copied = {};
  };
  MemberTable members;
  std::map<NodeId, Box> boxes;
  std::map<NodeId, int> calls;  // by the box that is called
  Time now = Time{} + 1h;

  explicit BusyBoxes(int size) {
    for (int n = 1; n <= size; ++n) {
      Member member;
      member.id.bytes[0] = static_cast<std::uint8_t>(n);
      member.id.bytes[1] = static_cast<std::uint8_t>(n >> 8);
      member.meta = MemberMeta{.version = "0.5.0"};
      member.meta.Edit().roles.worker = true;
      members.emplace(member.id, member);
      boxes.emplace(member.id, Box{Replicator(member.id), {MakeSegmentId(Tier::kRoutine, 0, 1), 0}});
    }
  }
  NodeId LastInRank() const { return RankForAudit(members, members.size(), Records).back(); }
  static void Write(Box& box) {
    ++box.segment.size;
    box.replicator.OfferOwn({box.segment});
  }
  Replicator::Sends Answer(Box& box, const Replicator::Sends& sends) {
    Replicator::Sends next;
    for (const AuditCopier::Send& send : sends) {
      ++calls[send.to];
      const AuditPiece& piece = send.pieces.at(0);
      std::uint64_t& copied = box.copied[send.to];
      if (piece.offset <= copied) copied = std::max(copied, piece.offset + piece.length);
      next.append_range(
          box.replicator.Answered(now, members, send.number, AuditReceipt{{piece.segment.id, copied}}));
    }
    return next;
  }
  void Run(int seconds) {
    for (int second = 0; second < seconds; ++second, now += 1s) {
      for (auto& [id, box] : boxes) {
        Replicator::Sends sends;
        if (box.replicator.TakeRoundDue(now, members)) sends = box.replicator.StartCopies(now, members);
        Write(box);  // while the calls are under way
        while (!sends.empty()) sends = Answer(box, sends);
      }
    }
  }
  // Returns the seconds that the slowest holder lacks.
  std::uint64_t LagOf(NodeId id) {
    Box& box = boxes.at(id);
    std::uint64_t lag = 0;
    for (const NodeId holder : RankForAudit(members, kAuditHolders, Records)) {
      if (holder != id) lag = std::max(lag, box.segment.size - box.copied[holder]);
    }
    return lag;
  }
};

TEST(RecordCopies, AHolderGetsFewCallsInAClusterOfAnySize) {
  for (const auto& [size, lag_max] : {std::pair{3, 1U}, {5, 1U}, {20, 3U}, {100, 19U}, {200, 30U}}) {
    SCOPED_TRACE(size);
    BusyBoxes cluster(size);
    cluster.Run(30);
    cluster.calls.clear();
    for (int second = 0; second < 40; ++second) {
      const auto before = cluster.calls;
      cluster.Run(1);
      for (const auto& [id, box] : cluster.boxes) ASSERT_LE(cluster.LagOf(id), lag_max);
      for (const auto& [holder, count] : before) ASSERT_LE(cluster.calls[holder] - count, 25);
    }
    for (const auto& [holder, count] : cluster.calls) EXPECT_LE(count, 40 * 12);
  }
}

TEST(RecordCopies, ControllersHoldersAndBoxesThatGoCopyEverySecond) {
  BusyBoxes cluster(100);
  const std::vector<NodeId> ids = RankForAudit(cluster.members, 8, Records);
  const auto emit = [&](NodeId id, const char* kind) {
    cluster.boxes.at(id).replicator.NoteOwnEvent({.kind = kind});
  };
  cluster.members[ids[3]].meta.Edit().roles.controller = true;
  cluster.members[ids[4]].meta.Edit().roles.worker = false;
  emit(ids[5], "member.shutdown");
  emit(ids[6], "member.leaving");
  emit(ids[7], "member.leaving");
  emit(ids[7], "member.staying");
  std::uint64_t lag_of_staying = 0;
  for (int second = 0; second < 30; ++second) {
    cluster.Run(1);
    for (std::size_t i = 0; i < 7; ++i) ASSERT_EQ(cluster.LagOf(ids[i]), 1U) << i;
    lag_of_staying = std::max(lag_of_staying, cluster.LagOf(ids[7]));
  }
  EXPECT_GE(lag_of_staying, 9U);
}

TEST(RecordCopies, OutputAndFailedRequestsAreUrgent) {
  EXPECT_TRUE(IsUrgent({Tier::kOutputRepeated, {}, std::vector<OutputLine>(1)}));
  EXPECT_TRUE(IsUrgent({Tier::kRequests, {}, SecondCounts{{"", {9}}, {"shop/web", {1}}}}));
  EXPECT_FALSE(IsUrgent({Tier::kRequests, {}, SecondCounts{{"", {9}}}}));
  EXPECT_FALSE(IsUrgent({Tier::kRoutine, {}, OrderedEvent{}}));
}

TEST(RecordCopies, ALargeTransferAndItsRetriesDoNotWaitForTheNextRound) {
  BusyBoxes cluster(100);
  cluster.Run(1);
  const NodeId id = cluster.LastInRank();
  BusyBoxes::Box& box = cluster.boxes.at(id);
  box.segment.size = 3 << 20;
  BusyBoxes::Write(box);
  for (const AuditCopier::Send& send : box.replicator.StartCopies(cluster.now, cluster.members))
    EXPECT_TRUE(box.replicator.Answered(cluster.now, cluster.members, send.number, std::nullopt).empty());
  cluster.now += 2s;
  ASSERT_FALSE(box.replicator.TakeRoundDue(cluster.now, cluster.members));
  auto sends = box.replicator.Retry(cluster.now, cluster.members);
  while (!sends.empty()) {
    box.replicator.OfferAll({box.segment});  // The members keep changing.
    sends = cluster.Answer(box, sends);
  }
  EXPECT_EQ(cluster.LagOf(id), 0U);

  const NodeId holder = RankForAudit(cluster.members, 1, Records).front();
  cluster.members[holder].state = MemberState::kUnreachable;
  EXPECT_TRUE(box.replicator.Retry(cluster.now, cluster.members).empty())
      << "a new holder waits for the round";
}

TEST(RecordCopies, AfterAListingAHolderGetsWhatItHasLost) {
  BusyBoxes cluster(3);
  cluster.Run(5);
  auto& [id, box] = *cluster.boxes.begin();
  box.copied.clear();
  --box.segment.size;  // It has no news.
  box.replicator.OfferAll({box.segment});
  auto sends = box.replicator.StartCopies(cluster.now, cluster.members);
  while (!sends.empty()) sends = cluster.Answer(box, sends);
  EXPECT_EQ(cluster.LagOf(id), 0U);
}

}  // namespace
}  // namespace hs::record

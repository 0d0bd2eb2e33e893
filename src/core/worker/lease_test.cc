#include "core/worker/lease.h"

#include <gtest/gtest.h>

#include "core/intent/affinity_groups.h"

namespace hs {
namespace {

constexpr Time kLeaseStart = Time{} + 1000s;
constexpr SteadyView::Presence kGreater{3, 5};
constexpr SteadyView::Presence kLesser{2, 5};

NodeId LeaseNodeId(std::uint8_t n) {
  NodeId id;
  id.bytes[0] = n;
  return id;
}

TEST(VolumeLease, MovesOnWhileTheGreaterPartAnswers) {
  VolumeLease lease;
  lease.Until(kLeaseStart, kGreater);
  lease.Answered(kLeaseStart);
  EXPECT_EQ(lease.Until(kLeaseStart, kGreater), Time{}) << "the documents were not compared yet";
  lease.Agreed();
  EXPECT_EQ(lease.Until(kLeaseStart, kGreater), kLeaseStart + kLeaseTime);
  lease.Answered(kLeaseStart + 5s);
  EXPECT_EQ(lease.Until(kLeaseStart + 6s, kLesser), kLeaseStart + kLeaseTime)
      << "the lesser part does not count";
  EXPECT_EQ(lease.Until(kLeaseStart + 6s, kGreater), kLeaseStart + 5s + kLeaseTime);
}

TEST(VolumeLease, OnceItHasEndedOthersMustBeHeardFirst) {
  VolumeLease lease;
  lease.Until(kLeaseStart, kGreater);
  lease.Answered(kLeaseStart);
  lease.Agreed();
  Time now = kLeaseStart;
  for (; now < kLeaseStart + 2 * kLeaseTime; now += 1s) lease.Until(now, kGreater);
  lease.Answered(now);
  EXPECT_EQ(lease.Until(now, kGreater), kLeaseStart + kLeaseTime);
  lease.Agreed();
  EXPECT_GT(lease.Until(now, kGreater), now);
  now += 10min;  // the box slept
  lease.Answered(now);
  EXPECT_EQ(lease.Until(now, kGreater), Time{}) << "what was said before holds, and is long past";
  EXPECT_FALSE(lease.agrees());
}

TEST(VolumeLease, AClusterOfOneAsksNobody) {
  VolumeLease lease;
  EXPECT_GT(lease.Until(kLeaseStart, {1, 1}), kLeaseStart);
  EXPECT_TRUE(lease.agrees());
}

TEST(VolumeLease, AServiceStartsWhereItsVolumeIs) {
  ServiceSpec spec{.name = "db"};
  spec.mounts = {{.source = "data", .target = "/data"}};
  Documents documents;
  const auto put = [&](VolumeDoc volume) {
    const std::string key = VolumeKey(volume.name);
    documents[key] = {.key = key, .body = volume};
  };
  const auto why = [&](bool agrees) { return WhyNotStart(documents, LeaseNodeId(1), spec, agrees); };
  EXPECT_EQ(why(false), "") << "its first start";
  put({"data", LeaseNodeId(1)});
  EXPECT_EQ(why(false), "") << "without copies it comes back nowhere else";
  put({BackupNoteOf("data"), LeaseNodeId(1), "backups/data/1.dump"});
  EXPECT_NE(why(false), "") << "another box may have it by now";
  EXPECT_EQ(why(true), "");
  put({"data", LeaseNodeId(2), "backups/data/1.dump"});
  EXPECT_NE(why(true), "") << "another box has it";
  put({"data", LeaseNodeId(1), "backups/data/1.dump", 1, VolumeState::kComing});
  EXPECT_NE(why(true), "") << "the copy is not here yet";
  put({.name = "data", .box = LeaseNodeId(1), .state = VolumeState::kComing});
  EXPECT_TRUE(why(true).starts_with("the newest backup of its volume data has not been found yet"));
  put({.name = "data", .box = LeaseNodeId(1), .state = VolumeState::kComing, .before = LeaseNodeId(1)});
  EXPECT_TRUE(why(true).starts_with("the folder of its volume data is gone"));
  put({"data", LeaseNodeId(1), "backups/data/1.dump", 1, VolumeState::kComing});
  EXPECT_NE(WhyNotReady(documents, LeaseNodeId(1), spec), "") << "it outlives a load that has failed";
  put({"data", LeaseNodeId(1), "backups/data/1.dump", 1});
  EXPECT_EQ(WhyNotReady(documents, LeaseNodeId(1), spec), "");
  put({"data", LeaseNodeId(1), "backups/data/1.dump", 1, VolumeState::kReading});
  EXPECT_EQ(why(true), "") << "it reads the copy in itself";
  EXPECT_TRUE(
      WhyNotReady(documents, LeaseNodeId(1), spec).contains("waits until the service that backs it up runs"));
  spec.copies = {{.volume = "data"}};
  EXPECT_TRUE(WhyNotReady(documents, LeaseNodeId(1), spec).starts_with(kReadsCopy));
}

}  // namespace
}  // namespace hs

#include "core/worker/lease.h"

#include <gtest/gtest.h>

#include "core/intent/affinity_groups.h"

namespace hs {
namespace {

constexpr Time kStart = Time{} + 1000s;
constexpr SteadyView::Presence kGreater{3, 5};
constexpr SteadyView::Presence kLesser{2, 5};

NodeId Id(std::uint8_t n) {
  NodeId id;
  id.bytes[0] = n;
  return id;
}

TEST(VolumeLease, MovesOnWhileTheGreaterPartAnswers) {
  VolumeLease lease;
  lease.Until(kStart, kGreater);
  lease.Answered(kStart);
  EXPECT_EQ(lease.Until(kStart, kGreater), Time{}) << "the documents were not compared yet";
  lease.Agreed();
  EXPECT_EQ(lease.Until(kStart, kGreater), kStart + kLeaseTime);
  lease.Answered(kStart + 5s);
  EXPECT_EQ(lease.Until(kStart + 6s, kLesser), kStart + kLeaseTime) << "the lesser part does not count";
  EXPECT_EQ(lease.Until(kStart + 6s, kGreater), kStart + 5s + kLeaseTime);
}

TEST(VolumeLease, OnceItHasEndedOthersMustBeHeardFirst) {
  VolumeLease lease;
  lease.Until(kStart, kGreater);
  lease.Answered(kStart);
  lease.Agreed();
  Time now = kStart;
  for (; now < kStart + 2 * kLeaseTime; now += 1s) lease.Until(now, kGreater);
  lease.Answered(now);
  EXPECT_EQ(lease.Until(now, kGreater), kStart + kLeaseTime);
  lease.Agreed();
  EXPECT_GT(lease.Until(now, kGreater), now);
  now += 10min;  // the box slept
  lease.Answered(now);
  EXPECT_EQ(lease.Until(now, kGreater), Time{}) << "what was said before holds, and is long past";
  EXPECT_FALSE(lease.agrees());
}

TEST(VolumeLease, AClusterOfOneAsksNobody) {
  VolumeLease lease;
  EXPECT_GT(lease.Until(kStart, {1, 1}), kStart);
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
  const auto why = [&](bool agrees) { return WhyNotStart(documents, Id(1), spec, agrees); };
  EXPECT_EQ(why(false), "") << "its first start";
  put({"data", Id(1)});
  EXPECT_EQ(why(false), "") << "without copies it comes back nowhere else";
  put({BackupNoteOf("data"), Id(1), "backups/data/1.dump"});
  EXPECT_NE(why(false), "") << "another box may have it by now";
  EXPECT_EQ(why(true), "");
  put({"data", Id(2), "backups/data/1.dump"});
  EXPECT_NE(why(true), "") << "another box has it";
  put({"data", Id(1), "backups/data/1.dump", 1, VolumeState::kComing});
  EXPECT_NE(why(true), "") << "the copy is not here yet";
  put({.name = "data", .box = Id(1), .state = VolumeState::kComing});
  EXPECT_TRUE(why(true).starts_with("the newest copy of its volume data is looked for"));
  put({.name = "data", .box = Id(1), .state = VolumeState::kComing, .before = Id(1)});
  EXPECT_TRUE(why(true).starts_with("the folder of its volume data is gone"));
  put({"data", Id(1), "backups/data/1.dump", 1, VolumeState::kComing});
  EXPECT_EQ(WhyNotReady(documents, Id(1), spec), "");
  put({"data", Id(1), "backups/data/1.dump", 1, VolumeState::kReading});
  EXPECT_EQ(why(true), "") << "it reads the copy in itself";
  EXPECT_TRUE(WhyNotReady(documents, Id(1), spec).starts_with(kReadsCopy));
}

}  // namespace
}  // namespace hs

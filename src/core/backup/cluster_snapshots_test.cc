#include "core/backup/cluster_snapshots.h"

#include <gtest/gtest.h>

#include "base/text.h"

namespace hs::cluster_snapshots_test {
namespace {

std::string Candidates(const std::vector<ClusterSnapshot>& stored) {
  std::vector<ResticSnapshot> listed{{"volume", "host", {"volume=data", "cluster=aa", "saved=99"}}};
  for (const ClusterSnapshot& each : stored)
    listed.push_back({each.id, "host", SplitList(TagsOfClusterSnapshot(each), ',')});
  std::string ids;
  for (const ClusterSnapshot& each : RecoveryCandidates(ClusterSnapshotsAmong(listed))) ids += each.id + " ";
  return ids;
}

TEST(ClusterSnapshots, TheNewestClusterOfAChainIsRecovered) {
  EXPECT_EQ(Candidates({}), "");
  EXPECT_EQ(Candidates({{"a2", "aa", 20}, {"a1", "aa", 10}}), "a2 ");
  EXPECT_EQ(Candidates({{"a1", "aa", 10}, {"b1", "bb", 30, "aa", 25}, {"c1", "cc", 50, "bb", 45}}), "c1 ");
}

TEST(ClusterSnapshots, APersonChoosesAmongClustersThatMayAllBeInUse) {
  EXPECT_EQ(Candidates({{"a1", "aa", 10}, {"b1", "bb", 30}}), "a1 b1 ") << "they are unrelated";
  EXPECT_EQ(Candidates({{"a1", "aa", 40}, {"b1", "bb", 50, "aa", 25}}), "a1 b1 ") << "the first was not lost";
  EXPECT_EQ(Candidates({{"a1", "aa", 10}, {"b1", "bb", 30, "aa", 25}, {"c1", "cc", 50, "aa", 45}}), "b1 c1 ");
}

}  // namespace
}  // namespace hs::cluster_snapshots_test

// Volumes that come back from copies, in the simulated world: whatever is cut, killed or paused, one box at a time writes
// the volume, and no service starts without what was in it.
#include <gtest/gtest.h>

#include <map>

#include "base/prng.h"
#include "core/backup/backup_request.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "sim/volumes/volume_hosts.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

constexpr const char* kVolume = "shop_data";
constexpr const char* kInitFolder = "shop.init";
constexpr Duration kCopyEvery = 5s;

// The boxes with their real backup code, and the checker.
class Harbour {
 public:
  explicit Harbour(World& world) : world_(world), checker_(world), hosts_(world, checker_, Prng(1), counts_) {
    checker_.Allow(kVolume);
  }

  void RunFor(Duration span) { world_.RunFor(span); }
  std::vector<std::string> violations() const {
    std::vector<std::string> all = checker_.violations();
    if (checker_.overlaps() > 0) all.emplace_back("a box that had restarted wrote beside another one");
    return all;
  }
  HostIndex Writer() const {
    for (HostIndex i = 0; i < world_.size(); ++i) {
      for (const auto& [id, process] : world_.host(i).processes) {
        if (process.spec.name == "db" && process.Answers(world_.now())) return i;
      }
    }
    return world_.size();
  }
  std::uint64_t returns() { return counts_["restores"]; }
  VolumeHosts& hosts() { return hosts_; }
  // The backup that the cluster counts, as this box knows it.
  std::string Counted(HostIndex host) const {
    const VolumeDoc* note = FindVolume(world_.host(host).disk.documents, BackupNoteOf(kVolume));
    return note == nullptr ? "" : note->copy;
  }
  void AskForBackup(HostIndex host) {
    const VolumeDoc request{.name = BackupRequestOf(kVolume),
                            .box = FindVolume(world_.host(host).disk.documents, kVolume)->box,
                            .copied_ms = world_.TrueWall()};
    world_.Write(host, {{VolumeKey(request.name), request}}, [](Result<Stamp>) {});
  }
  BackupRequest Request(HostIndex host) const {
    const Node& node = *world_.host(host).node;
    return BackupRequestIn(node.FindDocument(VolumeKey(BackupRequestOf(kVolume))),
                           node.FindDocument(VolumeKey(BackupAnswerOf(kVolume))), world_.TrueWall());
  }

 private:
  World& world_;
  std::map<std::string, std::uint64_t> counts_;
  VolumeChecker checker_;
  VolumeHosts hosts_;
};

ServiceSpec Database(bool pauses) {
  ServiceSpec db{.name = "db", .command = {"db"}, .replicas = 1};
  db.mounts = {{.source = kVolume, .target = "/data"}};
  db.copies = {{.volume = kVolume, .every = kCopyEvery, .after = 5s}};
  if (pauses) db.singleton = Singleton::kPause;
  return db;
}

void Begin(World& world, Harbour& harbour, bool pauses, Duration every = kCopyEvery, bool folder = false) {
  ServiceSpec db = Database(pauses);
  db.copies.front().every = every;
  Digest seed;
  seed.bytes.fill(7);
  if (folder) db.mounts.push_back({.source = kInitFolder, .content = seed, .target = "/init"});
  for (HostIndex i = 0; i < world.size(); ++i) {
    if (folder) world.host(i).disk.bundles.insert(seed);
    world.StartAgent(i);
    world.RunFor(20ms);
  }
  world.Write(0, {{StackKey("shop", 1), StackSpec{"shop", {db}}}}, [](Result<Stamp>) {});
  harbour.RunFor(20s);
  ASSERT_LT(harbour.Writer(), world.size());
}

TEST(VolumeReturns, FromABoxThatIsProvenDeadAndStaysWhenItIsBack) {
  World world({.seed = 3, .hosts = 4});
  Harbour harbour(world);
  Begin(world, harbour, false);
  const HostIndex before = harbour.Writer();
  world.KillBox(before);
  harbour.RunFor(30s);
  const HostIndex after = harbour.Writer();
  ASSERT_LT(after, world.size()) << "it is back elsewhere";
  EXPECT_NE(after, before);
  world.StartAgent(before);
  harbour.RunFor(30s);
  EXPECT_EQ(harbour.Writer(), after);
  EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
}

TEST(VolumeReturns, NotFromABoxThatReboots) {
  World world({.seed = 3, .hosts = 4});
  Harbour harbour(world);
  Begin(world, harbour, false);
  const HostIndex before = harbour.Writer();
  world.Feed(before, LeaveRequested{.returns = true});
  harbour.RunFor(120s);
  EXPECT_EQ(harbour.Writer(), world.size());
  world.StartAgent(before);
  harbour.RunFor(10s);
  EXPECT_EQ(harbour.Writer(), before);
  EXPECT_EQ(harbour.returns(), 0U);
  EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
}

TEST(VolumeReturns, SilenceAloneIsNoProof) {
  World world({.seed = 4, .hosts = 4});
  Harbour harbour(world);
  Begin(world, harbour, false);
  const HostIndex before = harbour.Writer();
  world.PowerOff(before);
  harbour.RunFor(180s);
  EXPECT_EQ(harbour.Writer(), world.size());
  const HostIndex other = before == 0 ? 1 : 0;
  const auto& shortages = world.host(other).node->Steady().shortages;
  ASSERT_EQ(shortages.size(), 1u);
  EXPECT_NE(shortages[0].reason.find("homeostat nodes rm"), std::string::npos) << shortages[0].reason;
  // A person knows more.
  world.Write(other, {{NodeKey(world.host(before).disk.node), std::monostate{}}}, [](Result<Stamp>) {});
  harbour.RunFor(30s);
  EXPECT_LT(harbour.Writer(), world.size());
  EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
}

TEST(VolumeReturns, FromABoxThatWasCutOffAndHasLetGo) {
  World world({.seed = 5, .hosts = 5});
  Harbour harbour(world);
  Begin(world, harbour, true);
  const HostIndex before = harbour.Writer();
  std::vector<std::pair<HostIndex, HostIndex>> cuts;
  for (HostIndex i = 0; i < world.size(); ++i) {
    if (i == before) continue;
    cuts.emplace_back(i, before);
    cuts.emplace_back(before, i);
  }
  world.CutWires(cuts);
  harbour.RunFor(80s);
  const HostIndex after = harbour.Writer();
  EXPECT_LT(after, world.size());
  EXPECT_NE(after, before);
  world.MendWires(cuts);
  harbour.RunFor(30s);
  EXPECT_EQ(harbour.Writer(), after);
  EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
}

TEST(VolumeReturns, WithAFolderOnlyWhileThatIsUnchanged) {
  World world({.seed = 3, .hosts = 5});
  Harbour harbour(world);
  Begin(world, harbour, false, kCopyEvery, true);
  world.KillBox(harbour.Writer());
  harbour.RunFor(30s);
  const HostIndex second = harbour.Writer();
  ASSERT_LT(second, world.size()) << "it is back elsewhere";
  harbour.hosts().ChangeFolder(second, kInitFolder);
  harbour.RunFor(2s);
  world.KillBox(second);
  harbour.RunFor(60s);
  EXPECT_EQ(harbour.Writer(), world.size());
  world.StartAgent(second);
  harbour.RunFor(20s);
  EXPECT_EQ(harbour.Writer(), second);
  EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
}

TEST(VolumeBackups, RequestsAreAnsweredAndRemovedBackupsDoNotCount) {
  World world({.seed = 3, .hosts = 4});
  Harbour harbour(world);
  Begin(world, harbour, false, 24h);
  const HostIndex other = harbour.Writer() == 0 ? 1 : 0;
  const std::string first = harbour.Counted(other);
  harbour.AskForBackup(other);
  harbour.AskForBackup(harbour.Writer());
  harbour.RunFor(8s);
  ASSERT_EQ(harbour.Request(other).state, RequestState::kDone);
  EXPECT_EQ(harbour.Counted(other), harbour.Request(other).text);
  EXPECT_GT(harbour.Counted(other), first);
  BackupStores& stores = harbour.hosts().stores();
  while (stores.Names(kVolume).size() > 1) stores.RemoveNewest(kVolume);
  harbour.RunFor(12s);
  EXPECT_EQ(harbour.Counted(other), first) << "the older one counts";
  stores.RemoveNewest(kVolume);
  harbour.RunFor(18s);
  EXPECT_EQ(stores.Names(kVolume), std::set{harbour.Counted(other)}) << "a new one is made";
  EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
}

TEST(VolumeBackups, OneThatIsRemovedWhileItsBoxIsAwayMovesNoVolume) {
  World world({.seed = 4, .hosts = 4});
  Harbour harbour(world);
  Begin(world, harbour, false, 24h);
  const HostIndex before = harbour.Writer();
  const HostIndex other = before == 0 ? 1 : 0;
  const NodeId box = world.host(before).disk.node;
  world.PowerOff(before);
  harbour.AskForBackup(other);
  harbour.hosts().stores().RemoveNewest(kVolume);
  harbour.RunFor(70s);
  EXPECT_EQ(harbour.Counted(other), "");
  EXPECT_EQ(harbour.Request(other).state, RequestState::kVoid);
  world.Write(other, {{NodeKey(box), std::monostate{}}}, [](Result<Stamp>) {});
  harbour.RunFor(30s);
  EXPECT_EQ(FindVolume(world.host(other).disk.documents, kVolume)->box, box);
}

// Cuts, deaths, pauses and returns, in any order.
void Disturb(World& world, Prng& prng) {
  const auto victim = static_cast<HostIndex>(prng.Below(world.size()));
  switch (prng.Below(7)) {
    case 0:
      return world.PowerOff(victim);
    case 1:
      return world.KillBox(victim);
    case 2:
      return world.KillAgent(victim);
    case 3:
      return world.PauseAgent(victim);
    case 4: {
      std::vector<std::pair<HostIndex, HostIndex>> cuts;
      std::vector<bool> side;
      for (HostIndex i = 0; i < world.size(); ++i) side.push_back(prng.Chance(0.4));
      const bool one_way = prng.Chance(0.3);
      for (HostIndex a = 0; a < world.size(); ++a) {
        for (HostIndex b = 0; b < world.size(); ++b) {
          if (side[a] && !side[b]) cuts.emplace_back(a, b);
          if (!side[a] && side[b] && !one_way) cuts.emplace_back(a, b);
        }
      }
      return world.CutWires(cuts);
    }
    case 5:
      return world.MendWires();
    default:
      world.ResumeAgent(victim);
      world.PowerOn(victim);
      world.StartAgent(victim);
  }
}

class VolumeFaults : public ::testing::TestWithParam<std::uint64_t> {};

TEST_P(VolumeFaults, NeverTwoWritersNeverAnEmptyStart) {
  std::uint64_t returns = 0;
  for (std::uint64_t seed = GetParam() * 10; seed < GetParam() * 10 + 10; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    World world({.seed = seed, .hosts = 3 + prng.Below(4)});
    Harbour harbour(world);
    Begin(world, harbour, prng.Chance(0.7), kCopyEvery, seed % 2 == 0);
    if (HasFatalFailure()) return;
    if (seed % 4 == 0) {
      harbour.hosts().ChangeFolder(harbour.Writer(), kInitFolder);
      harbour.RunFor(2s);
    }
    for (int i = 0; i < 25; ++i) {
      Disturb(world, prng);
      if (i % 5 == 0 && world.host(0).Thinking()) harbour.AskForBackup(0);
      if (i % 5 == 1 && harbour.hosts().stores().Names(kVolume).size() > 2)
        harbour.hosts().stores().RemoveNewest(kVolume);
      harbour.RunFor(prng.Between(1s, 40s));
    }
    world.HealEverything();
    for (int i = 0; i < 100 && harbour.Writer() == world.size(); ++i) harbour.RunFor(3s);
    EXPECT_LT(harbour.Writer(), world.size()) << "it runs again when all is well";
    EXPECT_EQ(harbour.violations(), std::vector<std::string>{});
    returns += harbour.returns();
  }
  EXPECT_GT(returns, 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, VolumeFaults, ::testing::Range<std::uint64_t>(1, 4));

}  // namespace
}  // namespace hs::sim

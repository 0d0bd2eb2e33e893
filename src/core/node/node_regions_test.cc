// What the nodes of several regions say to each other.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/intent/keys.h"
#include "core/intent/path_notes.h"
#include "core/model/host_paths.h"
#include "core/node/engine_facts.h"
#include "core/node/node_fixture_test.h"

namespace hs {
namespace {

class NodeRegionsTest : public NodeFixture {
 protected:
  void SetUp() override {
    tunables_.region_max = 4;
    tunables_.backoff_first = tunables_.backoff_max = 10ms;
    GrowTo(8);
    Deploy(0, {Service("web", 8)});
    ASSERT_TRUE(RunUntil([&] { return RunningInAll() == 8 && AllSteady(); }, 30s));
    ASSERT_GT(ViewOf(0).regions.size(), 1U);
  }
  bool Leads(int i) { return ViewOf(i).controller == IdOf(i); }

  // The boxes that report a replica of the service, also one that cannot start.
  std::vector<int> BoxesOf(const std::string& service) {
    std::vector<int> boxes;
    for (const auto& [i, box] : boxes_) {
      if (std::ranges::count(node(i).OwnReplicas(), service, &ReplicaStatus::service) > 0) boxes.push_back(i);
    }
    return boxes;
  }
  int BoxInOtherRegionThan(int i) {
    int other = 0;
    while (ViewOf(other).controller == ViewOf(i).controller) ++other;
    return other;
  }

  // When `i` put out its words on its region, each counted once however many heard it.
  std::vector<Time> WordsOf(int i) {
    std::map<RecordVersion, Time> words;
    for (const auto& [at, send] : SaidBy<SendLink>(i)) {
      const auto* push = std::get_if<RecordPush>(&send.message);
      if (push == nullptr) continue;
      for (const Record& record : push->records) {
        if (record.key.kind == RecordKind::kRegionReport && record.key.owner == IdOf(i))
          words.try_emplace(record.version, at);
      }
    }
    std::vector<Time> times;
    for (const auto& [version, at] : words) times.push_back(at);
    return times;
  }
  std::uint32_t HealthyBySummaries(int seen_by) {
    std::uint32_t healthy = 0;
    for (const RegionSeen& region : ViewOf(seen_by).regions) {
      if (region.summary == nullptr) continue;
      for (const ServiceInRegion& service : std::get<RegionReport>(*region.summary).services)
        healthy += service.healthy;
    }
    return healthy;
  }
};

TEST_F(NodeRegionsTest, EveryNodeKnowsTheEngineStatusOfAllBoxes) {
  ServiceSpec fenced = Service("ledger", 1);
  fenced.singleton = Singleton::kFence;
  Deploy(0, {fenced});
  for (const std::uint64_t knows : {7, 9}) {
    const EngineStatus status{.state = EngineState::kIdle, .knows = knows};
    for (const auto& [i, box] : boxes_) Hand(i, EnginesSeen{{status}});
    Run(2s);
    for (const auto& [i, box] : boxes_) {
      for (const EngineFacts& facts : {node(i).FactsOf(Engine::kEtcd), FactsOf(Engine::kEtcd, ViewOf(i))}) {
        EXPECT_FALSE(facts.partial);
        EXPECT_EQ(std::ranges::count(facts.boxes, std::optional(status), &EngineBox::status), 8)
            << "node " << i;
      }
    }
  }
}

TEST_F(NodeRegionsTest, UnderChurnARegionIsSummedUpTwiceASecondAndTheLastWordIsTold) {
  for (auto& [i, box] : boxes_) box.said.clear();
  for (int turn = 0; turn < 100; ++turn) {
    for (auto& [i, box] : boxes_) {
      if (box.running.empty()) continue;
      const ReplicaId id = box.running.begin()->first;
      box.running.erase(id);
      Hand(i, ReplicaExited{id, 1, 0});
    }
    Run(100ms);
  }
  for (const auto& [i, box] : boxes_) {
    if (!Leads(i)) continue;
    EXPECT_GE(WordsOf(i).size(), 10U) << "node " << i;
    EXPECT_LE(WordsOf(i).size(), 22U) << "in ten seconds, node " << i;
  }
  ASSERT_TRUE(RunUntil([&] { return RunningInAll() == 8 && AllSteady(); }, 120s));
  Run(1s);
  for (const auto& [i, box] : boxes_) EXPECT_EQ(HealthyBySummaries(i), 8U) << "node " << i;
}

TEST_F(NodeRegionsTest, ADoorFollowsWhatTheSummaryOfAnotherRegionSaysOfItsBoxes) {
  const auto far = std::ranges::find_if(boxes_, [this](const auto& entry) {
    return ViewOf(entry.first).controller != ViewOf(0).controller && !entry.second.running.empty();
  });
  ASSERT_NE(far, boxes_.end());
  const auto offered = [&] {  // by the door of box 0
    const auto told = SaidBy<ApplyDoor>(0);
    if (told.empty() || told.back().second.table->services.empty()) return false;
    const auto& servers = told.back().second.table->services.front().servers;
    return std::ranges::any_of(servers, [&](const DoorServer& server) {
      return server.name == IdOf(far->first).Hex() && server.state == ServerState::kReady;
    });
  };
  EXPECT_TRUE(offered());
  Write(far->first, DrainKey(IdOf(far->first)), DrainOrder{IdOf(far->first)});
  EXPECT_TRUE(RunUntil([&] { return !offered(); }, 30s));
}

TEST_F(NodeRegionsTest, ServicesFollowTheirVolumeToAnotherRegion) {
  ServiceSpec writer = Service("db", 1), reader = Service("report", 1);
  writer.mounts = {{.source = "data", .target = "/data"}};
  reader.mounts = {{.source = "data", .target = "/data", .read_only = true}};
  Write(0, VolumeKey("data"), VolumeDoc{.name = "data", .box = IdOf(0)});
  Deploy(0, {writer, reader}, 2);
  const auto are_on = [&](int i) {
    return BoxesOf("db") == std::vector{i} && BoxesOf("report") == std::vector{i} && AllSteady();
  };
  ASSERT_TRUE(RunUntil([&] { return are_on(0); }, 30s));
  const int home = BoxInOtherRegionThan(0);
  Write(home, VolumeKey("data"), VolumeDoc{.name = "data", .box = IdOf(home)});
  std::size_t writers_max = 0;
  const auto have_moved = [&] {
    writers_max = std::max(writers_max, BoxesOf("db").size());
    return are_on(home);
  };
  EXPECT_TRUE(RunUntil(have_moved, 30s));
  EXPECT_EQ(writers_max, 1U) << "the old replica stops first";
}

TEST_F(NodeRegionsTest, ARenamedServiceStartsInTheRegionThatHasItsPath) {
  for (const auto& [i, box] : boxes_) Hand(i, BoxSeen{{{kHostPathsLabel, kHostPathsAllowed}}});
  std::uint64_t revision = 1;
  for (const int home : {0, BoxInOtherRegionThan(0)}) {
    const PathRecord record{"former", "/srv/" + std::to_string(home), IdOf(home), true};
    Write(home, PathNote(record).Key(), PathNote(record).Body(record));
    Run(1s);
    for (const char* name : {"a", "b"}) {
      ServiceSpec renamed = Service(name + std::to_string(home), 1);
      renamed.mounts = {{.kind = MountKind::kHostPath, .source = record.path, .target = "/data"}};
      Deploy(0, {renamed}, ++revision);
      EXPECT_TRUE(RunUntil([&] { return BoxesOf(renamed.name) == std::vector{home}; }, 20s)) << renamed.name;
    }
  }
}

TEST_F(NodeRegionsTest, AServiceFollowsANewConstraintToAnotherRegion) {
  std::uint64_t revision = 1;
  for (const UpdateOrder order : {UpdateOrder::kAutomatic, UpdateOrder::kStopFirst}) {
    ServiceSpec api = Service("api" + std::to_string(revision), 1);
    api.update.order = order;
    std::size_t replicas_max = 0;
    for (const int i : {0, BoxInOtherRegionThan(0)}) {
      api.constraints = {{"node.id", IdOf(i).Hex(), true}};
      Deploy(0, {api}, ++revision);
      const auto has_moved = [&] {
        replicas_max = std::max(replicas_max, BoxesOf(api.name).size());
        return BoxesOf(api.name) == std::vector{i} && AllSteady();
      };
      EXPECT_TRUE(RunUntil(has_moved, 30s)) << api.name << " on n" << i;
    }
    EXPECT_EQ(replicas_max, order == UpdateOrder::kStopFirst ? 1U : 2U);
  }
}

}  // namespace
}  // namespace hs

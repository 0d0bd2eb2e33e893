#include "core/node/bus_facts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/intent/desired.h"
#include "core/model/notes.h"

namespace hs {
namespace {

struct BusCluster {
  Documents documents;
  std::vector<ReplicaStatus> replicas;
  std::uint64_t clock = 0;

  void Write(const Writes& writes) {
    for (const auto& [key, body] : writes) {
      Document& document = documents[key];
      document.key = key;
      document.body = body;
      document.stamp.wall_ms = static_cast<decltype(document.stamp.wall_ms)>(++clock);
    }
  }
  SpecHash Deploy(bool bus, bool events) {
    ServiceSpec spec{.name = "web", .command = {"run"}};
    spec.bus = bus;
    spec.bus_events = events;
    Write(DeployWrites(documents, {"shop", {spec}}, 5));
    return DesiredServices(documents).at(0).hash;
  }
  void KeepSecret(std::uint8_t mark) {
    Write({{SecretKey(BusSecretOf("shop")), SecretDoc{BusSecretOf("shop"), "sealed", Digest{{mark}}}}});
  }
  std::vector<BusStack> Stacks() const {
    NodeView view;
    std::vector<Document> list;
    for (const auto& [key, document] : documents) list.push_back(document);
    view.documents = std::move(list);
    view.services = DesiredServices(documents);
    NodeReport report;
    report.replicas = replicas;
    view.reports[NodeId{{1}}] = std::make_shared<const RecordBody>(report);
    return BusStacksOf(view);
  }
  std::vector<BusUser> Users() const {
    const std::vector<BusStack> stacks = Stacks();
    return stacks.empty() ? std::vector<BusUser>{} : stacks.front().users;
  }
};

TEST(BusFacts, AnEarlierVersionKeepsItsRightsOnlyWhileItRuns) {
  BusCluster cluster;
  const SpecHash with_events = cluster.Deploy(true, true), without_events = cluster.Deploy(true, false);
  cluster.Deploy(false, false);
  cluster.replicas = {{.service = "web", .spec = with_events}};
  EXPECT_THAT(cluster.Users(), testing::ElementsAre(BusUser{"web", true}));
  cluster.replicas = {{.service = "web", .spec = without_events}};
  EXPECT_THAT(cluster.Users(), testing::ElementsAre(BusUser{"web", false}));
  cluster.replicas.clear();
  EXPECT_THAT(cluster.Users(), testing::IsEmpty());
}

TEST(BusFacts, ANameThatAnotherStackHadBeforeIsInOneStack) {
  BusCluster cluster;
  cluster.Deploy(true, false);
  cluster.Write(DeployWrites(cluster.documents, {"shop", {{.name = "db", .command = {"run"}}}}, 5));
  ServiceSpec spec{.name = "web", .command = {"first"}};
  spec.bus = true;
  cluster.Write(DeployWrites(cluster.documents, {"blog", {spec}}, 5));
  for (const DesiredService& service : DesiredServices(cluster.documents))
    cluster.replicas.push_back({.service = service.spec.name, .spec = service.hash});
  spec.command = {"second"};
  cluster.Write(DeployWrites(cluster.documents, {"blog", {spec}}, 5));
  EXPECT_THAT(cluster.Stacks(), testing::ElementsAre(testing::Field(&BusStack::name, "blog")));
}

TEST(BusFacts, AnotherSecretIsAnotherVersionAndGoesWithTheStack) {
  BusCluster cluster;
  cluster.KeepSecret(1);
  const SpecHash plain = cluster.Deploy(false, false), first = cluster.Deploy(true, false);
  EXPECT_EQ(cluster.Deploy(true, false), first);
  cluster.KeepSecret(2);
  EXPECT_NE(cluster.Deploy(true, false), first);
  EXPECT_EQ(cluster.Deploy(false, false), plain);
  cluster.Write(RemoveStackWrites(cluster.documents, "shop"));
  EXPECT_EQ(FindSecret(cluster.documents, BusSecretOf("shop")), nullptr);
}

}  // namespace
}  // namespace hs

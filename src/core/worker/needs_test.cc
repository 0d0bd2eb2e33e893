#include "core/worker/needs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "core/network/peers.h"

namespace hs {
namespace {

DesiredService ServiceNamed(const std::string& name, const std::string& image) {
  DesiredService service;
  service.spec.name = name;
  service.spec.container.emplace().image = image;
  service.spec.networks = {{"shop_default", {}, false}};
  service.spec.mounts = {{.kind = MountKind::kVolume, .source = name, .target = "/data"}};
  service.spec.health.kind = HealthKind::kCommand;
  service.stack = "shop";
  service.replicas = 1;
  return service;
}

// db-1, db-2 and db-3 are one cluster, of which `web` uses db-1 after `job` has run.
class NeedsTest : public ::testing::Test {
 protected:
  NeedsTest() {
    for (const char* name : {"db-1", "db-2", "db-3"}) wanted_.push_back(ServiceNamed(name, "mariadb:11"));
    wanted_.push_back(ServiceNamed("job", "shop:7"));
    wanted_.push_back(ServiceNamed("web", "nginx:1"));
    wanted_[3].done = true;
    wanted_[4].spec.depends_on = {{.service = "db-1"}, {.service = "job"}};
    for (const DesiredService& one : wanted_) {
      DoorService service;
      service.name = one.spec.name;
      service.networks = one.spec.networks;
      service.any_port = true;
      if (!one.done) service.servers = {{.name = "box"}};
      table_.services.push_back(service);
    }
    ConnectPeers(wanted_, table_.services);
  }

  // `here`: services that run on this box.
  std::set<std::string> InNeed(const std::vector<std::string>& here) const {
    const Now now{Time{} + 1h, 1'000'000};
    Supervisor supervisor({}, NodeId{{7}}, {}, Prng(1), now);
    SliceReceived order;
    order.slice.node = NodeId{{7}};
    for (const DesiredService& one : wanted_) {
      if (std::ranges::find(here, one.spec.name) == here.end()) continue;
      const ReplicaId id{order.specs.size() + 1};
      order.slice.assignments.push_back({id, one.spec.name, HashOf(one.spec), {}, "test"});
      order.specs[id] = one.spec;
    }
    supervisor.Step(now, order);
    return WhoNeedsOthers(supervisor, wanted_, table_).needed_by;
  }

  std::vector<DesiredService> wanted_;
  DoorTable table_;
};

TEST_F(NeedsTest, AContainerWithoutACheckHasStartedWhenItsPortAccepts) {
  const Supervisor idle({}, NodeId{{7}}, {}, Prng(1), Now{Time{} + 1h, 1'000'000});
  const auto waits = [&] { return WhoNeedsOthers(idle, wanted_, table_).dependencies.at("web").unmet; };
  table_.services[0].servers[0].weight = 0;
  wanted_[0].spec.container->port = 3306;
  EXPECT_FALSE(waits()) << "only service_healthy waits for a check";
  wanted_[0].spec.health.kind = HealthKind::kNone;
  EXPECT_TRUE(waits());
}

TEST_F(NeedsTest, WhoNeedsOneThatIsAway) {
  using Names = std::set<std::string>;
  struct Row {
    const char* why;
    std::function<void(std::vector<DesiredService>&, DoorTable&)> change;
    Names needing;
  };
  const Row rows[] = {
      {"all run; the job has run to its end", [](auto&, auto&) {}, {}},
      {"a member's box is lost",
       [](auto&, auto& table) { table.services[1].servers.clear(); },
       {"db-1", "db-2"}},
      {"a member starts: it gets no requests yet",
       [](auto&, auto& table) { table.services[1].servers[0].weight = 0; },
       {"db-1", "db-2"}},
      {"a member's box is silent",
       [](auto&, auto& table) { table.services[2].servers[0].state = ServerState::kDown; },
       {"db-1", "db-2"}},
      {"what the web server asks is away",
       [](auto&, auto& table) { table.services[0].servers.clear(); },
       {"db-1", "db-2", "web"}},
      {"it is scaled to nothing",
       [](auto& wanted, auto& table) {
         wanted[0].replicas = 0;
         table.services[0].networks = {{"shop_default", {}, false}};
         table.services[0].servers.clear();
       },
       {}},
      {"it has no health check that could fail",
       [](auto& wanted, auto& table) {
         table.services[0].servers.clear();
         wanted[4].spec.health.kind = HealthKind::kNone;
       },
       {"db-1", "db-2"}},
  };
  for (const Row& row : rows) {
    const auto wanted = wanted_;
    const auto table = table_;
    row.change(wanted_, table_);
    EXPECT_EQ(InNeed({"db-1", "db-2", "web"}), row.needing) << row.why;
    wanted_ = wanted;
    table_ = table;
  }
}

}  // namespace
}  // namespace hs

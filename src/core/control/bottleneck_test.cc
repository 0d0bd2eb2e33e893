#include "core/control/bottleneck.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(Bottleneck, IsTheBusyServiceBehindTheCaller) {
  std::vector<DesiredService> services(4);
  services[0].spec.name = "api";
  services[1].spec.name = "cache";
  services[2].spec.name = "db";
  services[3].spec.name = "web";
  services[0].spec.depends_on = {{"db"}};
  const std::vector<CallLoad> calls = {{.from = "web", .to = "api", .open = 2},
                                       {.from = "web", .to = "cache", .open = 9},
                                       {.from = "api", .to = "web", .open = 1}};
  const ServiceLoad busy_db{.service = "db", .cpu = 1.9F, .replicas = 1};
  const struct {
    const char* why;
    std::vector<CallLoad> calls;
    std::vector<ServiceLoad> loads;
    bool has_full_boxes;
    const char *service, *words;
  } cases[] = {
      {"a busy service that it does not call", {}, {busy_db}, false, "", "outside the cluster"},
      {"a call and then depends_on lead to it", calls, {busy_db}, false, "db", "which uses 1.9 CPU cores"},
      {"it fills the box that both share",
       calls,
       {busy_db, {.service = "web", .cpu = 0.3F}},
       true,
       "db",
       "db"},
      {"the caller fills that box", calls, {busy_db, {.service = "web", .cpu = 6}}, true, "web", "for CPU"},
      {"one refuses",
       calls,
       {{.service = "api", .arrivals_s = 50, .refused_s = 30}},
       false,
       "api",
       "refuses"},
      {"the most connections are a guess", calls, {}, false, "cache", "probably"},
  };
  for (const auto& c : cases) {
    const Bottleneck found = FindBottleneck(services[3], {services, c.loads, c.calls, c.has_full_boxes});
    EXPECT_EQ(found.service, c.service) << c.why;
    EXPECT_THAT(found.words, testing::HasSubstr(c.words)) << c.why;
  }
}

TEST(Bottleneck, IdleReplicasOnAFullBoxAreNotShortOfCpu) {
  EXPECT_TRUE(IsShortOfCpu({.cpu = 3.9F, .cores = 4}, 8, 0.4));
  EXPECT_FALSE(IsShortOfCpu({.cpu = 3.9F, .cores = 4}, 8, 0.01));
  EXPECT_FALSE(IsShortOfCpu({.cpu = 3.2F, .cores = 8}, 8, 0.4));
}

TEST(Bottleneck, TheCallersOfAComputingReplicaAreFoundOnAnyPresentBox) {
  std::vector<DesiredService> services(1);
  services[0].spec.name = "web";
  services[0].spec.depends_on = {{"api"}};
  const std::vector<CallLoad> calls = {{.from = "api", .to = "db"},
                                       {.from = "db", .to = "db"},
                                       {.from = "", .to = "db"},
                                       {.from = "blog", .to = "cache"}};
  NodeReport report;
  report.replicas = {{.id = ReplicaId{1}, .service = "db", .state = ReplicaState::kRunning},
                     {.id = ReplicaId{2}, .service = "cache", .state = ReplicaState::kRunning}};
  report.use.replicas = {{.id = ReplicaId{1}, .is_computing = true}, {.id = ReplicaId{2}}};
  const NodeId box{{7}};
  NodeReports reports;
  reports.try_emplace(box, {&report});
  MemberTable members;
  const auto callers = [&] { return CallersOfComputingServices(services, calls, reports, members); };
  EXPECT_THAT(callers(), testing::IsEmpty());
  members[box].id = box;
  EXPECT_THAT(callers(), testing::ElementsAre("api", "web"));
  members[box].state = MemberState::kDead;
  EXPECT_THAT(callers(), testing::IsEmpty());
}

}  // namespace
}  // namespace hs

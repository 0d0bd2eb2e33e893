#include "core/door/door_need.h"

#include <gtest/gtest.h>

#include <functional>

namespace hs {
namespace {

TEST(DoorNeed, HaproxyRunsWhereRequestsAreExpectedOrADeathMustBeProven) {
  struct Row {
    const char* why;
    std::function<void(ServiceSpec&)> change;
    bool with_door;
    bool without_door;
    bool without_door_but_replica;
  };
  const Row rows[] = {
      {"a worker", [](ServiceSpec&) {}, false, false, false},
      {"a route", [](ServiceSpec& spec) { spec.http.emplace(); }, true, false, true},
      {"a published port", [](ServiceSpec& spec) { spec.ports.emplace_back(); }, true, false, true},
      {"a check", [](ServiceSpec& spec) { spec.health.kind = HealthKind::kTcp; }, true, false, true},
      {"a container", [](ServiceSpec& spec) { spec.container.emplace(); }, true, false, true},
      {"a volume", [](ServiceSpec& spec) { spec.mounts.emplace_back(); }, true, true, true},
      {"a singleton", [](ServiceSpec& spec) { spec.singleton = Singleton::kPause; }, true, true, true},
  };
  for (const Row& row : rows) {
    std::vector<DesiredService> services(2);
    DoorTable table;
    for (DesiredService& service : services) {
      service.spec.name = table.services.empty() ? "a" : "b";
      service.spec.health.kind = HealthKind::kNone;
      table.services.emplace_back().name = service.spec.name;
    }
    row.change(services[1].spec);
    table.services[0].local.emplace_back();
    EXPECT_EQ(NeedsHaproxy(services, table, true), row.with_door) << row.why;
    EXPECT_EQ(NeedsHaproxy(services, table, false), row.without_door) << row.why;
    table.services[1].local.emplace_back();
    EXPECT_EQ(NeedsHaproxy(services, table, false), row.without_door_but_replica) << row.why;
  }
}

}  // namespace
}  // namespace hs

#include "core/worker/orders.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

NodeId BoxNo(std::uint8_t n) {
  NodeId id;
  id.bytes[0] = n;
  return id;
}

std::shared_ptr<const RecordBody> SliceFor(std::uint8_t node, PlanStamp stamp, std::uint64_t allotted = 0) {
  PlanSlice slice;
  slice.node = BoxNo(node);
  slice.stamp = stamp;
  slice.assignments.push_back({.replica = ReplicaId{7}, .service = "web", .spec = SpecHash{5}});
  if (allotted > 0) slice.allotments.push_back({"service.web", allotted});
  return std::make_shared<const RecordBody>(std::move(slice));
}

TEST(Orders, FollowOneReignInOrder) {
  const std::map<SpecHash, ServiceSpec> specs{{SpecHash{5}, {.name = "web"}}};
  Orders orders(BoxNo(1));
  EXPECT_FALSE(orders.Take(nullptr, 3, specs, true));
  EXPECT_FALSE(orders.Take(SliceFor(2, {3, BoxNo(9), 1}), 3, specs, false)) << "it is for another box";
  EXPECT_FALSE(orders.Take(SliceFor(1, {2, BoxNo(9), 1}), 3, specs, false)) << "the reign is over";
  const auto second = SliceFor(1, {3, BoxNo(9), 2});
  const auto taken = orders.Take(second, 3, specs, false);
  ASSERT_TRUE(taken);
  EXPECT_EQ(taken->order.specs.at(ReplicaId{7}).name, "web");
  EXPECT_FALSE(orders.Take(SliceFor(1, {3, BoxNo(9), 1}), 3, specs, false)) << "it is older";
  EXPECT_FALSE(orders.Take(second, 3, specs, false)) << "it is known";
  EXPECT_TRUE(orders.Take(second, 3, specs, true)) << "what it refers to has come";
}

TEST(Orders, TakeNoMoreOfAMaximumFromANewController) {
  Orders orders(BoxNo(1));
  orders.Take(SliceFor(1, {3, BoxNo(9), 1}, 4), 3, {}, false);
  EXPECT_TRUE(orders.allotments().empty()) << "a newcomer holds nothing";
  orders.Take(SliceFor(1, {3, BoxNo(9), 2}, 4), 3, {}, false);
  EXPECT_EQ(orders.allotments(), (std::vector<Allotment>{{"service.web", 4}})) << "the same one may raise it";
  orders.Take(SliceFor(1, {4, BoxNo(8), 1}, 6), 4, {}, false);
  EXPECT_EQ(orders.allotments(), (std::vector<Allotment>{{"service.web", 4}})) << "another one may not";
}

TEST(Orders, NameTheSurvivorsOfOthersOnly) {
  PlanSlice slice;
  slice.assignments.push_back({.replica = ReplicaId{1}, .stop_survivor = ReplicaId{2}});
  slice.assignments.push_back({.replica = ReplicaId{3}, .stop_survivor = ReplicaId{3}});
  slice.assignments.push_back({.replica = ReplicaId{4}});
  const RecordBody body = slice;
  EXPECT_EQ(SurvivorsNamed({&body, nullptr}), std::set<ReplicaId>{ReplicaId{2}});
}

}  // namespace
}  // namespace hs

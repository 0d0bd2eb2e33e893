#include "core/network/call_paths.h"

#include <gtest/gtest.h>

#include <functional>
#include <tuple>

#include "core/network/absent_boxes.h"

namespace hs {
namespace {

// The caller `app` runs on this box, and `db` on another.
class CallPaths : public testing::Test {
 protected:
  using Ended = CallEndTracker::Ended;
  static constexpr std::uint32_t kApp = 0x0a501001, kDb = 0x0a501002;

  static NodeId Box(std::uint8_t number) {
    NodeId id;
    id.bytes[0] = number;
    return id;
  }
  CallPaths() {
    facts_.has_calls = [](std::uint32_t) { return true; };
    table_.services.resize(1);
    db().name = "db";
    db().any_port = true;
    db().servers = {{.name = Box(2).Hex(), .tls = true}};
    db().replicas = {{Box(2), {kDb}}};
  }
  DoorService& db() { return table_.services[0]; }
  ProxyReason Path(std::uint32_t caller = kApp) {
    return ChooseCallPath(FindCallTarget(db(), map_), caller, map_, confirmed_);
  }
  Ended After(Duration pause) { return tracker_.Update(now_ += pause, facts_); }

  DoorTable table_;
  AddressMap map_{.self = Box(1), .here = {kApp}, .far = {{kDb, {Box(2), "db"}}}};
  ConfirmedCallers confirmed_{{Box(2), {kApp}}};
  CallEndTracker tracker_;
  CallEndTracker::Facts facts_{table_, map_, {{kApp, ReplicaId{1}}}};
  Time now_{};
};

TEST_F(CallPaths, TheProxyCarriesWhatNeedsAChoiceOrIsNotProven) {
  using enum ProxyReason;
  const auto add = [&](AddressUse use) { db().replicas.push_back({Box(3), {kDb + 1, use}}); };
  const auto add_lost = [&](ServerState state) {
    db().servers.insert(db().servers.begin(), {.name = Box(3).Hex(), .tls = true});
    db().servers[0].state = state;
    db().replicas.insert(db().replicas.begin(), {Box(3), {kDb + 1}, false});
  };
  const std::vector<std::tuple<const char*, std::function<void()>, ProxyReason>> rows = {
      {"one replica", [] {}, kNone},
      {"its predecessor's box is lost", [&] { add_lost(ServerState::kDown); }, kNone},
      {"calls still wait for that box", [&] { add_lost(ServerState::kDrain); }, kNotOneReplica},
      {"its predecessor has stopped", [&] { add(AddressUse::kRests); }, kNone},
      {"a new version starts", [&] { add(AddressUse::kStarts); }, kNotOneReplica},
      {"two replicas on one box", [&] { db().servers[0].weight = 2; }, kNotOneReplica},
      {"a second box", [&] { db().servers.emplace_back(); }, kNotOneReplica},
      {"it drains", [&] { db().servers[0].state = ServerState::kDrain; }, kNotOneReplica},
      {"it is unhealthy", [&] { db().replicas[0].address.use = AddressUse::kAils; }, kNotOneReplica},
      {"its box is unreachable", [&] { db().replicas[0].reachable = false; }, kNotOneReplica},
      {"a plain process", [&] { db().any_port = false; }, kNoOwnAddress},
      {"another box owns its address", [&] { map_.far[kDb].box = Box(3); }, kNoOwnAddress},
      {"a route", [&] { db().http.emplace(); }, kHasRoute},
      {"it can sleep", [&] { db().may_sleep = true; }, kMaySleep},
      {"inner ports", [&] { db().inner_ports.emplace_back(); }, kInnerPorts},
      {"no UDP, or an older release", [&] { confirmed_.clear(); }, kUnconfirmed},
      {"its box does not know the caller", [&] { confirmed_[Box(2)] = {kApp + 9}; }, kUnconfirmed},
      {"the caller has lost its address", [&] { map_.here.clear(); }, kUnconfirmed}};
  const auto original = std::tuple(table_, map_, confirmed_);
  for (const auto& [why, change, expected] : rows) {
    std::tie(table_, map_, confirmed_) = original;
    change();
    EXPECT_EQ(Path(), expected) << why;
  }
}

TEST_F(CallPaths, AReplicaOnThisBoxNeedsNoConfirmation) {
  db().replicas[0].node = Box(1);
  map_.here.insert(kDb);
  confirmed_.clear();
  EXPECT_EQ(Path(), ProxyReason::kNone);
  EXPECT_EQ(Path(kDb), ProxyReason::kCallsItself);
}

TEST_F(CallPaths, ConnectionsEndOnceWhenAnAddressGetsAnotherOwner) {
  tracker_.Inherit(kDb, {Box(3), "db"});
  EXPECT_EQ(After(0s), (Ended{{kDb}, {kDb}})) << "it moved while no agent ran";
  facts_.local[kApp] = ReplicaId{2};
  EXPECT_EQ(After(0s), (Ended{{kApp}, {kApp}}));
  EXPECT_EQ(After(1h), Ended{});
  facts_.local.clear();
  EXPECT_EQ(After(0s), (Ended{{kApp}, {kApp}}));
}

TEST_F(CallPaths, AnUnreachableBoxLosesItsClientsBeforeItsOwnCalls) {
  (void)After(0s);
  db().servers[0].state = ServerState::kDown;
  EXPECT_EQ(After(0s), (Ended{{}, {kDb}}));
  EXPECT_TRUE(tracker_.IsAlive(kDb));
  facts_.lost = {Box(2)};
  EXPECT_EQ(After(0s), (Ended{{kDb}, {kDb}}));
  EXPECT_FALSE(tracker_.IsAlive(kDb));
}

TEST_F(CallPaths, BoxesAreAwaitedIfHalfOfThemGoAtOnce) {
  MemberTable members;
  std::set<NodeId> absent;
  const auto awaited = [&](std::uint8_t box, MemberState state) {
    members[Box(box)].state = state;
    return (absent = FindAbsentBoxes(now_, members, absent)).size();
  };
  EXPECT_EQ(awaited(1, MemberState::kAlive) + awaited(3, MemberState::kAlive), 0U);
  EXPECT_EQ(awaited(2, MemberState::kUnreachable), 0U);
  EXPECT_EQ(awaited(3, MemberState::kSuspect), 1U);
  EXPECT_EQ(awaited(3, MemberState::kAlive), 1U);
  now_ += kCallsOutlastBox;
  EXPECT_EQ(awaited(3, MemberState::kSuspect), 0U);
}

TEST_F(CallPaths, OnlyTheCallsOfAnOnlyReplicaWaitForItsBox) {
  std::vector<DesiredService> services;
  std::set<NodeId> absent;
  const std::vector<std::tuple<const char*, std::function<void()>, ServerState>> rows = {
      {"a cache", [] {}, ServerState::kDrain},
      {"its box has been away for long", [&] { absent.clear(); }, ServerState::kDown},
      {"another replica is as good", [&] { services[0].replicas = 2; }, ServerState::kDown},
      {"a web app", [&] { services[0].spec.http.emplace(); }, ServerState::kDown},
      {"its volume has moved", [&] { services[0].spec.mounts.emplace_back(); }, ServerState::kDown}};
  db().servers[0].state = ServerState::kDown;
  for (const auto& [why, change, expected] : rows) {
    services.assign(1, {});
    services[0].spec.name = "db";
    services[0].replicas = 1;
    absent = {Box(2)};
    change();
    EXPECT_EQ(AwaitAbsentBoxes(table_, services, absent).services[0].servers[0].state, expected) << why;
  }
}

TEST_F(CallPaths, AResetWaitsUntilTheProxyHasLeftTheUnreachableBox) {
  EXPECT_FALSE(ProxyTriesUnreachable(table_, kDb, true));
  db().replicas[0].reachable = false;
  EXPECT_TRUE(ProxyTriesUnreachable(table_, kDb, false));
  db().servers[0].state = ServerState::kDown;
  EXPECT_TRUE(ProxyTriesUnreachable(table_, kDb, true));
  EXPECT_FALSE(ProxyTriesUnreachable(table_, kDb, false));
}

TEST_F(CallPaths, ConnectionsSurviveEachShortSilence) {
  for (int i = 0; i < 2; ++i) {
    facts_.silent.clear();
    EXPECT_EQ(After(1s), Ended{});
    facts_.silent = {Box(2)};
    EXPECT_EQ(After(1s), Ended{});
    EXPECT_EQ(After(19s), Ended{});
  }
  EXPECT_EQ(After(1s), (Ended{{kDb}, {kDb}}));
}

TEST_F(CallPaths, AnUnreportedAddressLingersForItsConnections) {
  tracker_.Inherit(kDb, {Box(2), "db"});
  map_.far.clear();
  table_.services.clear();
  facts_.without_agent = {Box(2)};
  EXPECT_EQ(After(0s), Ended{});
  EXPECT_EQ(After(1h), Ended{});
  facts_.without_agent.clear();
  EXPECT_EQ(After(119s), Ended{});
  EXPECT_TRUE(tracker_.Lingering().contains(kDb));
  EXPECT_EQ(After(1s), (Ended{{kDb}, {kDb}}));
  EXPECT_TRUE(tracker_.Lingering().empty());
}

TEST_F(CallPaths, AnAddressDoesNotLingerOnceAServiceOfAnotherNetworkHasIt) {
  (void)After(0s);
  map_.far.clear();
  db().name = "stranger";
  EXPECT_EQ(After(0s), (Ended{{kDb}, {kDb}}));
}

}  // namespace
}  // namespace hs

#include "core/intent/desired.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

NodeId Writer(std::uint8_t n) {
  NodeId id;
  id.bytes[0] = n;
  return id;
}
ServiceSpec Service(std::string name, std::string command = "run") {
  ServiceSpec spec;
  spec.name = std::move(name);
  spec.command = {std::move(command)};
  return spec;
}
void Put(Documents& documents, const Writes& writes) {
  static WallMs clock = 1000;
  for (const auto& [key, body] : writes) {
    ASSERT_TRUE(KeyFits(key, body)) << key;
    const auto known = documents.find(key);
    const Stamp seen = known == documents.end() ? Stamp{} : known->second.stamp;
    documents[key] = {key, {++clock, 0, Writer(1)}, body, seen};
  }
}

TEST(KeysTest, EveryKeyParsesBackAndMalformedOnesDoNot) {
  EXPECT_EQ(ParseKey(StackKey("shop", 12)), (ParsedKey{KeyKind::kStack, "shop", 12, {}}));
  EXPECT_EQ(ParseKey(ScaleKey("web")), (ParsedKey{KeyKind::kScale, "web", 0, {}}));
  EXPECT_EQ(ParseKey(DrainKey(Writer(3))), (ParsedKey{KeyKind::kDrain, "", 0, Writer(3)}));
  EXPECT_EQ(ParseKey(TokenKey("t1")), (ParsedKey{KeyKind::kToken, "t1", 0, {}}));
  EXPECT_EQ(ParseKey(NodeKey(Writer(3))), (ParsedKey{KeyKind::kNode, "", 0, Writer(3)}));
  for (const char* bad : {"", "stack", "stack/", "stack/shop", "stack/shop/", "stack/shop/01", "stack/shop/0",
                          "stack/shop/-1", "stack/shop/1x", "stack//1", "stack/a/b/1", "scale/", "scale/a b",
                          "drain/12", "node/00000000000000000000000000000000", "floor", "other/x",
                          "drain/AB000000000000000000000000000000", "stack/shop/99999999999999999999999"}) {
    EXPECT_FALSE(ParseKey(bad).has_value()) << bad;
  }
}

TEST(KeysTest, ABodyUnderAnothersKeyDoesNotFit) {
  EXPECT_TRUE(KeyFits("scale/web", ScaleOverride{"web", 1}));
  EXPECT_TRUE(KeyFits("scale/web", std::monostate{}));
  EXPECT_FALSE(KeyFits("scale/web", ScaleOverride{"api", 1}));
  EXPECT_FALSE(KeyFits("stack/web/1", ScaleOverride{"web", 1}));
  EXPECT_FALSE(KeyFits("floor", std::monostate{}));
  for (const std::string service : {"web", "api"}) {
    const bool fits = service == "web";
    EXPECT_EQ(KeyFits(DoneKey("web"), DoneDoc{service}), fits);
    EXPECT_EQ(KeyFits(FallbackKey("web"), FallbackDoc{service}), fits);
    EXPECT_EQ(KeyFits(RunKey("web"), RunDoc{service}), fits);
  }
}

TEST(DesiredTest, TheNewestLiveRevisionCountsWithItsScaleAndAServiceLeftOutIsGone) {
  Documents documents;
  Put(documents, DeployWrites(documents, {"shop", {Service("api"), Service("web", "v1")}}, 3));
  Put(documents, {{ScaleKey("web"), ScaleOverride{"web", 5}}});
  Put(documents, DeployWrites(documents, {"shop", {Service("web", "v2")}}, 3));
  const auto services = DesiredServices(documents);
  ASSERT_EQ(services.size(), 1u);
  EXPECT_EQ(services[0].spec.command[0], "v2");
  EXPECT_EQ(services[0].replicas, 5u) << "deploying never resets the level reached";
  EXPECT_EQ(services[0].stack, "shop");
  EXPECT_EQ(services[0].revision, documents.at(StackKey("shop", 2)).stamp);
  Put(documents, {{StackKey("shop", 2), std::monostate{}}});
  EXPECT_EQ(DesiredServices(documents).size(), 2u) << "going back is deleting the newest";
}

TEST(DesiredTest, AServiceNameInTwoStacksStaysWithTheOlderStackEvenWhenItDeploysAgain) {
  Documents documents;
  Put(documents, {{StackKey("zeta", 1), StackSpec{"zeta", {Service("web", "old")}}}});
  Put(documents, {{StackKey("alpha", 1), StackSpec{"alpha", {Service("web", "new")}}}});
  Put(documents, DeployWrites(documents, {"zeta", {Service("web", "old2")}}, 1));
  const auto services = DesiredServices(documents);
  ASSERT_EQ(services.size(), 1u);
  EXPECT_EQ(services[0].spec.command[0], "old2");
}

TEST(DesiredTest, OldRevisionsAreDeletedButThoseKeptStillDescribeTheirReplicas) {
  Documents documents;
  for (const char* version : {"v1", "v2", "v3", "v4"}) {
    const Writes writes = DeployWrites(documents, {"shop", {Service("web", version)}}, 3);
    EXPECT_TRUE(std::holds_alternative<StackSpec>(writes.back().second)) << "its stamp is the answer";
    Put(documents, writes);
  }
  EXPECT_TRUE(documents.at(StackKey("shop", 1)).IsTombstone());
  EXPECT_FALSE(documents.at(StackKey("shop", 2)).IsTombstone());
  const auto specs = WhatIsAsked(documents).specs;
  EXPECT_FALSE(specs.contains(HashOf(Service("web", "v1"))));
  EXPECT_EQ(specs.at(HashOf(Service("web", "v2"))).command[0], "v2");
  EXPECT_EQ(specs.size(), 3u);
}

// Ten comes after nine, though not as a word.
TEST(DesiredTest, WhatTheVersionLeavesOutIsAsTheNewestRevisionHasIt) {
  Documents documents;
  ServiceSpec service = Service("web", "v1");
  for (service.replicas = 1; service.replicas <= 10; ++service.replicas)
    Put(documents, DeployWrites(documents, {"shop", {service}}, 3));
  EXPECT_EQ(WhatIsAsked(documents).specs.at(HashOf(service)).replicas, 10u);
}

TEST(DesiredTest, AVersionThatStillRunsStaysDescribedHoweverManyBadOnesCame) {
  Documents documents;
  const SpecHash runs = HashOf(Service("web", "good"));
  Put(documents, DeployWrites(documents, {"shop", {Service("web", "good")}}, 3, {runs}));
  for (const auto* version : {"bad1", "bad2", "bad3", "bad4", "bad5"}) {
    Put(documents, DeployWrites(documents, {"shop", {Service("web", version)}}, 3, {runs}));
    EXPECT_TRUE(WhatIsAsked(documents).specs.contains(runs)) << version;
  }
  EXPECT_FALSE(WhatIsAsked(documents).specs.contains(HashOf(Service("web", "bad1"))));
  Put(documents, DeployWrites(documents, {"shop", {Service("web", "good2")}}, 3));
  EXPECT_FALSE(WhatIsAsked(documents).specs.contains(runs)) << "none of it runs any more";
}

TEST(DesiredTest, AVersionThatFailedGivesWayToTheOneBeforeUntilTheNextDeploy) {
  Documents documents;
  ServiceSpec web = Service("web", "v1");
  web.update.on_failure = UpdateFailure::kRollback;
  web.rollback.parallelism = 3;
  Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
  const SpecHash good = HashOf(web);
  EXPECT_EQ(DesiredServices(documents)[0].before, SpecHash{}) << "nothing ran before";
  web.command = {"v2"};
  const SpecHash bad = HashOf(web);
  Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
  EXPECT_EQ(DesiredServices(documents)[0].before, good);
  const std::uint64_t revision = DesiredServices(documents)[0].number;
  Put(documents, {{FallbackKey("web"), FallbackDoc{"web", revision, bad, good, "it ended"}}});
  const DesiredService back = DesiredServices(documents)[0];
  EXPECT_EQ(back.hash, good);
  EXPECT_EQ(back.fallback, "it ended");
  EXPECT_EQ(back.spec.update.parallelism, 3u) << "rollback_config says how";
  // The same version once more: whatever was wrong may be mended by now.
  Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
  EXPECT_EQ(DesiredServices(documents)[0].hash, bad);
  EXPECT_EQ(DesiredServices(documents)[0].before, good) << "not the one that failed";
  Put(documents, RemoveStackWrites(documents, "shop"));
  EXPECT_TRUE(documents.at(FallbackKey("web")).IsTombstone());
}

TEST(DesiredTest, AServiceWithAScheduleIsWantedFromADueTimeUntilThatRunSucceeded) {
  Documents documents;
  ServiceSpec report = Service("report", "v1");
  report.cron = CronSpec{.schedule = "@daily"};
  Put(documents, DeployWrites(documents, {"shop", {report}}, 3));
  EXPECT_TRUE(DesiredServices(documents)[0].done) << "no time has come";
  EXPECT_EQ(DesiredServices(documents)[0].replicas, 0u);
  const WallMs deployed = DesiredServices(documents)[0].scheduled_ms;
  EXPECT_EQ(deployed, DesiredServices(documents)[0].revision.wall_ms) << "earlier times do not count";
  Put(documents, {{RunKey("report"), RunDoc{"report", 5000, 5000, "@daily"}}});
  EXPECT_FALSE(DesiredServices(documents)[0].done);
  EXPECT_EQ(DesiredServices(documents)[0].scheduled_ms, 5000);
  const SpecHash first = DesiredServices(documents)[0].hash;
  Put(documents, {{DoneKey("report"), DoneDoc{"report", first, 5000}}});
  EXPECT_TRUE(DesiredServices(documents)[0].done);
  report.command = {"v2"};
  Put(documents, DeployWrites(documents, {"shop", {report}}, 3));
  EXPECT_TRUE(DesiredServices(documents)[0].done) << "a new version waits for its time";
  Put(documents, {{RunKey("report"), RunDoc{"report", 6000, 6000, "@daily"}}});
  EXPECT_FALSE(DesiredServices(documents)[0].done);
  report.cron->schedule = "@hourly";
  Put(documents, DeployWrites(documents, {"shop", {report}}, 3));
  EXPECT_EQ(DesiredServices(documents)[0].scheduled_ms, DesiredServices(documents)[0].revision.wall_ms)
      << "times of the new schedule before it was deployed do not count";
  Put(documents, RemoveStackWrites(documents, "shop"));
  EXPECT_TRUE(documents.at(RunKey("report")).IsTombstone());
}

TEST(DesiredTest, AServiceRestartsWithTheOnesThatItNamesForIt) {
  Documents documents;
  StackSpec shop{"shop", {Service("api"), Service("db"), Service("web")}};
  shop.services[0].depends_on = {{.service = "db", .restart = true}};
  shop.services[2].depends_on = {{.service = "api", .restart = true}};
  const auto deploy = [&] {
    Put(documents, DeployWrites(documents, shop, 3));
    const Asked asked = WhatIsAsked(documents);
    std::vector<SpecHash> versions;
    for (const DesiredService& service : asked.services) {
      versions.push_back(service.hash);
      EXPECT_EQ(HashOf(asked.specs.at(service.hash)), service.hash) << "boxes must know what to run";
    }
    return versions;
  };
  const auto first = deploy();
  EXPECT_EQ(deploy(), first) << "the same file restarts nothing";
  shop.services[1].generation = 1;  // homeostat restart db
  const auto second = deploy();
  for (int i : {0, 1, 2}) EXPECT_NE(second[i], first[i]) << "web follows api, which follows db";
  shop.services[2].command = {"other"};
  const auto third = deploy();
  EXPECT_EQ(third[0], second[0]) << "nobody restarts with web";
  shop.services[1].depends_on = {{.service = "web", .restart = true}};
  deploy();  // in a circle it ends
}

TEST(DesiredTest, UnderANewNameAServiceSucceedsTheOneWithItsRoute) {
  Documents documents;
  ServiceSpec web = Service("web"), db = Service("db");
  web.http = HttpRoute{"shop.test", "/"};
  Put(documents, DeployWrites(documents, {"shop", {db, web}}, 3));
  EXPECT_TRUE(DesiredServices(documents)[1].succeeds.empty());
  web.name = "front";
  Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
  const auto services = DesiredServices(documents);
  ASSERT_EQ(services.size(), 1u);
  EXPECT_EQ(services[0].succeeds, std::vector<std::string>{"web"}) << "db has no route";
}

TEST(DesiredTest, AServiceHasNoSuccessorBesideItThatNeedsTheSamePortOfABoxOrWritesTheSameFiles) {
  const auto succeeds = [](std::vector<PublishedPort> ports, std::vector<Mount> mounts) {
    Documents documents;
    ServiceSpec web = Service("web");
    web.http = HttpRoute{"shop.test", "/"};
    web.ports = std::move(ports);
    web.mounts = std::move(mounts);
    Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
    web.name = "front";
    Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
    return !DesiredServices(documents).at(0).succeeds.empty();
  };
  EXPECT_TRUE(succeeds({{.port = 5000}}, {}));
  EXPECT_FALSE(succeeds({{.port = 5000, .on_host = true}}, {}));
  EXPECT_FALSE(succeeds({}, {{.source = "data", .target = "/data"}}));
  EXPECT_TRUE(succeeds({}, {{.source = "data", .target = "/data", .read_only = true}}));
}

TEST(DesiredTest, RemovingAStackLeavesNothingOfItAndNothingElseGoes) {
  Documents documents;
  Put(documents, DeployWrites(documents, {"shop", {Service("web")}}, 3));
  Put(documents, DeployWrites(documents, {"shop", {Service("web", "v2")}}, 3));
  Put(documents, DeployWrites(documents, {"blog", {Service("pages")}}, 3));
  Put(documents,
      {{ScaleKey("web"), ScaleOverride{"web", 5}}, {ScaleKey("pages"), ScaleOverride{"pages", 2}}});
  EXPECT_TRUE(RemoveStackWrites(documents, "nothing").empty());
  Put(documents, RemoveStackWrites(documents, "shop"));
  const auto services = DesiredServices(documents);
  ASSERT_EQ(services.size(), 1u);
  EXPECT_EQ(services[0].spec.name, "pages");
  EXPECT_EQ(services[0].replicas, 2u);
  EXPECT_TRUE(documents.at(ScaleKey("web")).IsTombstone());
  EXPECT_EQ(DeployWrites(documents, {"shop", {Service("web")}}, 3)[0].first, StackKey("shop", 3));
}

TEST(DesiredTest, ADeployThatCannotStandBesideTheOthersIsRefusedNamingEveryReason) {
  Documents documents;
  ServiceSpec web = Service("web");
  web.ports = {{8080, true}};
  web.http = HttpRoute{"shop.example", "/"};
  Put(documents, DeployWrites(documents, {"shop", {web}}, 3));
  EXPECT_TRUE(CheckDeploy(documents, {"shop", {web}}).has_value()) << "its own next revision is no conflict";
  ServiceSpec thief = web;
  thief.name = "thief";
  ServiceSpec empty;
  empty.name = "bad name";
  const auto result = CheckDeploy(documents, {"other", {web, thief, empty}});
  ASSERT_FALSE(result.has_value());
  for (const char* part : {"name is taken by service 'web' of stack 'shop'", "port 8080",
                           "route shop.example/", "'bad name' is not valid", "has no command"}) {
    EXPECT_NE(result.error().message.find(part), std::string::npos) << part << " in:\n"
                                                                    << result.error().message;
  }
  EXPECT_FALSE(CheckDeploy(documents, {"none", {}}).has_value());
}

TEST(DesiredTest, AServiceHasAPortForTcpAndForUdp) {
  ServiceSpec dns = Service("dns");
  dns.ports = {{.port = 53, .target = 53}, {.port = 53, .target = 53, .udp = true}};
  EXPECT_TRUE(CheckDeploy({}, {"shop", {dns}}).has_value());
  dns.ports[1].udp = false;
  EXPECT_FALSE(CheckDeploy({}, {"shop", {dns}}).has_value());
}

TEST(CheckDeploy, AnotherSpellingOfARouteIsTheSameClaim) {
  const auto stack = [](const std::string& name, HttpRoute route) {
    return StackSpec{name, {{.name = name, .command = {"serve"}, .http = std::move(route)}}};
  };
  const std::string key = StackKey("shop", 1);
  const Documents documents{{key, {.key = key, .body = stack("shop", {"a.test", "/café"})}}};
  for (const HttpRoute& route :
       {HttpRoute{"A.test", "/café"}, {"a.test", "/caf%c3%A9"}, {"a.test", "/café/"}})
    EXPECT_FALSE(CheckDeploy(documents, stack("blog", route))) << route.host << route.path;
  EXPECT_TRUE(CheckDeploy(documents, stack("blog", {"a.test", "/cafe"})));
}

}  // namespace
}  // namespace hs

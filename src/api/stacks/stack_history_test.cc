// Revisions, stops, deploys of single services and failed rollouts, with each write laid over the view.
#include "api/stacks/stack_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "api/call_test.h"
#include "api/stacks/failed_rollouts.h"
#include "api/stacks/hold_handlers.h"
#include "api/stacks/revisions.h"
#include "api/stacks/stack_json.h"
#include "api/view_fixture_test.h"

namespace hs {
namespace {

class StackDay : public testing::Test {
 protected:
  // The note of the write, or the status and message of the refusal.
  std::string Do(const std::string& method, const std::string& target, const std::string& body = "") {
    const ApiResult result = Ask(view_, method, target, body);
    const auto* command = std::get_if<WriteCommand>(&result);
    if (command == nullptr) return std::to_string(StatusOf(result)) + " " + json::serialize(Body(result));
    Write(command->documents);
    return command->note;
  }
  void Write(Writes writes) {
    Documents documents = DocumentMap(view_);
    for (auto& [key, body] : writes) {
      if (auto* secret = std::get_if<SecretDoc>(&body); secret != nullptr && !secret->mark)
        secret->mark.bytes.fill(static_cast<std::uint8_t>(secret->sealed.back()));
      documents[key] = Document{key, Stamp{++clock_ms_, 0, TestNode(1)}, body};
    }
    view_.documents.clear();
    for (const auto& [key, document] : documents) view_.documents.push_back(document);
    view_.services = DesiredServices(documents);
  }
  std::string Deploy(const std::string& query = "",
                     const std::vector<std::pair<std::string, std::string>>& secrets = {}) {
    return Do("PUT", "/v1/stacks/" + stack_.name + query, StackToJson(stack_, secrets));
  }
  json::value Get(const std::string& target) { return Body(Ask(view_, "GET", target)); }
  const DesiredService& Service(const std::string& name) {
    return *std::ranges::find(view_.services, name, [](const DesiredService& one) { return one.spec.name; });
  }

  NodeView view_ = TestView();
  StackSpec stack_{"shop", {TestService("api", 2), TestService("web", 2)}};
  WallMs clock_ms_ = 1'700'000'000'000;
};

TEST_F(StackDay, AnOverruleLastsAsLongAsItsVersion) {
  for (Member& member : view_.members) member.meta.Edit().version = "0.5.0";
  stack_.services[1].command = {"page"};
  Deploy();
  EXPECT_THAT(Deploy("?force=1&only=web"), testing::HasSubstr("no new revision"));
  EXPECT_EQ(Service("api").overrule, Overrule::kNone);
  for (const char* version : {"1", "2", "3", "4"}) {
    stack_.services[0].command = {version};
    Deploy();
  }
  EXPECT_EQ(Service("web").overrule, Overrule::kForce);
  stack_.services[1].command = {"app"};
  Deploy();
  EXPECT_EQ(Service("web").overrule, Overrule::kNone);
  Do("POST", "/v1/stacks/shop/rollback", R"({"revision": 6})");
  Do("POST", "/v1/services/web/restart");
  EXPECT_EQ(Service("web").overrule, Overrule::kRollback) << "its rollout had not ended";
  Deploy();
  EXPECT_EQ(Service("web").overrule, Overrule::kNone);
}

TEST_F(StackDay, HoldsNestExpireAndEndWithTheirStack) {
  for (Member& member : view_.members) member.meta.Edit().version = "0.5.0";
  const auto holds = [&] { return HoldsJson(view_).size(); };
  for (const char* body : {R"({"seconds": 0})", R"({"seconds": 604801})", R"({"seconds": "1h"})"})
    EXPECT_THAT(Do("PUT", "/v1/hold", body), testing::StartsWith("400"));
  EXPECT_THAT(Do("PUT", "/v1/services/ghost/hold"), testing::StartsWith("404"));
  EXPECT_EQ(StatusOf(Ask(view_, "PUT", "/v1/hold", "", Who{"reader", Access::kRead})), 403);
  Do("PUT", "/v1/hold", R"({"seconds": 5})");
  EXPECT_THAT(Do("DELETE", "/v1/services/web/hold"), testing::ContainsRegex("^409.*the cluster is on hold"));
  for (const char* path : {"/v1/services/web/hold", "/v1/services/web/hold", "/v1/stacks/shop/hold"})
    Do("PUT", path);
  EXPECT_EQ(holds(), 3u);
  view_.wall_ms += 5000;
  EXPECT_EQ(holds(), 2u);
  Do("DELETE", "/v1/stacks/shop/hold");
  EXPECT_THAT(Do("DELETE", "/v1/hold"), testing::ContainsRegex("^200.*not on hold"));
  Do("PUT", "/v1/services/web/hold");
  Do("DELETE", "/v1/stacks/shop");
  EXPECT_EQ(holds(), 0u);
}

TEST_F(StackDay, NoHoldIsPromisedBesideABoxThatWouldIgnoreIt) {
  view_.members.front().meta.Edit().version = "0.4.0";
  EXPECT_THAT(Do("PUT", "/v1/hold"), testing::ContainsRegex("^409.*Upgrade .*0.4.0"));
  EXPECT_THAT(Deploy("?force=1"), testing::ContainsRegex("^409.*Upgrade .*0.4.0"));
}

TEST_F(StackDay, HistoryKeepsTheFirstAuthorAndTimeOfARevision) {
  stack_.services[1].replicas = 3;
  Deploy("?by=alice");
  const json::value first = Get("/v1/stacks/shop/revisions");
  EXPECT_EQ(first.at(0).at("by"), "alice (test)");
  EXPECT_EQ(first.at(1).at("by"), "") << "of a version that wrote no note";
  EXPECT_THAT(Deploy("?by=bob"), testing::HasSubstr("no new revision"));
  EXPECT_EQ(Get("/v1/stacks/shop/revisions"), first);
  Do("POST", "/v1/stacks/shop/rollback");
  EXPECT_EQ(Get("/v1/stacks/shop/revisions").at(0).at("action"), "rollback to 1");
}

TEST_F(StackDay, AConditionalDeployIsRefusedAfterAnotherOneAndAfterARemoval) {
  stack_.services[1].replicas = 3;
  EXPECT_THAT(Deploy("?if_revision=0"), testing::StartsWith("409"));
  EXPECT_THAT(Deploy("?if_revision=x"), testing::StartsWith("400"));
  EXPECT_THAT(Deploy("?if_revision=1&by=alice"), testing::HasSubstr("accepted"));
  EXPECT_THAT(Deploy("?if_revision=1"), testing::ContainsRegex("^409.*meanwhile.* is 2, by alice"));
  Do("DELETE", "/v1/stacks/shop");
  EXPECT_THAT(Deploy("?if_revision=2"), testing::ContainsRegex("^409.*removed meanwhile"));
  EXPECT_THAT(Deploy("?if_revision=0"), testing::HasSubstr("accepted"));
}

TEST_F(StackDay, AConditionalDeployThatLostAgainstOneOnAnotherBoxIsRefused) {
  stack_.services[1].replicas = 3;
  const auto own =
      std::get<WriteCommand>(Ask(view_, "PUT", "/v1/stacks/shop?if_revision=1", StackToJson(stack_)));
  stack_.services[1].replicas = 4;
  const auto other =
      std::get<WriteCommand>(Ask(view_, "PUT", "/v1/stacks/shop?if_revision=1", StackToJson(stack_)));
  Write(own.documents);
  const Stamp stamp{clock_ms_, 0, TestNode(1)};
  EXPECT_FALSE(RefuseIfReplaced(view_, own, stamp));
  Write(other.documents);
  EXPECT_TRUE(RefuseIfReplaced(view_, own, stamp));
  EXPECT_FALSE(RefuseIfReplaced(view_, other, {clock_ms_, 0, TestNode(1)}));
}

TEST_F(StackDay, TheTextOfAnEarlierRevisionSaysThatItsPasswordIsNotInIt) {
  for (const char* password : {"hunter2-one", "hunter2-two"}) {
    stack_.services[1].environment = {{"DB_PASSWORD", password}, {"MODE", "fast"}};
    Deploy();
  }
  const json::value newest = Get("/v1/stacks/shop/compose"),
                    earlier = Get("/v1/stacks/shop/compose?revision=2");
  EXPECT_THAT(json::serialize(newest) + json::serialize(earlier),
              testing::Not(testing::HasSubstr("hunter2")));
  EXPECT_TRUE(newest.at("inexact").as_array().empty());
  EXPECT_THAT(json::serialize(earlier.at("inexact")), testing::HasSubstr("rollback shop 2"));
  EXPECT_EQ(StatusOf(Ask(view_, "GET", "/v1/stacks/shop/compose?revision=9")), 404);
  const auto read = Ask(view_, "GET", "/v1/stacks/shop/compose", "", Who{"reader", Access::kRead});
  EXPECT_THAT(json::serialize(Body(read)), testing::Not(testing::HasSubstr("fast")));
}

TEST_F(StackDay, StartBringsBackTheLevelBeforeTheStop) {
  stack_.services[0].scale = ScaleSpec{.min = 2, .max = 9};
  Deploy();
  Do("PUT", "/v1/services/web/scale", R"({"replicas": 5})");
  Do("POST", "/v1/services/web/stop");
  Do("POST", "/v1/stacks/shop/stop");
  EXPECT_THAT(Deploy(), testing::HasSubstr("web stays stopped"));
  EXPECT_EQ(Service("api").replicas + Service("web").replicas, 0u);
  EXPECT_EQ(Get("/v1/services").at(1).at("stopped"), true);
  EXPECT_THAT(Do("POST", "/v1/services/web/restart"), testing::ContainsRegex("^409.*start web"));
  EXPECT_EQ(Do("POST", "/v1/stacks/shop/start"),
            "api starts with automatic scaling; web starts with 5 replicas");
  EXPECT_FALSE(Service("api").fixed);
  EXPECT_EQ(Service("web").replicas, 5u);
  EXPECT_THAT(Do("POST", "/v1/stacks/shop/start"), testing::ContainsRegex("^200.*is not stopped"));
}

TEST_F(StackDay, AScaleCommandEndsAStop) {
  Do("PUT", "/v1/services/web/scale", R"({"replicas": 5})");
  Do("POST", "/v1/services/web/stop");
  Do("PUT", "/v1/services/web/scale", R"({"replicas": 0})");
  EXPECT_EQ(Get("/v1/services").at(1).at("stopped"), false);
  EXPECT_EQ(Do("POST", "/v1/services/web/start"), "web starts with 2 replicas");
}

TEST_F(StackDay, StartGivesNoSecondWriterToAVolumeThatCameMeanwhile) {
  Do("PUT", "/v1/services/web/scale", R"({"replicas": 5})");
  Do("POST", "/v1/services/web/stop");
  stack_.services[1].replicas = 1;
  stack_.services[1].mounts = {{.source = "shop_data", .target = "/data"}};
  Deploy();
  EXPECT_EQ(Do("POST", "/v1/services/web/start"), "web starts with 1 replica");
}

TEST_F(StackDay, AStoppedGlobalServiceFitsNoBoxAndKeepsItsVersion) {
  stack_.services[1].global = true;
  Deploy();
  const DesiredService before = Service("web");
  Do("POST", "/v1/services/web/stop");
  EXPECT_EQ(Service("web").hash, before.hash);
  EXPECT_EQ(Service("web").spec.constraints.size(), 1u);
  Do("POST", "/v1/services/web/start");
  EXPECT_EQ(Service("web"), before);
}

TEST_F(StackDay, ARestartOfAStackLeavesOutWhatIsDoneOrStopped) {
  stack_.services.push_back(TestService("work", 1));
  Deploy();
  Write({{DoneKey("work"), DoneDoc{"work", Service("work").hash}}});
  Do("POST", "/v1/services/api/stop");
  EXPECT_THAT(Do("POST", "/v1/stacks/shop/restart"), testing::EndsWith(": api, work"));
  EXPECT_EQ(Service("web").spec.generation, 1u);
  EXPECT_TRUE(Service("work").done);
  Do("POST", "/v1/stacks/shop/stop");
  EXPECT_THAT(Do("POST", "/v1/stacks/shop/restart"), testing::StartsWith("409"));
}

TEST_F(StackDay, ADeployOfOneServiceChangesAddsAndRemovesNoOther) {
  const SpecHash api = Service("api").hash, web = Service("web").hash;
  stack_.services = {TestService("new", 1), TestService("web", 2)};
  stack_.services[1].command = {"/bin/other"};
  EXPECT_THAT(Deploy("?only=web"), testing::HasSubstr("accepted"));
  ASSERT_EQ(view_.services.size(), 2u);
  EXPECT_EQ(Service("api").hash, api);
  EXPECT_NE(Service("web").hash, web);
  EXPECT_THAT(Deploy("?only=ghost"), testing::StartsWith("400"));
  EXPECT_THAT(Deploy("?only="), testing::StartsWith("400"));
  stack_.services[1].depends_on = {{.service = "new"}};
  EXPECT_THAT(Deploy("?only=web"), testing::HasSubstr("web needs new, which is not deployed"));
  EXPECT_THAT(Deploy("?only=web,new"), testing::HasSubstr("accepted"));
}

TEST_F(StackDay, ADeployOfOneServiceIsRefusedWhereASharedSecretWouldRestartAnother) {
  for (ServiceSpec& spec : stack_.services)
    spec.mounts = {{.kind = MountKind::kSecret, .source = "key", .target = "/key"}};
  Deploy("", {{"key", "1"}});
  EXPECT_THAT(Deploy("?only=web", {{"key", "2"}}),
              testing::ContainsRegex("^409.*api would change too .secret key"));
  EXPECT_THAT(Deploy("?only=web,api", {{"key", "2"}}), testing::HasSubstr("accepted"));
}

TEST_F(StackDay, AFallbackShowsAsFailedThroughADeployOfAnotherServiceUntilARollback) {
  SetReport(view_, 2, {});
  const SpecHash good = Service("web").hash;
  stack_.services[1].command = {"/bin/bad"};
  Deploy();
  Write({{FallbackKey("web"), FallbackDoc{"web", 2, Service("web").hash, good,
                                          "new replica web-0000000b on n1 has ended", "web-0000000b"}}});
  stack_.services[0].replicas = 1;
  Deploy("?only=api");
  EXPECT_EQ(Service("web").hash, good) << "the version that failed is not tried again";
  const json::value failed = Get("/v1/status").at("failed");
  ASSERT_EQ(failed.as_array().size(), 1u);
  EXPECT_EQ(failed.at(0).at("replica"), "web-0000000b");
  EXPECT_EQ(failed.at(0).at("serving"), true);
  const auto outcome = [&](std::size_t row) {
    return Get("/v1/stacks/shop/revisions").at(row).at("outcome");
  };
  EXPECT_EQ(outcome(0), "running") << "it was for api alone";
  EXPECT_EQ(outcome(1), "failed");
  Do("POST", "/v1/stacks/shop/rollback");
  EXPECT_EQ(outcome(1), "replaced");
  EXPECT_TRUE(FailedRollouts(view_).empty());
}

TEST_F(StackDay, AVersionThatBreaksAfterDaysIsNoFailedRollout) {
  const auto fails = [&](WallMs after_ms, std::uint32_t restarts) {
    ReplicaStatus status = TestReplica(Service("api"), 1, ReplicaState::kBackoff, Health::kUnknown);
    status.since_ms = Service("api").revision.wall_ms + after_ms;
    status.restarts = restarts;
    SetReport(view_, 1, {status});
    SetReport(view_, 2, {});
    return !FailedRollouts(view_).empty();
  };
  EXPECT_FALSE(fails(1000, 1)) << "it has further attempts";
  EXPECT_TRUE(fails(5000, 3));
  EXPECT_TRUE(fails(86'400'000, 1400)) << "once a minute since the deploy";
  EXPECT_FALSE(fails(86'400'000, 5));
}

TEST_F(StackDay, RowsHaveUrlsAndTheImageOfTheReplicasOwnVersion) {
  ServiceSpec& web = stack_.services[1];
  web.container.emplace().image = "app:1";
  web.http = HttpRoute{"", "/api"};
  web.more_routes = {{"shop.test", "/"}};
  web.tls.certificate = kCertificateAuto;
  web.ports = {{.port = 81, .target = 80}, {.port = 5433, .target = 5432}};
  Deploy();
  SetReport(view_, 1, {TestReplica(Service("web"), 1, ReplicaState::kRunning, Health::kHealthy)});
  web.container->image = "app:2";
  Deploy();
  const json::value row = Get("/v1/services").at(1);
  EXPECT_EQ(row.at("image"), "app:2");
  EXPECT_EQ(row.at("urls"), json::parse(R"(["http://127.0.0.11:8080/api", "https://shop.test:8443/",
                                            "http://127.0.0.11:81/", "tcp://127.0.0.11:5433"])"));
  EXPECT_EQ(Get("/v1/replicas?service=web").at(0).at("image"), "app:1");
  EXPECT_EQ(Get("/v1/services").at(0).at("since_ms"), 1'600'000'000'000)
      << "api has not changed since revision 1";
}

}  // namespace
}  // namespace hs

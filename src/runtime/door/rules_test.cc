#include "runtime/door/rules.h"

#include <gmock/gmock.h>

#include "runtime/door/door_fixture_test.h"

namespace hs {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;

// Of `NAME:secret`.
std::string LogIn(const std::string& base64) { return "Authorization: Basic " + base64 + "\r\n"; }
const std::string kBob = LogIn("Ym9iOnNlY3JldA==");

DoorTable Guarded(const std::vector<DoorServer>& servers, std::vector<RouteRule> rules) {
  DoorTable table = Web(servers, servers);
  for (const RouteRule& rule : rules) {
    if (rule.route != HttpRoute{}) table.services[0].more_routes.push_back(rule.route);
  }
  table.services[0].route_rules = std::move(rules);
  return table;
}

TEST_F(DoorWorld, WhoIsAskedForAPasswordNeedsTheRightOne) {
  Box& box = MakeBox(1);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  const std::vector<std::string> users = {
      "bob:$2y$04$IC0S6cAQtrqr/VjR./IL3OptsnEc7WD39vAzAbVitGUvESjGmGTqS",
      "ann:$apr1$0snchYzH$lShpdehEOSvLTYoXFIo0o0", "sue:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=",
      "joe:$6$abcd$2xnokga/nDtRjwwaEJ4P2es2v4q8kfckDGncd4naCsE699Y0JnDNWStYgMPa.X.VcIxFM3oLKIRKkAYD33oqG.",
      "eve:what HAProxy would refuse"};
  Apply(box, Guarded({replica}, {{.route = {"", "/admin"}, .users = users, .ask_headers = {"Forwarded"}}}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  const Answer asked = Ask(box.config.door, "/admin/x");
  EXPECT_EQ(asked.status, 401);
  EXPECT_THAT(asked.text, HasSubstr("realm=\"web\""));
  EXPECT_EQ(Ask(box.config.door, "/admin", "any", "GET", LogIn("Ym9iOndyb25n")).status, 401) << "bob:wrong";
  for (const std::string& user :
       {kBob, LogIn("YW5uOnNlY3JldA=="), LogIn("c3VlOnNlY3JldA=="), LogIn("am9lOnNlY3JldA==")}) {
    EXPECT_EQ(Ask(box.config.door, "/admin", "any", "GET", user).status, 200) << user;
    EXPECT_EQ(Ask(box.config.door, "/admin", "any", "GET", user).status, 200) << "again: " << user;
  }
  const Answer in = Ask(box.config.door, "/admin", "any", "GET", kBob + "Remote-User: root\r\n");
  EXPECT_THAT(in.text, HasSubstr(" forwarded=bob "));
  EXPECT_THAT(in.text, HasSubstr(" user=bob word=None ")) << "the service gets the name, not the password";
  EXPECT_THAT(Ask(box.config.door, "/", "any", "GET", "Remote_User: root\r\n").text, HasSubstr(" user=None "))
      << "nobody says on another route who comes in";
  const std::string wrong = LogIn("Ym9iOndyb25n");
  EXPECT_EQ(Ask(box.config.door, "/admin", "any", "GET", kBob + wrong).status, 200) << "the first counts";
  EXPECT_EQ(Ask(box.config.door, "/admin", "any", "GET", wrong).status, 401) << "and lets in no other";
  EXPECT_TRUE(Eventually([&] { return Ask(box.config.door, "/admin", "any", "GET", wrong).status == 429; }))
      << "each guess holds up all others";
  EXPECT_EQ(Ask(box.config.door, "/admin", "any", "GET", kBob).status, 200);
  // Another rule checks passwords anew.
  Apply(box, Guarded({replica}, {{.route = {"", "/admin"}, .users = {users[1]}}}));
  EXPECT_TRUE(Eventually([&] { return Ask(box.config.door, "/admin", "any", "GET", kBob).status == 401; }));
}

TEST_F(DoorWorld, NoSpellingOfAPathLeadsAroundItsRule) {
  Box& box = MakeBox(1);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  Apply(box, Guarded({replica}, {{.route = {"", "/admin"}, .from = {"10.0.0.0/8"}},
                                 {.route = {"", "/My%20files/"}, .from = {"10.0.0.0/8"}}}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/a%20b/c..d").status == 200; })) << StatusOf(box);
  for (const char* path :
       {"/admin", "//admin", "/%61dmin/x", "/admin%2Fx", "/admin?a", "/Admin", "/admin/%zz", "/admin/100%",
        "/admin;a=b/c", "/;/admin", "/%5Cadmin", "/my%20files/x"})
    EXPECT_EQ(Ask(box.config.door, path).status, 403) << path;
  for (const char* path :
       {"/x/../admin", "/x%2F..%2Fadmin", "/./admin", "/x/..", "/x/..;/admin", "/admin%00", "*"})
    EXPECT_EQ(Ask(box.config.door, path).status, 400) << path;
  EXPECT_EQ(Ask(box.config.door, "any:80", "any:80", "CONNECT").status, 400) << "it has no path";
  EXPECT_THAT(Ask(box.config.door, "/a%20b//c").text, HasSubstr(" path=/a%20b//c "))
      << "as the client wrote it";
}

TEST_F(DoorWorld, ARouteIsForSomeAddressesOnly) {
  Box& box = MakeBox(1);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  Apply(box, Guarded({replica}, {{.from = {"10.0.0.0/8", "fd00::/8"}},
                                 {.route = {"", "/near"}, .from = {"127.0.0.0/8"}}}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/near").status == 200; })) << StatusOf(box);
  EXPECT_EQ(Ask(box.config.door, "/").status, 403);
}

TEST_F(DoorWorld, WhoComesThroughAProxyIsWhoTheProxySays) {
  Box& box = MakeBox(1);
  box.config.trusted_proxies = {"127.0.0.0/8"};
  OpenDoor(box);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  Apply(box, Guarded({replica}, {{.route = {"", "/near"}, .from = {"127.0.0.0/8"}}}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/near").status == 200; })) << StatusOf(box);
  const auto ask = [&](const std::string& host, const std::string& client) {
    return Ask(box.config.door, "/near", host, "GET", "X-Forwarded-For: " + client + "\r\n").status;
  };
  EXPECT_EQ(ask("any", "127.0.0.9"), 200);
  EXPECT_EQ(ask("any", "192.0.2.1"), 403);
  EXPECT_EQ(ask("any", "unknown"), 403);
  EXPECT_EQ(Ask(box.config.door, "/near", "web.internal").status, 200);
  EXPECT_EQ(ask("web.internal", "192.0.2.1"), 404) << "a proxy on a box is no way around the rule";
}

TEST_F(DoorWorld, ARouteLeadsToAnotherPlace) {
  Box& box = MakeBox(1);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  Apply(box, Guarded({replica}, {{.route = {"www.a.b", "/"}, .redirect = "https://a.b/%C3%A4"}}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  const Answer sent = Ask(box.config.door, "/x?y=z", "www.a.b");
  EXPECT_EQ(sent.status, 308);
  EXPECT_THAT(sent.text, HasSubstr("location: https://a.b/%C3%A4/x?y=z\r\n"));
}

TEST_F(DoorWorld, APrefixIsTakenOffThePath) {
  Box& box = MakeBox(1);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  Apply(box, Guarded({replica}, {{.route = {"", "/app"}, .strip = "/app"}}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  EXPECT_THAT(Ask(box.config.door, "/app/a/b?c=d").text, HasSubstr(" path=/a/b?c=d "));
  EXPECT_THAT(Ask(box.config.door, "/app").text, HasSubstr(" path=/ "));
  EXPECT_THAT(Ask(box.config.door, "/apple").text, HasSubstr(" path=/apple "));
}

TEST_F(DoorWorld, AnotherServiceSaysWhoMayComeIn) {
  Box& box = MakeBox(1);
  const DoorServer replica = StartReplica("r1", 1, 20001);
  const DoorServer keeper = StartReplica("r2", 1, 20002);
  DoorTable table =
      Guarded({replica}, {{.ask = "http://keeper:9091/verify", .ask_headers = {"Remote-User"}}});
  table.services.insert(
      table.services.begin(),
      {.name = "shop-keeper", .local = {keeper}, .servers = {keeper}, .short_name = "keeper"});
  Apply(box, table);
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 302; })) << StatusOf(box);
  const Answer sent = Ask(box.config.door, "/x?y=z", "a.b");
  EXPECT_THAT(sent.text, HasSubstr("http://log.in/?to=a.b/x?y=z"));
  EXPECT_THAT(sent.text, EndsWith(std::string(50'000, 'x'))) << "a page may be longer than a buffer";
  const Answer answer = Ask(box.config.door, "/x", "a.b", "GET", "Cookie: known\r\nRemote-User: root\r\n");
  EXPECT_THAT(answer.text, HasSubstr(" path=/x user=ann")) << "what the client says of itself does not count";
  EXPECT_THAT(answer.text, AllOf(HasSubstr("set-cookie: seen=1\r\n"), HasSubstr("set-cookie: again=1\r\n")));
  std::string many = "Cookie: known\r\n";
  for (int i = 0; i < 97; ++i) many += "X-" + std::to_string(i) + ": 1\r\n";
  EXPECT_EQ(Ask(box.config.door, "/x", "a.b", "GET", many).status, 431)
      << "HAProxy's client has no room for it";
  table.services[1].route_rules[0].ask = "http://keeper/auth#/sign_in?rd=";
  Apply(box, table);
  EXPECT_TRUE(Eventually([&] { return Ask(box.config.door, "/x", "a.b").status == 401; })) << "a program";
  const Answer browser = Ask(box.config.door, "/x?y=z", "a.b", "GET", "Accept: text/html,*/*\r\n");
  EXPECT_EQ(browser.status, 302);
  EXPECT_THAT(browser.text, HasSubstr("location: /sign_in?rd=/x%3Fy%3Dz\r\n"));
  KillReplica("r2");
  table.services[0].local = table.services[0].servers = {};
  Apply(box, table);
  EXPECT_TRUE(Eventually(
      [&] { return Ask(box.config.door, "/x", "a.b", "GET", "Cookie: known\r\n").status == 503; }));
}

}  // namespace
}  // namespace hs

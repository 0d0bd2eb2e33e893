#include "runtime/door/request_log.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "runtime/door/request_quota.h"

namespace hs {
namespace {

TEST(DoorRequestLog, OnlySampledLinesAreMeasured) {
  EXPECT_EQ(SampledPartOf("b_web 500 12 -- - 1 7 - 0 b_web own - - GET /\n"), "b_web 500 12 -- -");
  EXPECT_EQ(SampledPartOf("b_web 500 12 -- - - 7 - 0 b_web own - - GET /\n"), std::nullopt);
  EXPECT_EQ(SampledPartOf("b_web 500 12 -- -\n"), "b_web 500 12 -- -\n") << "a worker of an earlier version";
}

TEST(DoorRequestLog, TheEndOfARequestGivesItsOutcome) {
  const struct {
    int status;
    const char* state;
    const char* counted;
    int ms;
    const char* outcome;
    const char* why;
  } cases[] = {
      {404, "--", "-", 5, "", "the app's own 4xx"},
      {200, "--", "-", 90'000, "", "a long download"},
      {200, "CD", "-", 90'000, "", "the client ends a stream"},
      {101, "SD", "-", 90'000, "", "a WebSocket ends"},
      {308, "LR", "-", 0, "", "a redirect of the door"},
      {400, "CH", "-", 20, "", "the client left at once"},
      {400, "CH", "1", 3000, "abandoned", "the client waited"},
      {200, "--", "1", 1200, "slow", "late headers"},
      {503, "--", "1", 5, "failed", "the app's own 503"},
      {503, "SC", "1", 0, "refused", "no replica"},
      {429, "LR", "-", 0, "refused", "a rule of the route"},
      {504, "sH", "1", 5000, "timeout", "no headers in time"},
      {200, "SD", "-", 5, "broken", "half of a body"},
  };
  for (const auto& each : cases) {
    const auto failed = ParseFailedRequest(fmt::format("b_web {} 1 {} - 1 {} - {} b_web own - - GET /\n",
                                                       each.status, each.state, each.counted, each.ms));
    EXPECT_EQ(failed ? failed->request.outcome : "", each.outcome) << each.why;
  }
  EXPECT_EQ(ParseFailedRequest("in_web 502 1 SH 1 1 1 - 0 in_web x - - POST /\n").value().request.outcome,
            "broken")
      << "the replica closed without an answer, and the client got the door's refusal";
}

TEST(DoorRequestLog, TheLineOfASlowRequestNamesItsClient) {
  const std::string line = "b_web 200 3000000 -- - 1 7,2001:db8::1,4711,2500000 - 3000 b_web own - - GET /\n";
  const WaitingClient waiting = ParseWaitingClient(line).value();
  EXPECT_EQ(waiting.client.ToString(), "[2001:db8::1]:4711");
  EXPECT_EQ(waiting.until_headers, 2500ms);
  EXPECT_EQ(ParseFailedRequest(line).value().request.outcome, "slow");
  EXPECT_EQ(ParseFailedRequest(WithClientLeft(line)).value().request.outcome, "abandoned");
  EXPECT_FALSE(ParseDoorRequest(WithClientLeft(line)));
  for (const char* word : {"-", "7", "7,,,", "7,-,-,5", "7,::1,1,-5", "7,::1,99999,5"})
    EXPECT_FALSE(ParseWaitingClient(fmt::format("b_web 200 3 -- - 1 {} - 0 b_web own - - GET /\n", word)));
}

TEST(DoorRequestLog, OnlyHttpSessionsAtTheDoorHaveWaitingClients) {
  const auto clients = ParseWaitingClients(
      "0x1: proto=tcpv6 src=::1:4711 fe=secure_door be=b_web srv=own ts=00\n"
      "0x2: proto=tcpv4 src=10.0.0.2:4712 fe=inbound be=in_web srv=r ts=00\n"
      "0x3: proto=tcpv4 src=10.0.0.3:4713 fe=p_5432 be=t_db srv=r ts=00\n"
      "0x4: proto=unix_stream src=unix:1 fe=GLOBAL be=<NONE> srv=<none>\n0x5: fe=door be=b_web\n");
  ASSERT_EQ(clients.size(), 1U);
  EXPECT_EQ(clients[0].client.ToString(), "[::1]:4711");
  EXPECT_EQ(clients[0].backend, "b_web");
}

TEST(DoorRequestLog, OnlySampledAnswersOfReplicasJudgeAPath) {
  const struct {
    const char* line;
    std::optional<bool> failed;
    const char* why;
  } cases[] = {
      {"500 1 -- - 1 1 - 0 b_web own", true, "the app's own error"},
      {"504 1 sH - 1 1 - 5000 b_web own", true, "no headers in time"},
      {"502 1 SH 1 1 1 - 0 b_web own", true, "the replica closed without an answer"},
      {"200 1 -- - 1 - - 0 b_web own", false, "a good answer"},
      {"302 1 -- - 1 1 - 1200 b_web own", false, "a slow answer"},
      {"500 1 -- - - 1 - 0 b_web own", {}, "it was not sampled"},
      {"404 1 -- - 1 - - 0 b_web own", {}, "a scanner's page"},
      {"501 1 -- - 1 1 - 0 b_web own", {}, "a scanner's method"},
      {"503 1 SC - 1 1 - 0 b_web <NOSRV>", {}, "no replica"},
      {"429 1 LR - 1 - - 0 b_web <NOSRV>", {}, "a rule of the route"},
      {"308 1 LR - 1 - - 0 b_web <NOSRV>", {}, "a redirect of the door"},
      {"400 1 CH - 1 1 - 30000 b_web own", {}, "a client ends its long poll"},
  };
  for (const auto& each : cases) {
    const auto request = ParseDoorRequest(fmt::format("b_web {} - - POST /checkout?id=1\n", each.line));
    EXPECT_EQ(request ? std::optional(request->failed) : std::nullopt, each.failed) << each.why;
    if (!request) continue;
    EXPECT_EQ(request->service + " " + request->method + " " + request->path, "web POST /checkout");
  }
}

TEST(DoorRequestLog, APathHasNoQueryFragmentOrPassword) {
  for (const auto& [target, path] : {std::pair{"/a?key=1", "/a"},
                                     {"/a#23key", "/a"},
                                     {"https://me:key@shop/a", "/a"},
                                     {"https://me:key@shop", "/"},
                                     {"/#1B[2J#FF", "/%1B[2J%FF"}}) {
    EXPECT_EQ(ParseFailedRequest(fmt::format("b_web 500 1 -- - 1 1 - 0 b_web own - - GET {}\n", target))
                  .value()
                  .request.path,
              path);
  }
}

TEST(DoorRequestLog, TheDurationIncludesAStallOfTheDoor) {
  for (const auto& [wall_us, ms] : {std::pair{"1200000", 1200}, {"-", 899}, {"-5000000", 899}}) {
    const auto failed =
        ParseFailedRequest(fmt::format("b_web 200 {} -- - 1 1 - 899 b_web own - - GET /\n", wall_us));
    EXPECT_EQ(failed.value().request.duration_ms, ms);
  }
}

TEST(DoorRequestQuota, EachRequestIsKeptOrCountedOnce) {
  RequestQuota quota;
  const auto left_out = [&](pid_t pid, std::uint64_t counted, std::uint64_t in_flight = 0) {
    return quota.TakeLeftOut(
        {{pid, {{.name = "near_web", .in_flight = in_flight, .failed_or_slow = counted}}}})["web"];
  };
  const auto kept = [&](int lines) {
    int count = 0;
    for (int i = 0; i < lines; ++i) count += quota.Admit({.service = "web", .counted = true}) ? 1 : 0;
    return count;
  };
  EXPECT_EQ(left_out(1, 50), 0u) << "an earlier agent kept them";
  EXPECT_EQ(kept(1500), 1000);
  EXPECT_TRUE(quota.Admit({.service = "other"}));
  EXPECT_EQ(left_out(1, 5050), 4000u);
  EXPECT_EQ(kept(11), 10);
  EXPECT_EQ(left_out(1, 5050), 1u);
  EXPECT_EQ(left_out(1, 5061), 0u) << "the lines came before their counts";
  EXPECT_EQ(left_out(1, 5062, 1), 0u) << "its body is still being sent";
  EXPECT_EQ(kept(1), 1);
  EXPECT_EQ(left_out(2, 3), 3u) << "a new worker counts from 0";
  EXPECT_EQ(left_out(1, 5062), 0u) << "the old worker answers again";
}

TEST(DoorRequestLog, AnAccessLineHasItsClientAndSurvivesItsTextForm) {
  const std::string line = "b_web 404 12 -- - - - -,3fa9,512,2001:db8::7 4 b_web own - c2hvcA== GET /a?key=1";
  EXPECT_EQ(ServiceOfAccessLine(line), "web");
  const LoggedRequest request = ParseAccessLine(line).value().request;
  const std::string text = LoggedRequestText(request);
  EXPECT_EQ(text, "GET shop/a 404 4ms served replica=- door=- client=2001:db8::7 bytes=512 id=3fa9");
  EXPECT_EQ(ParseLoggedRequest(text), request);
  EXPECT_TRUE(IsUneventfulRequest(text));
  const std::string of_other_route = "b_web 500 12 -- - - 1 -,-,512,192.0.2.7 4 b_web own - c2hvcA== GET /a";
  EXPECT_FALSE(ServiceOfAccessLine(of_other_route));
  EXPECT_EQ(ParseFailedRequest(of_other_route).value().request.client, "");
  EXPECT_EQ(ParseDroppedLines("17 events dropped"), 17U);
}

}  // namespace
}  // namespace hs

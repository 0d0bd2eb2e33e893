#include "runtime/door/limiter.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::MatchesRegex;
using ::testing::StartsWith;

DoorConfig LimitedConfig() {
  DoorConfig config;
  config.dir = "/d";
  return config;
}

constexpr const char* kHead =
    "# "
    "pxname,svname,qcur,qmax,scur,smax,slim,stot,hrsp_1xx,hrsp_2xx,hrsp_3xx,hrsp_4xx,hrsp_5xx,hrsp_other,\n";

std::string Line(const std::string& server, int queued, int inside, int limit, int ok, int failed = 0) {
  return fmt::format("in_web,{},{},9,{},9,{},99,0,{},0,0,{},0,\n", server, queued, inside, limit, ok, failed);
}

TEST(Limiter, CountsAreReadByTheNamesOfTheirColumns) {
  const auto counts = ParseCounts(std::string(kHead) + "in_web,r1,,3,5,9,16,99,7,1,2,3,4,5,\n" + "\n" +
                                  kHead + "in_web,BACKEND,12,20,5,9,800,99,,,,,,,\n");
  ASSERT_TRUE(counts) << counts.error().message;
  ASSERT_EQ(counts->size(), 2U);
  EXPECT_EQ(counts->at(0).server, "r1");
  EXPECT_EQ(counts->at(0).inside, 5U);
  EXPECT_EQ(counts->at(0).limit, 16U);
  EXPECT_EQ(counts->at(0).answered, 15U) << "100 Continue is no answer";
  EXPECT_EQ(counts->at(1).queued, 12U);
}

TEST(Limiter, WhatIsNoCountIsRefused) {
  EXPECT_FALSE(ParseCounts("in_web,r1,0,0,5\n")) << "no head";
  EXPECT_FALSE(ParseCounts(std::string(kHead) + "in_web,r1,0,0\n"));
  EXPECT_FALSE(ParseCounts(std::string(kHead) + "in_web,r1,0,0,many,9,16,99,7,1,2,3,4,5,\n"));
  EXPECT_FALSE(ParseCounts("No such proxy.\n"));
}

TEST(Limiter, OneQuestionAsksForAllServices) {
  EXPECT_EQ(Limiter::Question({"api", "web"}), "@1 show stat in_api 6 -1;@1 show stat in_web 6 -1");
}

class Overloaded : public ::testing::Test {
 protected:
  // A tenth of a second in which the 4 workers of r1 answer ten pages of 40 ms and ten assets. With a queue, r1 has all that it may have.
  std::vector<std::string> Look(int queued) {
    now_ += 100ms;
    const int inside = queued > 0 ? told_ : 2;
    answered_ += 10;
    took_ms_ += 100 * std::max(4, inside);
    const auto commands =
        limiter_.Step(now_, kHead + Line("r1", 0, inside, told_, 2 * answered_) +
                                Line("BACKEND", queued, inside, 0, 2 * answered_) +
                                fmt::format("\n# table: answers, type: string\n"
                                            "0x1: key=in_web/r1/5s1 gpt0={0} conn_cnt={1} conn_cur=0\n"
                                            "0x2: key=in_web/r1/1s2 gpt0=0 conn_cnt={1} conn_cur=0\n\n"
                                            "# table: open, type: string\n0x3: key=in_web/1 conn_cur={2}\n\n",
                                            took_ms_, answered_, inside + queued));
    EXPECT_TRUE(commands) << commands.error().message;
    for (const std::string& command : *commands) {
      int limit = 0;
      if (std::sscanf(command.c_str(), "set maxconn server in_web/r1 %d", &limit) == 1) told_ = limit;
    }
    return *commands;
  }
  std::vector<std::string> Looks(int count, int queued) {
    std::vector<std::string> all;
    for (int i = 0; i < count; ++i) std::ranges::move(Look(queued), std::back_inserter(all));
    return all;
  }

  Limiter limiter_{LimitedConfig()};
  Time now_{1s};
  int told_ = static_cast<int>(kLimitAtFirst), answered_ = 1000, took_ms_ = 0;
};

TEST_F(Overloaded, AQueueThatStandsIsShortenedAndTheLimitFoundAndBothAreToldOnce) {
  EXPECT_THAT(Looks(30, 0),
              AllOf(Contains("clear map /d/kinds.map"), Contains("set map /d/rooms.map web 1000")))
      << "unknown what an earlier agent left";
  const std::vector<std::string> all = Looks(100, 200);
  EXPECT_THAT(all, Contains(MatchesRegex("set map /d/rooms.map web [5-7]"))) << "100 pages a second";
  EXPECT_EQ(told_, 11) << "twice the workers and the assets' share, and one";
  EXPECT_LT(all.size(), 20U);
  EXPECT_TRUE(limiter_.busy());
}

TEST_F(Overloaded, AFreshWorkerIsToldAgain) {
  EXPECT_THAT(Looks(30, 0), Contains("add map /d/kinds.map in_web/2 1")) << "assets go first";
  Looks(30, 200);
  const int before = told_;
  told_ = static_cast<int>(kLimitAtFirst);  // what the configuration says
  answered_ = -5;                           // and it counts from nothing
  const std::vector<std::string> commands = Look(200);
  EXPECT_THAT(commands, Contains(fmt::format("set maxconn server in_web/r1 {}", before)));
  EXPECT_THAT(commands, Contains(StartsWith("set map /d/rooms.map web ")));
  EXPECT_THAT(commands, Contains("add map /d/kinds.map in_web/2 1"));
}

TEST_F(Overloaded, AfterLostCommandsTheKindsAreToldAnew) {
  Looks(30, 0);
  limiter_.ForgetWhatWasTold();
  EXPECT_THAT(Look(0), ElementsAre("clear map /d/kinds.map", "set map /d/rooms.map web 1000",
                                   "add map /d/kinds.map in_web/2 1"));
}

TEST_F(Overloaded, AServiceThatIsGoneIsForgotten) {
  Looks(30, 0);
  EXPECT_THAT(limiter_.Step(now_ += 100ms, "").value(), ElementsAre("del map /d/kinds.map in_web/2"));
  EXPECT_FALSE(limiter_.busy());
  EXPECT_FALSE(limiter_.Knows("web"));
}

TEST(Limiter, RequestsThatWaitForOneReplicaRaiseItsLimit) {
  Limiter limiter(LimitedConfig());
  int told = 4, answered = 0;
  for (Time now{1s}; now < Time{3s}; now += 100ms, answered += told) {
    const auto commands = limiter.Step(
        now,
        kHead + Line("r1", 200, told, told, answered) + Line("r2", 0, 0, 4, 0) + Line("r3", 0, 0, 4, 0) +
            Line("r4", 0, 0, 4, 0) + Line("BACKEND", 0, 200 + told, 0, answered) +
            fmt::format(
                "\n# table: answers, type: string\n0x1: key=in_web/r1/7s1 gpt0={} conn_cnt={} conn_cur=0\n\n"
                "# table: open, type: string\n0x3: key=in_web/1 conn_cur={}\n\n",
                100 * answered, answered, 200 + told));
    for (const std::string& command : commands.value())
      std::sscanf(command.c_str(), "set maxconn server in_web/r1 %d", &told);
  }
  EXPECT_GT(told, 200) << "it answers any number in 100 ms";
}

TEST(Limiter, PlacesThatStayFreeBesideAQueueGetACommandEach) {
  const std::string answer = kHead + Line("r1", 0, 1, 4, 0) + Line("BACKEND", 30, 1, 0, 0) +
                             "\n# table: answers, type: string\n\n# table: open, type: string\n\n";
  EXPECT_THAT(Limiter(LimitedConfig()).Step(Time{1s}, answer).value(),
              Contains(StartsWith("set maxconn server in_web/r1 ")).Times(3));
}

TEST(Limiter, APortsShareOfCalmIsReadOnceAndItsTimeStays) {
  const std::string answer =
      kHead + Line("r1", 0, 2, 4, 0) + Line("BACKEND", 0, 2, 0, 0) +
      "\n# table: answers, type: string\n\n# table: open, type: string\n"
      "0x1: key=in_web/1 gpt0=30030 conn_cur=1\n0x2: key=in_web/2 gpt0=41 conn_cur=1\n\n";
  KindsTick seen;
  const auto commands =
      Limiter(LimitedConfig()).Step(Time{1s}, answer, [&](const auto&, KindsTick& tick) { seen = tick; });
  EXPECT_EQ(seen.calm_share, 0.75);
  EXPECT_EQ(seen.kinds["1"].timed, 0.03);
  EXPECT_EQ(seen.timed, 0.041);
  EXPECT_THAT(commands.value(), AllOf(Contains(StartsWith("set table")).Times(1),
                                      Contains("set table open key in_web/1 data.gpt0 30")));
}

// A calm site seldom has a request inside, and the cost of its pages is learned then.
TEST(Limiter, TheProcessorIsMeasuredWithNothingInside) {
  const std::string answer = kHead + Line("r1", 0, 0, 4, 0) + Line("BACKEND", 0, 0, 0, 0) +
                             "\n# table: answers, type: string\n\n# table: open, type: string\n\n";
  std::vector<std::string> measured;
  ASSERT_TRUE(Limiter(LimitedConfig()).Step(Time{1s}, answer, [&](const std::string& service, KindsTick&) {
    measured.push_back(service);
  }));
  EXPECT_THAT(measured, ElementsAre("web"));
}

TEST(Limiter, AWorkerOfAReleasedVersionKeepsItsLimits) {
  Limiter limiter(LimitedConfig());
  const std::string answer =
      kHead + Line("r1", 0, 9, 9, 5) + Line("BACKEND", 4, 13, 0, 5) +
      "\n# table: answers, type: string\n0x1: key=in_web/r1/5s conn_cnt=5 conn_cur=0\n\nNo such table\n\n";
  EXPECT_THAT(limiter.Step(Time{1s}, answer).value(), IsEmpty());
}

TEST(Limiter, AnAnswerInWordsChangesNothing) {
  Limiter limiter(LimitedConfig());
  EXPECT_FALSE(limiter.Step(Time{1s}, "No such proxy.\n"));
  const auto none = limiter.Step(Time{2s}, "");
  ASSERT_TRUE(none);
  EXPECT_THAT(*none, IsEmpty());
}

}  // namespace
}  // namespace hs

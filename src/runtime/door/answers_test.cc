#include "runtime/door/answers.h"

#include <gtest/gtest.h>

#include "core/control/request_kinds.h"

namespace hs {
namespace {

TEST(Answers, RowsTellWhatIsOpenAndHowQuicklyItWasAnswered) {
  const auto table = ParseAnswers(
      "# table: answers, type: string, size:102400, used:2\n"
      "0x1: key=in_web/r1/10o77 use=2 exp=0 gpt0=6000 conn_cnt=5 conn_cur=2\n"
      "0x2: key=in_web/r1/3s88u use=300 exp=0 shard=0 gpt0=40 conn_cnt=310 conn_cur=300\n"
      "0x3: key=in_web/r1/13s77 use=0 exp=0 gpt0=20000 conn_cnt=1 conn_cur=0\n\n");
  ASSERT_TRUE(table) << table.error().message;
  KindsTick kinds;
  const ReplicaAnswers before{{{3, false, "88u"}, {300, 290, 0xFFFFFFF6}}, {{10, true, "77"}, {9, 0, 9000}}};
  const ReplicaLook tick = AnswersSince(before, table->at("in_web/r1"), 0.1, {}, kinds);
  EXPECT_EQ(tick.streams, 300);
  EXPECT_EQ(tick.open_ended, 2);
  ASSERT_EQ(tick.answers.size(), 3U);
  EXPECT_NEAR(tick.answers[0].seconds_max, 0.01, 1e-4);
  EXPECT_EQ(tick.answers[0].count, 10);
  EXPECT_DOUBLE_EQ(kinds.kinds["88u"].seconds, 0.05) << "the sum has wrapped";
  EXPECT_EQ(kinds.kinds["77"].prompt, 3)
      << "its row expired and was made again, and two bodies have not ended";
  EXPECT_DOUBLE_EQ(kinds.kinds["77"].seconds, 6.2);
  EXPECT_EQ(kinds.kinds["77"].open_ended.count, 3);
  EXPECT_DOUBLE_EQ(kinds.kinds["77"].open_ended.took, 6.2);
  EXPECT_EQ(kinds.kinds["77"].unfinished, 2);
  EXPECT_EQ(kinds.kinds["88u"].open_ended.count, 0);
  EXPECT_EQ(kinds.kinds["77"].late, 1);
}

TEST(Answers, FailuresAreKeptApartFromThePromptAnswersOfTheirKind) {
  KindsTick kinds;
  const ReplicaAnswers rows{{{301, false, "7"}, {20, 0, 20}}, {{-10, false, "7"}, {1, 0, 2000}}};
  const ReplicaLook look = AnswersSince({}, rows, 0.1, {}, kinds);
  EXPECT_EQ(kinds.kinds["7"].prompt, 0);
  EXPECT_EQ(kinds.kinds["7"].failed.count, 21);
  EXPECT_DOUBLE_EQ(kinds.kinds["7"].failed.took, 2.02);
  EXPECT_EQ(look.unavailable, 1);
  EXPECT_EQ(look.repeated + look.unauthorized, 0);
}

TEST(Answers, ThoseThatTheTableLeavesOutWereQuick) {
  UncountedAnswers uncounted;
  const auto quick = [&](double counted, double answered) {
    ReplicaLook tick{.answers = {{0.1, counted}}};
    uncounted.AddTo(tick, answered);
    return tick.answers.front().seconds_max < 0.011 ? tick.answers.front().count : 0;
  };
  EXPECT_EQ(quick(5, 105), 100);
  EXPECT_EQ(quick(5, 4), 0) << "one came between the two questions";
  EXPECT_EQ(quick(5, 6), 0) << "that one was slow";
  EXPECT_EQ(quick(900, 0), 0) << "web sockets";
  (void)quick(0, 3);
  EXPECT_EQ(quick(0, 3), 3) << "they hide later answers for one look only";
}

TEST(Answers, HalfATableIsRefused) {
  EXPECT_FALSE(ParseAnswers("# table: answers\n0x1: key=in_web/r1/3s use=1 exp=0 conn_cnt=5 conn_cur=2\n"));
  EXPECT_FALSE(ParseAnswers("# table: answers\n0x1: key=in_web/r1/3s use=1 exp=0 conn_cnt=5\n\n"));
  EXPECT_FALSE(ParseAnswers("# table: answers\n0x1: key=in_web/r1/s use=1 exp=0 conn_cnt=5 conn_cur=2\n\n"));
}

}  // namespace
}  // namespace hs

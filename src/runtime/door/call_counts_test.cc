#include "runtime/door/call_counts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

// db has a replica here, and one in another zone.
NamesTable CalledInTwoZones() {
  NamedService db{.name = "db", .line = 3};
  db.servers = {{.name = "aaaa"}, {.name = "bbbb", .tls = true, .names_port = 7703, .other_zone = true}};
  return {{}, {db}, {}};
}

CallEntries CallsRead(int connections, int sent) {
  return ParseCallEntries(
             "# table: calls, type: string, size:65536, used:1\n0x55: key=10.0.0.2/3 use=1 exp=9 conn_cnt=" +
             std::to_string(connections) + " conn_cur=1 bytes_in_cnt=" + std::to_string(sent) +
             " bytes_out_cnt=0\n\n")
      .value();
}

TEST(CallCounts, OnlyWhatIsNewCountsAlsoWhenACounterBeganAnew) {
  WorkerCalls worker;
  const auto news = [&](int connections, int sent) {
    return worker.Take(CallsRead(connections, sent)).begin()->second;
  };
  EXPECT_EQ(news(2, 100), (CallTotals{.sent_bytes = 100, .connections = 2, .open = 1}));
  EXPECT_EQ(news(2, 130), (CallTotals{.sent_bytes = 30, .open = 1}));
  EXPECT_EQ(news(1, 7), (CallTotals{.sent_bytes = 7, .connections = 1, .open = 1}));
}

TEST(CallCounts, TheServersTellWhatLeftTheZone) {
  const NamesTable table = CalledInTwoZones();
  WorkerCalls worker;
  CallTotalsByPair pairs;
  const auto round = [&](int sent, const std::string& servers) {
    const CallEntries news = worker.Take(CallsRead(1, sent));
    EXPECT_THAT(WorkerCalls::MixedLines(news, table), testing::ElementsAre(3));
    worker.Name(news, ParseServerBytes(servers).value(), table, {{"10.0.0.2", "web"}}, pairs);
    return pairs.at({"web", "db"}).other_zone_bytes;
  };
  EXPECT_EQ(round(100, "# pxname,svname\nc_3,aaaa,0,0,0,0,,1,90,0,,\nc_3,db.bbbb,0,0,0,0,,1,10,0,,\n"), 10u);
  EXPECT_EQ(round(150, "# pxname,svname\nc_3,aaaa,0,0,0,0,,1,90,0,,\nc_3,db.bbbb,0,0,0,0,,1,60,0,,\n"), 60u);
}

TEST(CallCounts, AnAnswerThatCannotBeReadIsNoAbsenceOfCalls) {
  EXPECT_FALSE(ParseCallEntries(""));
  EXPECT_FALSE(ParseCallEntries("# table: calls\n0x55: key=10.0.0.2/3 use=1 conn_cn"));
  EXPECT_FALSE(ParseCallEntries("# table: calls, type: string, size:65536, used:1\n")) << "cut after a line";
  EXPECT_TRUE(ParseCallEntries("No such table\n").value().empty());
}

TEST(CallCounts, ABusyServiceHasNoNearReplicas) {
  NamesTable table = CalledInTwoZones();
  EXPECT_EQ(NearOf(table), (Routes{{"box/3", "1"}, {"box/3/0", "aaaa"}}));
  table.busy = {"db"};
  EXPECT_TRUE(NearOf(table).empty());
}

}  // namespace
}  // namespace hs

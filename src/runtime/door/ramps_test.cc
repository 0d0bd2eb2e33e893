#include "runtime/door/ramps.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr std::string_view kBusyWeb = "# table: budget\n0x1: key=b_web use=0 exp=1 http_req_rate(1000)=500\n";

TEST(DoorRamps, OnlyABusyServicesServersOnOtherBoxesGetALowLimit) {
  DoorRamps ramps;
  ramps.ServerQuestions(Time{}, kBusyWeb);
  EXPECT_THAT(ramps.Orders(Time{},
                           "# "
                           "pxname\nb_web,own,0,0,1,1,,\nb_web,n2,0,0,1,1,192,\nb_quiet,n2,0,0,1,1,192,\nin_"
                           "web,r1,0,0,1,1,9,\n"),
              ElementsAre("@1 set maxconn server b_web/n2 3"));
  EXPECT_THAT(ramps.ServerQuestions(Time{} + 1s, ""), ElementsAre("@1 show stat b_web 4 -1"));
  EXPECT_THAT(ramps.Orders(Time{} + 1s, "# pxname\nb_web,n2,40,0,9,9,9,\n"),
              ElementsAre("@1 set maxconn server b_web/n2 33"));
  EXPECT_TRUE(ramps.IsBusy());
  EXPECT_THAT(DoorRamps(ramps).Retire(77), ElementsAre("@!77 set maxconn server b_web/n2 1000000"));
  EXPECT_THAT(ramps.Orders(Time{} + 6s, "# pxname\nb_web,n2,0,0,1,9,17,\n"),
              ElementsAre("@1 set maxconn server b_web/n2 192"));
  EXPECT_THAT(ramps.ServerQuestions(Time{} + 11s, ""), IsEmpty());
  EXPECT_FALSE(ramps.HasLimits());
}

TEST(DoorRamps, TheLimitOfAQuietServiceStaysAheadOfItsOpenRequests) {
  DoorRamps ramps;
  ramps.Orders(Time{}, "# pxname\n");
  EXPECT_THAT(
      ramps.ServerQuestions(Time{}, "# table: budget\n\n# table: budget\n0x1: key=b_web conn_cur=100\n"),
      ElementsAre("@1 show stat b_web 4 -1"));
  EXPECT_THAT(ramps.Orders(Time{}, "# pxname\nb_web,n2,0,0,100,100,192,\n"),
              ElementsAre("@1 set maxconn server b_web/n2 292"));
  EXPECT_FALSE(ramps.IsBusy());
}

TEST(DoorRamps, UnfinishedHandshakesAreReadByTheNamesOfTheirColumns) {
  DoorRamps ramps;
  ramps.ServerQuestions(Time{}, kBusyWeb);
  EXPECT_THAT(
      ramps.Orders(Time{},
                   "# pxname,,,,,,,ssl_sess,connect,ssl_reused_sess,\nb_web,n2,0,0,40,40,192,1,50,19,\n"),
      ElementsAre("@1 set maxconn server b_web/n2 41"));
}

TEST(DoorRamps, TheLimitsOfAnEarlierAgentAreReset) {
  DoorRamps ramps;
  EXPECT_THAT(ramps.ServerQuestions(Time{}, ""), ElementsAre("@1 show stat -1 4 -1"));
  EXPECT_THAT(ramps.Orders(Time{}, "# pxname\nb_web,n2,0,0,1,9,17,\n"),
              ElementsAre("@1 set maxconn server b_web/n2 192"));
}

}  // namespace
}  // namespace hs

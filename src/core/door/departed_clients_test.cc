#include "core/door/departed_clients.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

const Endpoint kDepartedClient{IpAddress::V4(192, 0, 2, 1), 999};
constexpr Time kListedAt{1h};

TEST(DepartedClients, OnlyAClientThatWaitedBeforeItClosedHasLeft) {
  const struct {
    PeerClosedSocket socket;
    Duration began_ago, responded_ago;
    bool counted_in_flight, left, counted_at_end;
    const char* why;
  } rows[] = {
      {{kDepartedClient, 1s, 2s, 2s}, 2s, 0s, true, true, false, "it gave up after 1 s"},
      {{kDepartedClient, 2s, 2s, 9s}, 2s, 0s, false, false, false, "a half-close with the request"},
      {{kDepartedClient, 1s, 1s, 2s}, 2s, 0s, false, true, true, "TLS sent data when it closed"},
      {{kDepartedClient, 1s, 26s, 26s}, 26s, 0s, false, true, false, "it may have left a long poll"},
      {{kDepartedClient, 1s, 9s, 5s}, 9s, 5s, false, false, false, "it left a stream"},
  };
  for (const auto& row : rows) {
    DepartedClients clients;
    const Time began = kListedAt - row.began_ago, responded = kListedAt - row.responded_ago;
    EXPECT_EQ(clients.RecordSockets(kListedAt, {row.socket}), row.counted_in_flight) << row.why;
    EXPECT_EQ(clients.CountOpenRequest(kDepartedClient), row.counted_in_flight) << row.why;
    EXPECT_EQ(clients.HasLeft(kDepartedClient, began, responded), row.left) << row.why;
    EXPECT_EQ(clients.CountEndedRequest(kDepartedClient, began, responded), row.counted_at_end) << row.why;
  }
}

TEST(DepartedClients, AConnectionCountsOnceAndItsPortMayBeUsedAgain) {
  DepartedClients clients;
  clients.RecordSockets(kListedAt, {{kDepartedClient, 1s, 2s, 2s}});
  EXPECT_TRUE(clients.CountOpenRequest(kDepartedClient));
  EXPECT_FALSE(clients.RecordSockets(kListedAt + 1s, {{kDepartedClient, 1996ms, 3s, 3s}}));
  EXPECT_FALSE(clients.CountOpenRequest(kDepartedClient));
  EXPECT_FALSE(clients.HasLeft(kDepartedClient, kListedAt + 1s, kListedAt + 3s)) << "a later request";
  EXPECT_TRUE(clients.RecordSockets(kListedAt + 5s, {{kDepartedClient, 1s, 2s, 2s}}));
  for (const bool known : {true, false}) {
    clients.RecordSockets(kListedAt + 6s, {});
    EXPECT_EQ(clients.HasLeft(kDepartedClient, kListedAt + 3s, kListedAt + 6s), known);
  }
}

}  // namespace
}  // namespace hs

#include "core/door/connection_tracker.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

class TrackedConnections : public testing::Test {
 protected:
  using Phase = SocketState::Phase;

  TrackedConnections() {
    tracker_.SetTable({{{.name = "db",
                         .local = {{"0000000000000001", target_}},
                         .networks = {{.name = "n"}},
                         .any_port = true}}});
  }
  ReplicaSample Look(const std::vector<SocketState>& sockets) {
    tracker_.RecordSockets(&sockets);
    const auto samples = tracker_.TakeSamples();
    return samples.empty() ? ReplicaSample{} : samples[0];
  }
  AnswerCounts End(EndedConnection connection, bool client_first = true) {
    connection.replica = ReplicaId{1};
    connection.client = client_;
    connection.source = source_;
    if (connection.target.port == 0) connection.target = target_;
    tracker_.RecordEnd(connection);
    return Look({{source_, client_first ? target_ : client_, Phase::kClosed}}).counts;
  }

  const Endpoint client_{IpAddress::V4(192, 0, 2, 1), 999}, source_{IpAddress::V4(10, 0, 0, 1), 999},
      target_{IpAddress::V4(10, 0, 0, 2), 80};
  ConnectionTracker tracker_;
};

TEST_F(TrackedConnections, APortThatUsedToAnswerFailsByClosingRefusingOrSilence) {
  EXPECT_EQ(End({.asked = true, .answered = true}).connections, 1U);
  EXPECT_EQ(End({.answered = true, .status = 404}).client_errors, 1U);
  EXPECT_EQ(End({.answered = true, .status = 401}).unauthorized, 1U);
  EXPECT_EQ(End({.answered = true, .status = 500}).errors, 1U);
  EXPECT_EQ(End({.asked = true}, false).errors, 1U);
  EXPECT_EQ(End({.end = EndedConnection::End::kRefused}).errors, 1U);
  EXPECT_EQ(End({.end = EndedConnection::End::kRefused}).unavailable, 1U);
  EXPECT_EQ(End({.asked = true, .lasted = 2s}).abandoned, 1U);
}

TEST_F(TrackedConnections, ScansIdleConnectionsAndOneWayMessagesAreNoFailures) {
  EXPECT_EQ(End({.asked = true}).connections, 1U);
  EXPECT_EQ(End({.asked = true}, false).requests, 0U) << "the receiver won the race to close";
  EXPECT_EQ(End({.asked = true, .lasted = 1h}).requests, 0U);
  End({.answered = true});
  EXPECT_EQ(End({}).requests, 0U);
  EXPECT_EQ(End({.lasted = 1min}, false).requests, 0U);
  EXPECT_EQ(End({.end = EndedConnection::End::kRefused, .target = {target_.ip, 443}}).requests, 0U);
  EXPECT_EQ(Look({{source_, target_, Phase::kOpen, true, 9, 1h, 2h, 1s}}), ReplicaSample{});
}

TEST_F(TrackedConnections, AClientThatGivesUpOnAFrozenReplicaCountsOnce) {
  End({.answered = true});
  EXPECT_EQ(Look({{source_, target_, Phase::kOpen, true, 0, 1s, 1s, 1s}}).waiting, 0U)
      << "it may be an upload";
  EXPECT_EQ(Look({{source_, target_, Phase::kOpen, true, 0, 4s, 4s, 4s}}).waiting, 1U);
  const SocketState left{source_, target_, Phase::kHalfClosed, true, 0, 7s, 7s, 2s};
  EXPECT_EQ(Look({left}).counts.abandoned, 1U);
  EXPECT_EQ(Look({left}).counts.requests, 0U);
  EXPECT_EQ(End({.end = EndedConnection::End::kServerReset, .asked = true}).requests, 0U);
  EXPECT_EQ(Look({{source_, target_, Phase::kHalfClosed, true, 0, 7s, 7s, 7s}}).counts.requests, 0U)
      << "a half-close with the request";
}

TEST_F(TrackedConnections, AResponseAfterItsClientHasLeftShowsThatTheReplicaWorks) {
  End({.answered = true});
  ASSERT_EQ(Look({{source_, target_, Phase::kHalfClosed, true, 0, 7s, 7s, 2s}}).counts.abandoned, 1U);
  AnswerCounts late;
  late.timed.back() = 1;
  EXPECT_EQ(End({.asked = true, .answered = true, .lasted = 40s, .status = 200}), late);
}

TEST_F(TrackedConnections, OnlyAnAddressThatWasNeverServedCountsAsRejected) {
  const auto end = [&](Endpoint client, int status) {
    tracker_.RecordEnd({ReplicaId{1}, EndedConnection::End::kServerReset, true, status != 0, 1ms, status,
                        client, source_, target_});
    return Look({});
  };
  const Endpoint scanner{IpAddress::V4(192, 0, 2, 66), 999};
  EXPECT_TRUE(end(client_, 200).speaks_http);
  end(scanner, 400);
  EXPECT_EQ(end(scanner, 0).rejected, 1U);
  EXPECT_EQ(end(client_, 0).rejected, 0U);
}

TEST_F(TrackedConnections, ARequestOnARouteIsAnUploadWhileItsDataFlows) {
  const auto uploads = [&](std::uint64_t sent, Duration sent_ago, std::uint64_t received = 0) {
    Look({{source_, target_, Phase::kOpen, true, received, sent_ago, 1h, sent_ago, sent}});
    ReplicaSample sample{ReplicaId{1}, "db", {}, {}, 1};
    tracker_.RecordHttpSample(sample);
    return sample.uploading > 0;
  };
  EXPECT_FALSE(uploads(100, 1s));
  EXPECT_FALSE(uploads(200, 1s)) << "one more request on a kept connection";
  EXPECT_TRUE(uploads(300, 1s));
  EXPECT_FALSE(uploads(300, 20s)) << "the replica has stopped reading, or owes the response";
  EXPECT_FALSE(uploads(400, 1s, 50));
}

}  // namespace
}  // namespace hs

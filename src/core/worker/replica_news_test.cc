#include "core/worker/replica_news.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(ReplicaNews, TheCodeSaysHowAReplicaEnded) {
  const struct {
    ReplicaState state;
    Health health;
    Reason reason;
  } rows[] = {
      {ReplicaState::kDone, Health::kHealthy, {}},
      {ReplicaState::kDone, Health::kUnhealthy, {ReasonCode::kRunFailed}},
      {ReplicaState::kBackoff, Health::kUnhealthy, {ReasonCode::kReplicaEnded, "an error"}},
      {ReplicaState::kStopping, Health::kUnhealthy, {}},
  };
  for (const auto& row : rows) {
    ReplicaStatus status;
    status.state = row.state;
    status.health = row.health;
    status.last_error = "an error";
    const Decision news = NewsOf({.after = status, .cause = "reworded"}).value_or(Decision{});
    EXPECT_EQ(news.kind, std::string("replica.") + ToString(row.state));
    EXPECT_EQ(news.reason, row.reason) << news.kind;
  }
}

}  // namespace
}  // namespace hs

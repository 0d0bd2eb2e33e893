#include "core/intent/revision_record.h"

#include <gmock/gmock.h>

namespace hs {
namespace {

TEST(RevisionRecord, TheFormsAreThoseOfReleasedVersions) {
  EXPECT_EQ(ActionFor("deploy", {}), "deploy");
  EXPECT_EQ(ActionFor("deploy", {"web", "db"}), "deploy db,web");
  EXPECT_THAT(ServicesOfAction("deploy db,web"), testing::ElementsAre("db", "web"));
  EXPECT_THAT(ServicesOfAction("restart web"), testing::ElementsAre("web"));
  for (const char* action : {"deploy", "restart", "rollback to 3", "secret key", ""})
    EXPECT_THAT(ServicesOfAction(action), testing::IsEmpty()) << action;
  EXPECT_EQ(FailureOfService("web", "did not complete"), "web did not complete");
  EXPECT_EQ(ServiceOfFailure("web did not become healthy: exit code 1"), "web");
}

}  // namespace
}  // namespace hs

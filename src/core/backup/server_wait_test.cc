#include "core/backup/server_wait.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(ServerWait, OnlyAShellWithAFileIsAScript) {
  EXPECT_TRUE(IsScriptRun({"bash", "/usr/local/bin/docker-entrypoint.sh", "postgres"}));
  EXPECT_TRUE(IsScriptRun({"/bin/sh", "-e", "start"}));
  EXPECT_FALSE(IsScriptRun({"bash", "-eo", "pipefail", "-c", "sleep 1"}));
  EXPECT_FALSE(IsScriptRun({"postgres", "start"}));
  EXPECT_FALSE(IsScriptRun({}));
}

TEST(ServerWait, ATemporaryServerDoesNotCount) {
  const Time start = Time{} + 1h;
  EXPECT_TRUE(ServerWait().IsOver(start, {}));
  EXPECT_TRUE(ServerWait().IsOver(start, {.script = true, .listens = true, .listens_widely = true}));
  ServerWait wait;
  EXPECT_FALSE(wait.IsOver(start, {.script = true}));
  EXPECT_FALSE(wait.IsOver(start + 60s, {.script = true, .listens = true}));
  EXPECT_FALSE(wait.IsOver(start + 62s, {}));
  EXPECT_TRUE(ServerWait(wait).IsOver(start + 90s, {}));
  EXPECT_TRUE(ServerWait(wait).IsOver(start + 5min, {.script = true}));
  EXPECT_TRUE(wait.IsOver(start + 63s, {.listens = true}));
}

}  // namespace
}  // namespace hs

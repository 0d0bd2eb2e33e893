#include "runtime/pool/pool_program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/quote.h"

namespace hs {
namespace {

PoolCalled ListBy(const std::string& program, Duration limit = 120s) {
  return RunPoolProgram({"c1"}, {.pool = "burst", .limit = limit, .program = program});
}

TEST(PoolProgram, RunsInItsInterpreterWithTheVerbAndThePool) {
  EXPECT_EQ(ListBy("cat; echo $* $HOMEOSTAT_POOL $HOMEOSTAT_CLUSTER").output, "list burst c1\n");
  EXPECT_EQ(ListBy("#!/usr/bin/env bash\necho {1..2}").output, "1 2\n");
}

TEST(PoolProgram, AListThatFailsHasACauseAndNoLines) {
  const std::pair<const char*, const char*> rows[] = {
      {"echo burst-1; echo password >&2; echo no money >&2; exit 4", "exit code 4: no money"},
      {"#!/no/such/shell", "exit code 127"},
      {"kill -KILL $$", "exit code 137"},
      {"yes burst-1 | head -n 200000", "it printed more than 1 MiB"},
      {"", "the program is empty"}};
  for (const auto& [program, cause] : rows) {
    const PoolCalled called = ListBy(program);
    EXPECT_THAT(RevealQuotes(called.error), testing::HasSubstr(cause));
    EXPECT_EQ(called.output, "");
  }
}

TEST(PoolProgram, OneThatHangsIsKilledAtItsLimit) {
  const PoolCalled called = ListBy("echo burst-1; sleep 600", 50ms);
  EXPECT_TRUE(called.timed_out);
  EXPECT_THAT(called.error, testing::HasSubstr("was killed"));
}

}  // namespace
}  // namespace hs

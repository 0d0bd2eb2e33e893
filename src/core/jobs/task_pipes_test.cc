#include "core/jobs/task_pipes.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(TaskPipes, OnlyCommandsBeforeAPipeChange) {
  const auto changed =
      WithHarmlessExitsIgnored({"sh", "-c", "a; LC_ALL=C grep 'x|y$' | # z\n b || c", "name"});
  ASSERT_TRUE(changed);
  EXPECT_EQ(changed->at(2),
            "a; ( trap 'case $? in 141) exit 0;; 1) exit 0;; esac' EXIT; ( LC_ALL=C grep 'x|y$' ) ) | # z\n "
            "b || c");
  EXPECT_EQ(changed->at(3), "name");
}

TEST(TaskPipes, OtherCommandsRunAsTheyAre) {
  for (const char* script :
       {"a || b", "echo 'a | b'", "echo \"$(a | b)\" | c", "for x in 1; do a | b; done",
        "case $x in a|b) c;; esac", "a | b &", "a <<E | b\nE", "echo `a` | b", "a |& b", "| a",
        "set -o pipefail; a | b", "a | 'b", "a >|f", "a ) | b", "a | xargs sh -c 'b | head'"})
    EXPECT_FALSE(WithHarmlessExitsIgnored({"sh", "-c", script})) << script;
  EXPECT_FALSE(WithHarmlessExitsIgnored({"python3", "-c", "1 | 2"}));
}

}  // namespace
}  // namespace hs

#include "core/data/multipart.h"

#include <gtest/gtest.h>

#include <array>
#include <optional>

#include "base/prng.h"
#include "core/data/repair.h"

namespace hs {
namespace {

// Two completions and two aborts run interleaved. Each acts on what it saw earlier, and any may die between two steps.
TEST(Multipart, NoOrderOfRepeatedRequestsLeavesAnObjectWithoutItsParts) {
  int completed = 0, aborted = 0;
  for (std::uint64_t seed = 1; seed <= 5000; ++seed) {
    Prng random(seed);
    UploadFacts truth{.marked = true};
    bool parts = true;
    std::array<std::optional<UploadFacts>, 4> seen;
    for (int turn = 0; turn < 16; ++turn) {
      const auto who = random.Below(seen.size());
      const bool aborts = who >= 2;
      auto& own = seen[who];
      if (!own || random.Below(8) == 0) {
        own = truth;
        continue;
      }
      const UploadStep step = aborts ? StepToAbort(*own) : StepToComplete(*own);
      if (step == UploadStep::kClaim) {
        if (truth.outcome == UploadOutcome::kNone)
          truth.outcome = aborts ? UploadOutcome::kAbort : UploadOutcome::kComplete;
        own->outcome = truth.outcome;
        continue;
      }
      if (step == UploadStep::kWriteObject) truth.is_object = true;
      if (step == UploadStep::kDropParts) parts = false;
      if (step != UploadStep::kRefuse && random.Below(4) != 0) truth.marked = false;
      own.reset();
      ASSERT_TRUE(parts || !truth.is_object) << "seed " << seed;
    }
    completed += truth.is_object ? 1 : 0;
    aborted += parts ? 0 : 1;
  }
  EXPECT_GT(completed, 1000);
  EXPECT_GT(aborted, 1000);
}

TEST(Multipart, AnUploadThatAnOlderReleaseCompletedHasEnded) {
  const UploadFacts facts{.marked = true, .is_object = true};
  EXPECT_EQ(StepToComplete(facts), UploadStep::kRepeat);
  EXPECT_EQ(StepToAbort(facts), UploadStep::kRefuse);
  EXPECT_FALSE(TakesParts(facts));
}

TEST(Multipart, APartOutlivesTheEndOfItsUploadForAWhile) {
  const ObjectRecord part{.name = PartName("00", 1), .version = {1, 0}};
  const std::uint64_t now = 10 * kOrphanAgeUs;
  ObjectRecord mark{.version = {1, 0}};
  EXPECT_FALSE(IsOrphan(part, nullptr, &mark, now)) << "it is open";
  mark = {.version = {now - 1, 0}, .kind = ObjectKind::kRemoved};
  EXPECT_FALSE(IsOrphan(part, nullptr, &mark, now)) << "a completion may be under way";
  EXPECT_TRUE(IsOrphan(part, nullptr, &mark, now + kOrphanAgeUs));
  const ObjectRecord object{.kind = ObjectKind::kParts, .upload = "00"};
  EXPECT_FALSE(IsOrphan(part, &object, nullptr, now));
}

}  // namespace
}  // namespace hs

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/model/format.h"
#include "wire/compose/compose.h"

namespace hs {
namespace {

Result<ComposeFile> ParseOutliers(const std::string& value) {
  return ParseCompose("services:\n  a: {command: run, x-outliers: " + value + "}\n", "c.yaml", {{}, "stack"});
}

TEST(ComposeOutliers, ReadsItsFormsAndChangesNoVersion) {
  const auto spec = [](const char* value) { return ParseOutliers(value).value().stack.services.at(0); };
  EXPECT_TRUE(spec("off").outliers.off);
  EXPECT_TRUE(spec("false").outliers.off);
  EXPECT_EQ(spec("on").outliers, OutlierPolicy{});
  EXPECT_EQ(
      spec("{confidence: 99.99%, errors: 2.5%, slower: 5, warmup: 3m, replace: false}").outliers,
      (OutlierPolicy{.doubt_ppm = 100, .errors_permille = 25, .slower = 5, .warmup = 3min, .keep = true}));
  EXPECT_EQ(HashOf(spec("off")), HashOf(spec("on")));
  EXPECT_EQ(FormatOf(ParseOutliers("off")->stack), 4U);
  EXPECT_LT(FormatOf(ParseOutliers("on")->stack), 4U);
}

TEST(ComposeOutliers, BadValuesNameTheCause) {
  const std::pair<const char*, const char*> rows[] = {
      {"never", "write off"},
      {"{confidence: 0.99}", "is not a percentage from 90%"},
      {"{confidence: 100%}", "to 99.9999%"},
      {"{errors: nan%}", "is not a percentage"},
      {"{slower: 1}", "slower"},
      {"{eject: true}", "eject"},
  };
  for (const auto& [value, cause] : rows) {
    const auto parsed = ParseOutliers(value);
    ASSERT_FALSE(parsed) << value;
    EXPECT_THAT(parsed.error().message, testing::HasSubstr(cause));
  }
}

}  // namespace
}  // namespace hs

#include "base/text.h"

#include <gmock/gmock.h>

#include <cstdint>

namespace hs {
namespace {

using testing::ElementsAre;

TEST(Text, SplitKeepsEmptyPartsAndAListHasNone) {
  EXPECT_THAT(Split(",a,, b,", ','), ElementsAre("", "a", "", " b", ""));
  EXPECT_THAT(Split("", ','), ElementsAre(""));
  EXPECT_THAT(SplitList(",a, ,\tb c\n,", ','), ElementsAre("a", "b c"));
  EXPECT_THAT(SplitList("a,, b", ',', ""), ElementsAre("a", " b"));
}

TEST(Text, TakingEndsAtTheEndOfTheText) {
  std::string_view text = "a: b  c";
  EXPECT_EQ(TakeUpTo(text, ':'), "a");
  EXPECT_EQ(TakeWord(text), "b");
  EXPECT_EQ(TakeUpTo(text, ':'), "  c");
  EXPECT_EQ(TakeWord(text), "");
}

TEST(Text, OnlyTheNamedBlanksAndAsciiLettersChange) {
  EXPECT_EQ(Trim(" \ta b\r\n"), "a b");
  EXPECT_EQ(Trim(" \ta\r", " "), "\ta\r");
  EXPECT_EQ(Trim("  "), "");
  EXPECT_EQ(Lower("@AZ[Ä") + Upper("`az{ä"), "@az[Ä`AZ{ä");
}

TEST(Text, AnIntegerIsTheWholeTextAndFitsItsType) {
  EXPECT_EQ(ParseInteger<std::uint8_t>("255"), 255);
  EXPECT_EQ(ParseInteger<int>("-fF", 16), -255);
  for (const char* text : {"", "256", "-1", "+1", " 1", "1 ", "1x", "0x1"})
    EXPECT_FALSE(ParseInteger<std::uint8_t>(text)) << text;
}

}  // namespace
}  // namespace hs

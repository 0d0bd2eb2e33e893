#include "base/encoding.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(Encoding, Base64IsThatOfRfc4648) {
  EXPECT_EQ(Base64Of("f") + Base64Of("fo") + Base64Of("foo") + Base64Of("\xff\xfe"), "Zg==Zm8=Zm9v//4=");
  for (const char* bytes : {"", "f", "fo", "foo", "foobar\xff"})
    EXPECT_EQ(ParseBase64(Base64Of(bytes)), bytes);
  EXPECT_FALSE(ParseBase64("Zm_v"));
}

TEST(Encoding, PathsSurviveAnyName) {
  EXPECT_EQ(PercentEncoded("a/b c?é"), "a%2Fb%20c%3F%C3%A9");
  EXPECT_EQ(PercentEncoded("a b/ü"), "a%20b%2F%C3%BC");
  EXPECT_EQ(PercentDecoded("%c3%BC+"), "ü+");
  EXPECT_EQ(PercentDecoded("%2B+", true), "+ ");
  for (const char* text : {"%", "a%2", "%zz", "%-1"}) EXPECT_FALSE(PercentDecoded(text)) << text;
}

}  // namespace
}  // namespace hs

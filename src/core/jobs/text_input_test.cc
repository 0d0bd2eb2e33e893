#include "core/jobs/text_input.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(TextInput, LinesHaveNoLineEndAndNoByteOrderMark) {
  const struct {
    std::string_view text;
    std::vector<std::string> lines;
  } cases[] = {
      {"", {}},
      {"x\ny", {"x", "y"}},
      {"x\r\n\r\ny\r\n", {"x", "", "y"}},
      {"x\r\ny\r", {"x", "y"}},
      {"x\ry\r", {"x", "y"}},
      {"a\rb\nc\r\n", {"a", "b", "c"}},
      {"x\r\r\ny\r\r", {"x", "y", ""}},
      {"\xef\xbb\xbfx\n", {"x"}},
  };
  for (const auto& each : cases) EXPECT_EQ(TextLines(each.text).value(), each.lines) << each.text;
}

TEST(TextInput, WhatIsNotTextIsNamed) {
  const struct {
    std::string_view head;
    std::string_view kind;
  } cases[] = {
      {"\x1f\x8b\x08\x08", "gzip data"},
      {"BZh91AY&SY", "bzip2 data"},
      {"\xff\xfex", "UTF-16 or UTF-32 text"},
      {std::string_view("x\0\n\0", 4), "binary data"},  // UTF-16 without a mark
      {"BZh is a word\n", ""},
      {"Gr\xfc\xdf Gott\n", ""},  // Latin-1
  };
  for (const auto& each : cases) {
    EXPECT_EQ(NonTextKind(each.head), each.kind);
    EXPECT_EQ(TextLines(each.head).has_value(), each.kind.empty());
  }
}

}  // namespace
}  // namespace hs

#include "base/quote.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(Quote, NoOutputEndsItsQuote) {
  for (const char* output : {"a", "⟧a", "a⟦", "a'⟧b⟦'c", "a''⟧⟧b", "'"})
    EXPECT_EQ(HideQuotes("said " + MarkQuote(output) + "; again"), "said (hidden); again") << output;
  EXPECT_EQ(RevealQuotes("⟦x⟧ said " + MarkQuote("'it'")), "⟦x⟧ said 'it'");
}

TEST(Quote, ACutAtEitherEndShowsNothingOfIt) {
  const std::string sentence = "check " + MarkQuote("XXXX") + " said " + MarkQuote("XX") + ".";
  for (std::size_t cut = 0; cut <= sentence.size(); ++cut) {
    EXPECT_FALSE(HideQuotes(sentence.substr(0, cut)).contains('X')) << cut;
    EXPECT_FALSE(HideQuotes(sentence.substr(cut)).contains('X')) << cut;
  }
}

}  // namespace
}  // namespace hs

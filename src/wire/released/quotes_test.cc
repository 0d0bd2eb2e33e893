#include "wire/released/quotes.h"

#include <gtest/gtest.h>

#include "base/quote.h"

namespace hs::released {
namespace {

TEST(ReleasedQuotes, CommandsAndOutputOfOlderBoxesAreFound) {
  for (const char* sentence :
       {"Cause: 3 checks failed, the last: curl -uX ... web: restarted.",
        "Cause: could not be started: X ...",
        "2 health checks in a row failed, the last: sh -c X: exit code 3: X", "web (X: not done within 2 s)",
        "X: killed by signal 9", "the volume a could not be copied: it ended with code 1: X",
        "GET 127.0.0.1:1/?a=X: answered 404", "could not be started: /X: No such file or directory",
        "job a: 1 of 1 tasks done: --reduce: exit 1\nX",
        "address 192.0.2.1: its command ends with exit code 7: X",
        "the test of the copy a of the volume b failed: X"}) {
    EXPECT_TRUE(MayLackQuotes(sentence)) << sentence;
    EXPECT_FALSE(HideQuotes(WithQuotes(sentence)).contains('X')) << sentence;
    EXPECT_EQ(RevealQuotes(WithQuotes(sentence)), sentence);
  }
}

TEST(ReleasedQuotes, SentencesOfThisVersionStay) {
  for (const std::string& sentence :
       {"the last: " + MarkQuote("a") + ": exit code 3: " + MarkQuote("b") + "; again",
        "could not be started: " + MarkQuote("a") + ": No such file or directory"})
    EXPECT_EQ(WithQuotes(sentence), sentence);
}

}  // namespace
}  // namespace hs::released

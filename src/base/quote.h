// Quotes: the parts of a sentence that are a user's command line or a program's output.
//
// The marks travel within the text, so they survive every sentence that is built from it, and boxes of older versions. They are
// resolved where a text leaves the cluster (docs/decisions/quotes-travel-in-sentences.md). Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hs {

inline constexpr std::string_view kHidden = "(hidden)";

// The text between marks. Nothing in it can end the quote. An empty text stays empty.
std::string MarkQuote(std::string_view text);
bool HasQuotes(std::string_view sentence);

struct SentencePart {
  std::string_view text;  // without marks
  bool quoted = false;
};
// A quote that lost one mark to a cut reaches to that end of the sentence.
std::vector<SentencePart> SplitAtQuotes(std::string_view sentence);

// Without the marks.
std::string RevealQuotes(std::string_view sentence);
// With kHidden for each quote.
std::string HideQuotes(std::string_view sentence);

}  // namespace hs

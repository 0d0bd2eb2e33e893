#include "base/quote.h"

#include <algorithm>

namespace hs {
namespace {

// Readable where an older box prints them, and not found in what people write.
constexpr std::string_view kQuoteBegin = "⟦'", kQuoteEnd = "'⟧";

}  // namespace

std::string MarkQuote(std::string_view text) {
  std::string inner = RevealQuotes(text);
  for (const std::string_view bracket : {"⟦", "⟧"}) {
    for (auto at = inner.find(bracket); at != std::string::npos; at = inner.find(bracket, at))
      inner.replace(at, bracket.size(), "|");
  }
  return inner.empty() ? inner : std::string(kQuoteBegin) + inner + std::string(kQuoteEnd);
}

bool HasQuotes(std::string_view sentence) {
  return sentence.contains(kQuoteBegin) || sentence.contains(kQuoteEnd);
}

std::vector<SentencePart> SplitAtQuotes(std::string_view sentence) {
  static_assert(kQuoteBegin.size() == kQuoteEnd.size());
  std::vector<SentencePart> parts;
  for (bool open = false; !sentence.empty();) {
    const std::size_t begin = sentence.find(kQuoteBegin), end = sentence.find(kQuoteEnd);
    const std::size_t mark = std::min({begin, end, sentence.size()});
    if (mark > 0) parts.push_back({sentence.substr(0, mark), open || mark == end});
    open = mark == begin;
    sentence.remove_prefix(std::min(mark + kQuoteEnd.size(), sentence.size()));
  }
  return parts;
}

std::string RevealQuotes(std::string_view sentence) {
  std::string out;
  for (const SentencePart& part : SplitAtQuotes(sentence)) out += part.text;
  return out;
}

std::string HideQuotes(std::string_view sentence) {
  std::string out;
  for (const SentencePart& part : SplitAtQuotes(sentence)) out += part.quoted ? kHidden : part.text;
  return out;
}

}  // namespace hs

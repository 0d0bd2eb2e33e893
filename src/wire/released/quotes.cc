#include "wire/released/quotes.h"

#include <algorithm>

#include "base/quote.h"

namespace hs::released {
namespace {

constexpr auto kNowhere = std::string_view::npos;

// What follows the command of a health check, and what may stand before it.
constexpr std::string_view kAfterCheck[] = {": exit code ", ": not done within ", ": killed by signal "};
constexpr std::string_view kBeforeCheck[] = {"failed, the last: ", "the restarted agent: "};

// A quote begins behind `then`, where that follows `words`.
struct QuoteLead {
  std::string_view words;
  std::string_view then;
};
constexpr QuoteLead kQuoteLeads[] = {{"ends with exit code ", ": "},
                                     {"it ended with code ", ": "},
                                     {"the test of the cop", " failed: "},
                                     {"--reduce: ", ""},
                                     {"can start the command: ", ""},
                                     {" gets no tasks: ", ""},
                                     {"GET ", "?"}};

constexpr std::string_view kNotStarted = "could not be started: ";
constexpr std::string_view kAfterProgram[] = {": No such file", ": Permission denied", ": Exec format",
                                              ": executable file not found"};

// An incident's summary cuts a long cause, and with it the words that follow a command.
constexpr std::string_view kCut = " ...";

// From the first quote to the end of the last one.
struct QuotedRange {
  std::size_t begin = kNowhere;
  std::size_t end = 0;
  void Add(std::size_t from, std::size_t to) {
    if (from >= to) return;
    begin = std::min(begin, from);
    end = std::max(end, to);
  }
};

std::size_t Behind(std::string_view text, std::string_view words, std::size_t from = 0) {
  const std::size_t at = text.find(words, from);
  return at == kNowhere ? at : at + words.size();
}

std::string WithQuote(std::string_view text) {
  QuotedRange range;
  for (const std::string_view after : kAfterCheck) {
    const std::size_t at = text.find(after, 1);  // at 0 it follows a marked quote
    if (at == kNowhere) continue;
    std::size_t begin = kNowhere;
    for (const std::string_view before : kBeforeCheck) begin = std::min(begin, Behind(text, before));
    range.Add(begin < at ? begin : 0, text.size());
  }
  if (const std::size_t cut = text.rfind(kCut); cut != kNowhere) {
    for (const std::string_view before : kBeforeCheck) range.Add(Behind(text, before), cut);
    range.Add(Behind(text, kNotStarted), cut);
  }
  for (const auto& [words, then] : kQuoteLeads)
    range.Add(Behind(text, then, Behind(text, words)), text.size());
  for (const std::string_view after : kAfterProgram) {
    const std::size_t begin = Behind(text, kNotStarted);
    if (begin == kNowhere || !text.contains(after)) continue;
    const bool of_mount =
        text.substr(begin).starts_with("mounting ") || text.substr(begin).starts_with("volume ");
    if (!of_mount) range.Add(begin, text.rfind(after));
  }
  if (range.begin == kNowhere) return std::string(text);
  return std::string(text.substr(0, range.begin)) +
         MarkQuote(text.substr(range.begin, range.end - range.begin)) + std::string(text.substr(range.end));
}

}  // namespace

bool MayLackQuotes(std::string_view text) {
  const auto has = [text](std::string_view words) { return text.contains(words); };
  return has(kNotStarted) || (has(kCut) && std::ranges::any_of(kBeforeCheck, has)) ||
         std::ranges::any_of(kAfterCheck, has) || std::ranges::any_of(kQuoteLeads, has, &QuoteLead::words);
}

std::string WithQuotes(std::string_view sentence) {
  std::string out;
  for (const SentencePart& part : SplitAtQuotes(sentence))
    out += part.quoted ? MarkQuote(part.text) : WithQuote(part.text);
  return out;
}

}  // namespace hs::released

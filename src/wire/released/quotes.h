// Finds the commands and the output in sentences of released versions, which mark no quotes (base/quote.h).
#pragma once

#include <string>
#include <string_view>

namespace hs::released {

// False: WithQuotes() changes no sentence within this text.
bool MayLackQuotes(std::string_view text);

// Where the end of a quote is not known, it reaches to the end of the sentence. Marked quotes stay as they are.
std::string WithQuotes(std::string_view sentence);

}  // namespace hs::released

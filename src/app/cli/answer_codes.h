// The reason codes in the API's answers.
#pragma once

#include "app/cli/context.h"
#include "app/cli/words.h"
#include "base/reason.h"

namespace hs {

// `sentence`: the key of the object's sentence, which is all that a released version sends.
ReasonCode CodeIn(const json::value& object, const char* sentence);
ReasonCode CodeOfError(const HttpReply& reply);

}  // namespace hs

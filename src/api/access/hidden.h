// Passwords in what people wrote for their services: which words are such, and stacks without them.
//
// Environment variables are where most images want their passwords. A person who looks at a service seldom needs them, and
// whoever looks over the shoulder or reads a log must not get them. Guessed by names and by what values look like, so
// rather one too many than one too few.
//
// A stack that was read in this way can be sent back: what is hidden in it stays what it is.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/passwords.h"
#include "base/quote.h"
#include "base/result.h"
#include "core/model/workload.h"

namespace hs {

void AddPasswordsOf(const ServiceSpec& spec, Passwords& passwords);

enum class Hide : std::uint8_t {
  kSecrets,  // what looks like one
  kValues,   // of all environment variables, with all commands and the queries of addresses
};
// Also where the value of a hidden variable stands in a command.
void HideSecrets(ServiceSpec& spec, Hide hide = Hide::kSecrets);
void HideSecrets(StackSpec& stack, Hide hide = Hide::kSecrets);

// Puts back into `asked` what HideSecrets took out of `present`. An error names what was never there.
Result<void> RestoreSecrets(const StackSpec& present, StackSpec& asked);

}  // namespace hs

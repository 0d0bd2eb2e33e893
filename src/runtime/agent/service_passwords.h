// Removes passwords from the quotes (base/quote.h) in what replicas and backups report, before any other part sees them.
#pragma once

#include <string>

#include "core/model/notes.h"
#include "runtime/crypto/identity.h"

namespace hs {

// Those in the service's variables and commands, and the secrets that it mounts.
void HideServicePasswords(const ServiceSpec& spec, const Documents& documents, const Identity& identity,
                          std::string& sentence);

}  // namespace hs

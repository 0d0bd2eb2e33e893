// Hosts whose requests all go to one backend, whatever their path and client. A door routes them with one look-up.
//
// Such a request skips every later request rule of its frontend. So a host is left out wherever one of them could apply.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

// False while a rule concerns the requests of every host.
bool AllowsWholeHosts(const DoorTable& table);

// Host -> backend, as in RoutesOf. `secure`: for the door that speaks HTTPS.
Routes WholeHostsOf(const DoorTable& table, bool secure);
std::string WholeHostsPath(const DoorConfig& config, bool secure);

}  // namespace hs

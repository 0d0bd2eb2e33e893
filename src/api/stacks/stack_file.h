// A stack as the text of a compose file, which wire/compose reads back to the same stack. Pure.
//
// The text has what the images said (command, variables, user, health check), since a stack does not tell that from what its
// file said. What came from beside the file is named by its digest under `x-stored` (wire/compose/stored_reader.h). Secrets are
// external. The same stack always gives the same bytes.
//
// A stack that was sent as JSON may hold what no compose key says. The text lacks that, and a plan of it shows the difference.
#pragma once

#include <string>

#include "core/model/workload.h"

namespace hs {

std::string StackFileText(const StackSpec& stack);

// [ADDRESS:]PUBLISHED[:TARGET][/udp]
std::string PortText(const PublishedPort& port);

}  // namespace hs

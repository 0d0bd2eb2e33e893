// Asks a registry by HEAD what a tag stands for (OCI distribution specification). Docker Hub does not count that as a pull.
//
// skopeo sends no HEAD, so this uses curl, and no log-in. Blocks.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "runtime/image/reference.h"

namespace hs {

// A zero digest: only skopeo can tell, as with a private image, a private CA or a registries.conf that redirects.
// An error (kReconnect): the registry answers 429, or 500 and above.
Result<Digest> CheckTag(const ImageName& name);

}  // namespace hs

// `x-stored`: what a deploy has sent to the cluster before, by its digest. `homeostat config --deployed` writes it.
#pragma once

#include <string>

#include "wire/compose/draft.h"

namespace hs::compose {

// Of a service: `bundle`, `image`, `hostname`. The image's digest goes to ContainerSpec::digest (runtime/image/stored.h).
void ReadStoredService(Draft& draft, const Spot& spot);

// Of an entry of `volumes`. `secret` goes to Mount::secret, and `from_image` to Mount::source.
void ReadStoredMount(Reader& reader, const Spot& spot, Mount& mount);

// The kind of an entry of the type x-stored, or what does not go with its `type`. False: there is a problem.
bool FinishStoredMount(Reader& reader, const Spot& spot, const std::string& type, Mount& mount);

// `x-variable` of a secret, which x-stored has too.
void ReadSecretVariable(Reader& reader, const Spot& spot, Mount& mount);

}  // namespace hs::compose

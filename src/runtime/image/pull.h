// Takes an image of a registry from the cluster where the stack has it already, and else from the registry. Blocks.
//
// A pinned digest and `pull_policy: never` ask no registry then. A tag is checked by HEAD. While the registry is unavailable
// the stack keeps its image, except with `pull_policy: always`. A registry that denies access or lacks the tag is an error.
#pragma once

#include <string>
#include <vector>

#include "api/stacks/pulled_images.h"
#include "runtime/image/bring.h"

namespace hs {

struct ImageRequest {
  const ImageName& name;
  const ImageSource& source;
  const WantedVariants& wanted;
  std::string level;  // as for ImageFetcher::FromRegistry
};

struct PullOutcome {
  std::vector<FetchedImage> variants;  // sorted by architecture; not empty
  PulledImage record;
  std::string unchecked;  // why the registry did not confirm it; empty: it did, or need not
};

Result<PullOutcome> PullImage(const ImageRequest& request, const LocalImages& local_images,
                              ImageFetcher& fetcher);

}  // namespace hs

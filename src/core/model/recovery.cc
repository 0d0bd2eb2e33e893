#include "core/model/recovery.h"

#include <set>

namespace hs {

bool IsDrill(const Documents& documents) { return DrillNote().In(documents).has_value(); }

std::vector<Digest> BundlesOf(const SavedCluster& saved) {
  std::set<Digest> bundles;
  for (const SavedStack& stack : saved.stacks) {
    for (const ServiceSpec& service : stack.spec.services) {
      for (const Digest& digest : CodeOf(service)) bundles.insert(digest);
    }
  }
  for (const SecretDoc& secret : saved.secrets) {
    const Document document{.body = secret};
    if (const auto image = TypedNote<PushedImage>::Read(&document))
      bundles.insert(image->layers.begin(), image->layers.end());
  }
  return {bundles.begin(), bundles.end()};
}

}  // namespace hs

// Keeps a replica that stops before its new version starts serving until this box has fetched and unpacked that version.
//
// The wait ends early if the new version does not fit on the disk, since the old one's layers may be what is in the way.
#include <algorithm>

#include "core/worker/supervisor.h"

namespace hs {
namespace {

// The order to stop may arrive before the document that describes the new version.
constexpr Duration kDocumentPatience = 10s;
constexpr Duration kDocumentLookPause = 50ms;
constexpr Duration kImageAskPause = 2s;
// A drain must not wait for ever behind a download or a disk that hangs.
constexpr Duration kImagePatience = 10min;

}  // namespace

bool Supervisor::AwaitsNewImage(Now now, Own& own) {
  if (own.stop_survivor != own.status.id || !IsRoutable(own.status)) return false;
  const auto found = rules_.versions.find(own.spec.name);
  const bool is_known = found != rules_.versions.end() && found->second.hash == own.stops_for;
  if (own.stops_for && !is_known && now.mono < own.stops_for_since + kDocumentPatience) {
    own.image_wait = {.until = now.mono + kDocumentLookPause};
    return true;
  }
  if (found == rules_.versions.end()) return false;
  const auto& [version, spec, box] = found->second;
  std::vector<Digest> missing = CodeOf(*spec);
  if ((box && box != self_) || missing.empty() || missing == CodeOf(own.spec)) return false;
  ImageWait& wait = own.image_wait;
  if (wait.version != version) wait = {version, now.mono + kImagePatience, now.mono};
  if (now.mono >= wait.until) return false;
  std::erase_if(missing, [&](const Digest& digest) { return bundles_.contains(digest); });
  if (missing.empty()) {
    wait.ask_at = kNever;
    if (spec->container && !std::exchange(wait.is_unpacking, true))
      outputs_.emplace_back(UnpackImage{version, spec});
    return spec->container.has_value();
  }
  if (wait.ask_at == kNever || now.mono >= wait.ask_at) {
    wait.ask_at = now.mono + kImageAskPause;
    for (const Digest& digest : missing) outputs_.emplace_back(NeedBundle{digest});
  }
  return true;
}

void Supervisor::Apply(Now now, const ImageUnpacked& input) {
  for (auto& [id, own] : owns_) {
    if (own.image_wait.version == input.version) own.image_wait.until = now.mono;
  }
}

void Supervisor::StopAwaitingBundle(Now now, const Digest& digest) {
  for (const auto& [service, wanted] : rules_.versions) {
    if (std::ranges::count(CodeOf(*wanted.spec), digest) > 0) Apply(now, ImageUnpacked{wanted.hash});
  }
}

}  // namespace hs

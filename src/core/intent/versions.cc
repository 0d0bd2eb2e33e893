#include "core/intent/versions.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/numbers.h"
#include "core/model/notes.h"
#include "core/model/recovery.h"
#include "core/model/rerun.h"

namespace hs {
namespace {

// Settles each version after those that it follows. Of a circle, one counts as it stands.
class Settler {
 public:
  Settler(const Documents& documents, RevisionId revision, std::vector<ServiceSpec>& specs,
          const ReplaceVersion& replace)
      : documents_(documents),
        revision_(std::move(revision)),
        specs_(specs),
        replace_(replace),
        begun_(specs.size()) {}

  void Settle(std::size_t index) {
    if (begun_[index]) return;
    begun_[index] = true;
    ServiceSpec& spec = specs_[index];
    MarkSecrets(documents_, spec, revision_);
    const SecretDoc* passwords = spec.bus ? FindSecret(documents_, BusSecretOf(revision_.stack)) : nullptr;
    spec.follows = passwords == nullptr ? 0 : passwords->mark.Prefix64();
    const RunDoc* run = RunOf(documents_, spec.name);
    spec.run = run == nullptr || IsRerun(*run) == spec.cron.has_value()
                   ? 0
                   : static_cast<std::uint64_t>(run->due_ms);
    for (const Dependency& dependency : spec.depends_on) {
      const auto other = std::ranges::find(specs_, dependency.service, &ServiceSpec::name);
      if (!dependency.restart || other == specs_.end()) continue;
      Settle(static_cast<std::size_t>(other - specs_.begin()));
      spec.follows = CombineHash(spec.follows, HashOf(*other).value);
    }
    if (replace_) replace_(spec);
  }

 private:
  const Documents& documents_;
  const RevisionId revision_;
  std::vector<ServiceSpec>& specs_;
  const ReplaceVersion& replace_;
  std::vector<bool> begun_;
};

}  // namespace

std::vector<ServiceSpec> VersionsOf(const Documents& documents, const StackSpec& revision,
                                    std::uint64_t number, const ReplaceVersion& replace) {
  std::vector<ServiceSpec> versions = WithNumbers(documents, revision);
  if (IsDrill(documents)) {
    for (ServiceSpec& spec : versions) {
      for (NetworkUse& use : spec.networks) use.internal = true;
    }
  }
  Settler settler(documents, {revision.name, number}, versions, replace);
  for (std::size_t i = 0; i < versions.size(); ++i) settler.Settle(i);
  return versions;
}

std::vector<ServiceSpec> VersionsOf(const Documents& documents, const Revision& revision,
                                    const ReplaceVersion& replace) {
  return VersionsOf(documents, revision.spec(), revision.number, replace);
}

bool AreTheSame(const Documents& documents, const Revision& a, const Revision& b) {
  const auto without_restarts = [](ServiceSpec& spec) { spec.generation = 0; };
  return std::ranges::equal(a.spec().services, b.spec().services, {}, &ServiceSpec::replicas,
                            &ServiceSpec::replicas) &&
         VersionsOf(documents, a, without_restarts) == VersionsOf(documents, b, without_restarts);
}

const RunDoc* RunOf(const Documents& documents, const std::string& service) {
  const auto it = documents.find(RunKey(service));
  return it == documents.end() ? nullptr : std::get_if<RunDoc>(&it->second.body);
}

const FallbackDoc* FallbackOf(const Documents& documents, const std::string& service) {
  const auto it = documents.find(FallbackKey(service));
  return it == documents.end() ? nullptr : std::get_if<FallbackDoc>(&it->second.body);
}

}  // namespace hs

// What the services of a revision run: the version follows from the stack's document and from others.
//
// Like a recipe with "as in the last edition" in it: it says what to cook only together with that edition. The text of a
// secret, the versions of services that it restarts with, and a version that failed all count.
//
// Pure functions over the documents.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/intent/desired.h"

namespace hs {

// Puts another version in the place of the one that the revision has.
using ReplaceVersion = std::function<void(ServiceSpec&)>;

// In the order of the revision, with one for each number (numbers.h). HashOf each is what its replicas report.
// `number`: of the revision, which may have kept secrets (notes.h).
std::vector<ServiceSpec> VersionsOf(const Documents& documents, const StackSpec& revision,
                                    std::uint64_t number, const ReplaceVersion& replace = {});
std::vector<ServiceSpec> VersionsOf(const Documents& documents, const Revision& revision,
                                    const ReplaceVersion& replace = {});

// Whether two revisions differ in restarts at most.
bool AreTheSame(const Documents& documents, const Revision& a, const Revision& b);

// How far the schedule of this service has come, or null.
const RunDoc* RunOf(const Documents& documents, const std::string& service);

// The note that a version of this service failed, or null.
const FallbackDoc* FallbackOf(const Documents& documents, const std::string& service);

}  // namespace hs

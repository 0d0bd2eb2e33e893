// Computes the version of each service in a revision, from the stack's document and related documents.
//
// A version also depends on the values of its secrets, on the versions of the services that it restarts with,
// and on whether a version has failed. In a drill, all its networks are internal (core/model/recovery.h).
//
// Pure functions over the documents.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/intent/desired.h"

namespace hs {

// A callback that may replace a service's spec from the revision with another version.
using ReplaceVersion = std::function<void(ServiceSpec&)>;

// Returns the effective spec of each of the revision's services, in order. A service with numbered replicas
// has one spec for each replica (numbers.h). A replica reports the hash of its spec (HashOf) as its version.
// `number` is the revision's number, which selects the secret values saved for it (notes.h).
std::vector<ServiceSpec> VersionsOf(const Documents& documents, const StackSpec& revision,
                                    std::uint64_t number, const ReplaceVersion& replace = {});
std::vector<ServiceSpec> VersionsOf(const Documents& documents, const Revision& revision,
                                    const ReplaceVersion& replace = {});

// Returns whether two revisions are equal apart from `restart` commands.
bool AreTheSame(const Documents& documents, const Revision& a, const Revision& b);

// Returns the document that records the service's latest scheduled run, or null.
const RunDoc* RunOf(const Documents& documents, const std::string& service);

// Returns the record that a version of this service failed, or null if there is none.
const FallbackDoc* FallbackOf(const Documents& documents, const std::string& service);

}  // namespace hs

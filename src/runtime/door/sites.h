// Hosts that the door serves over HTTPS: their certificates, and what plain HTTP says of them.
//
// A host without a certificate is served over plain HTTP until it has one. From then on plain HTTP only leads to
// HTTPS, and answers certificate authorities. The caller has checked that each certificate fits its key: HAProxy
// would refuse them all for one that does not.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/model/door.h"
#include "runtime/door/config.h"

namespace hs {

// Lines of a door's frontend, once txn.host and txn.path are set: proofs for authorities, wildcard hosts, the way from HTTP
// to HTTPS, and HSTS. `secure`: the frontend speaks HTTPS.
std::string RenderSites(const DoorTable& table, const DoorConfig& config, bool secure);

// DoorConfig::sites_mark: one hash of the hosts, and one of their certificates.
std::string MarkOf(const DoorSites& sites);
// A configuration with the mark of `sites` in place of its own, if it was rendered for the same hosts; else unchanged.
std::string WithRenewals(std::string rendered, const DoorSites& sites);
// The file of a host's certificate, which is also HAProxy's name for it.
std::string SitePath(const DoorConfig& config, const std::string& host);

// Host -> thumbprint, of hosts whose certificates come by ACME.
Routes AcmeOf(const DoorTable& table, const DoorSites& sites);
// Host -> https://HOST, with the port where it is not the usual one.
Routes SecureOf(const DoorTable& table, const DoorSites& sites, const DoorConfig& config);
// Host -> seconds.
Routes HstsOf(const DoorTable& table);

// Writes the certificates and their list, and removes those of other hosts.
Result<void> WriteSites(const DoorConfig& config, const DoorSites& sites);

}  // namespace hs

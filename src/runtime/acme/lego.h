// Orders whose proof is a record in DNS (RFC 8555, section 8.4), with lego: Debian keeps it, and it knows the providers' APIs.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "runtime/acme/acme.h"

namespace hs {

using DnsSettings = std::vector<std::pair<std::string, std::string>>;

// Lines of NAME=VALUE, as in an env file. An error names the line and never its text.
Result<DnsSettings> ReadDnsSettings(std::string_view text);

// Writes account and settings into `folder`, and returns the command. The settings are in no process's arguments.
Result<std::vector<std::string>> PrepareLego(const AcmeOrder& order, const std::string& folder);
// The certificate, those above it, and its key.
std::string CertificateOfLego(const AcmeOrder& order, const std::string& folder);

// Why a run failed, from what it printed: lego ends with 1 whatever went wrong. Values of the settings are left out.
OrderFailure FailureOfLego(const std::string& output, const AcmeOrder& order);

}  // namespace hs

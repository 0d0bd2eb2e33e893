// Orders whose proof is a record in DNS (RFC 8555, section 8.4), with lego: Debian keeps it, and it knows the providers' APIs.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "runtime/certificates/acme.h"

namespace hs {

using DnsSettings = std::vector<std::pair<std::string, std::string>>;

// Lines of NAME=VALUE, as in an env file. An error names the line and never its text.
Result<DnsSettings> ReadDnsSettings(std::string_view text);

// What is wrong where this box's lego has no help for the provider. Empty: it has, or lego is missing or does not answer.
// Blocks for a moment. Debian's lego also has help for providers that it lacks: only a run shows those.
std::string CheckProviderName(const std::string& provider);
// The command that prints that help.
std::vector<std::string> HelpOfLego(const std::string& provider);
// From the output of any run of lego. Empty: it does not say that it lacks the provider.
std::string UnknownProviderIn(const std::string& output, const std::string& provider);

// Writes account and settings into `folder`, and returns the command, whose last word is lego's verb. The settings are in no
// process's arguments.
Result<std::vector<std::string>> PrepareLego(const AcmeOrder& order, const std::string& folder);
// The certificate, those above it, and its key.
std::string CertificateOfLego(const AcmeOrder& order, const std::string& folder);

// Why a run failed, from what it printed: lego ends with 1 whatever went wrong. Values of the settings are left out.
OrderFailure FailureOfLego(const std::string& output, const AcmeOrder& order);

}  // namespace hs

// Orders whose proof is a record in DNS (RFC 8555, section 8.4), with lego: Debian keeps it, and it knows the providers' APIs.
#pragma once

#include <cstdint>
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

// Release 4 takes its options before the verb. Release 5 takes them behind it, and has no `renew`.
enum class LegoRelease : std::uint8_t { k4, k5 };
// From the output of `lego --help`: Debian's build calls its version "dev".
LegoRelease ReleaseOfLego(const std::string& help);
// The words behind `lego` that order a certificate.
std::vector<std::string> ArgumentsOfLego(const AcmeOrder& order, const DnsSettings& settings,
                                         const std::string& folder, LegoRelease release);

// Writes account and settings into `folder`, and returns the command. The settings are in no process's arguments.
Result<std::vector<std::string>> PrepareLego(const AcmeOrder& order, const std::string& folder,
                                             LegoRelease release);
// The certificate, those above it, and its key.
std::string CertificateOfLego(const AcmeOrder& order, const std::string& folder);

// Why a run failed, from what it printed: lego ends with 1 whatever went wrong. Values of the settings are left out.
OrderFailure FailureOfLego(const std::string& output, const AcmeOrder& order);

}  // namespace hs

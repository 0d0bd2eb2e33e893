// Certificates from an authority, by ACME (RFC 8555), with uacme: Debian keeps it, and it is 300 KB.
//
// The authority asks for proof over plain HTTP at the host itself, so at some door of the cluster. What a door answers
// follows from the account's key alone (haproxy/sites.h): nothing has to be told to the doors for an order. With a
// provider of DNS, lego makes the order for the same account (lego.h).
#pragma once

#include <boost/asio/awaitable.hpp>
#include <expected>
#include <string>

#include "core/certificates/certificates.h"

namespace hs {

struct AcmeOrder {
  std::string directory;    // each order has a folder of its own in it while it runs
  std::string server;       // URL of the authority's directory
  std::string account_key;  // PEM, P-256
  std::string host;
  std::string dns_provider{};  // as lego names it; empty: the doors give the proof
  std::string dns_settings{};  // for that provider (lego.h)
};

// The certificate, those above it, and its key: PEM text. An account that the authority does not know is made.
boost::asio::awaitable<std::expected<std::string, OrderFailure>> OrderCertificate(AcmeOrder order);

// Why this box could not make the order with its provider of DNS: lego is missing, or lacks the provider. Empty: no such
// cause shows. It orders nothing, and changes no record.
boost::asio::awaitable<std::string> CheckDnsProvider(AcmeOrder order);

// Why a run of uacme failed, from what it printed with -vvv: uacme ends with 2 whatever went wrong.
OrderFailure FailureOfAcme(const std::string& output);

// What uacme printed, as one line for people: the authority's explanation if there is one.
std::string ExplainAcme(const std::string& output);

}  // namespace hs

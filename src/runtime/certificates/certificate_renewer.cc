#include "runtime/certificates/certificate_renewer.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <filesystem>
#include <utility>

#include "core/model/hosts.h"
#include "runtime/certificates/acme.h"
#include "runtime/crypto/certificates.h"

namespace hs {
namespace {

constexpr const char* kAccountSecret = "acme.account";
constexpr Duration kAccountAgain = 30s;
constexpr Duration kDoorsHear = 5s;
constexpr Duration kGoodProviderAgain = 1h;
constexpr Duration kBadProviderAgain = 1min;

std::string SecretOf(const DoorService& service, const std::string& host) {
  return service.tls.certificate == kCertificateAuto ? IssuedSecretOf(host) : service.tls.certificate;
}

struct Site {
  std::string host;
  const DoorService* service;
};

std::vector<Site> SitesOf(const DoorTable& table) {
  std::vector<Site> sites;
  for (const DoorService& service : table.services) {
    if (service.tls.certificate.empty()) continue;
    for (HttpRoute& route : AllRoutes(service.http, service.more_routes)) {
      const bool known = std::ranges::find(sites, route.host, &Site::host) != sites.end();
      if (!route.host.empty() && !known) sites.push_back({std::move(route.host), &service});
    }
  }
  return sites;
}

}  // namespace

CertificateRenewer::CertificateRenewer(boost::asio::io_context& io, std::string directory, std::string server,
                                       Cluster cluster, std::function<void(DoorSites)> apply)
    : io_(io),
      directory_(std::move(directory)),
      server_(std::move(server)),
      cluster_(std::move(cluster)),
      apply_(std::move(apply)) {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);  // orders of an agent that was killed
}

CertificateRenewer::~CertificateRenewer() { *alive_ = false; }

const CertificateRenewer::Known* CertificateRenewer::Look(const std::string& secret,
                                                          const std::string& host) {
  const SecretDoc* document = cluster_.find(secret);
  if (document == nullptr) {
    known_.erase(host);
    return nullptr;
  }
  Known& known = known_[host];
  if (known.mark == document->mark) return &known;
  known = {.mark = document->mark, .text = {}, .span = {}, .error = {}};
  Result<std::string> text = cluster_.open(*document);
  if (!text) known.mark = {};  // its key may come yet
  const auto span = text ? CheckSiteCertificate(*text, host, 0) : std::unexpected(text.error());
  if (span) {
    known.text = std::move(*text);
    known.span = *span;
  } else {
    known.error = "the certificate " + span.error().message;
  }
  return &known;
}

void CertificateRenewer::Step(Time now, WallMs wall_ms, const DoorTable& table, bool orders) {
  DoorSites sites;
  const auto report = [&](const std::string& host, std::string message) {
    sites.problems.push_back({std::move(message), {ReasonCode::kCertificate, host}});
  };
  std::vector<std::string> by_acme;
  std::map<std::string, CertificateClerk::Span> held;
  const std::vector<Site> routed = SitesOf(table);
  for (const auto& [host, service] : routed) {
    const bool automatic = service->tls.certificate == kCertificateAuto;
    if (automatic) by_acme.push_back(host);
    const Known* known = Look(SecretOf(*service, host), host);
    if (known == nullptr) {
      if (!automatic)
        report(host, "no certificate for " + host + ": the secret " + SecretOf(*service, host) + " is gone");
      continue;
    }
    if (!known->error.empty()) {
      report(host, host + ": " + known->error);
      continue;
    }
    if (known->span.until_ms <= wall_ms) report(host, host + ": the certificate has ended");
    if (automatic) held[host] = {known->span.from_ms, known->span.until_ms};
    sites.certificates.emplace(host, known->text);
  }
  std::erase_if(known_, [&](const auto& known) {
    return std::ranges::find(routed, known.first, &Site::host) == routed.end();
  });
  std::erase_if(wanted_since_,
                [&](const auto& wanted) { return std::ranges::count(by_acme, wanted.first) == 0; });
  for (const std::string& host : by_acme) wanted_since_.try_emplace(host, now);
  for (const auto& [host, failure] : std::exchange(ended_, {})) clerk_.Ended(now, host, failure);
  if (!by_acme.empty()) {
    LookAtAccount(now);
    sites.thumbprint = thumbprint_;
  }
  if (orders && !by_acme.empty()) {
    BeginOrders(now, wall_ms, table, held);
    for (const std::string& host : by_acme) {
      for (std::string& trouble : clerk_.Troubles({host})) report(host, std::move(trouble));
    }
    // A host with a certificate has no order for weeks, which would show that its new provider is unknown.
    for (const auto& [host, service] : routed) {
      if (service->tls.dns.empty() || !held.contains(host) || !clerk_.Troubles({host}).empty()) continue;
      if (const std::string& failure = CheckProvider(now, host, service->tls.dns); !failure.empty())
        report(host, host + ": the certificate cannot be renewed: " + failure);
    }
  }
  apply_(std::move(sites));
}

void CertificateRenewer::LookAtAccount(Time now) {
  const SecretDoc* account = cluster_.find(kAccountSecret);
  const Digest mark = account == nullptr ? Digest{} : account->mark;
  if (mark == account_mark_) return;
  account_mark_ = mark;
  account_key_ = account == nullptr ? "" : cluster_.open(*account).value_or("");
  thumbprint_ = ThumbprintOf(account_key_).value_or("");
  account_since_ = now;
}

// The authority may ask any door for the proof, so account and host must have reached all of them.
void CertificateRenewer::BeginOrders(Time now, WallMs wall_ms, const DoorTable& table,
                                     const std::map<std::string, CertificateClerk::Span>& held) {
  if (thumbprint_.empty() || account_key_ == closed_key_) {
    if (now < account_asked_ + kAccountAgain) return;
    account_asked_ = now;
    return cluster_.keep(kAccountSecret, GenerateKeyPem(), [](const std::string&) {});
  }
  std::vector<std::string> hosts;
  for (const auto& [host, since] : wanted_since_) {
    if (now >= std::max(since, account_since_) + kDoorsHear) hosts.push_back(host);
  }
  const std::vector<Site> sites = SitesOf(table);
  while (const auto host = clerk_.Next(now, wall_ms, hosts, held))
    Order(*host, std::ranges::find(sites, *host, &Site::host)->service->tls);
}

const std::string& CertificateRenewer::CheckProvider(Time now, const std::string& host,
                                                     const std::string& provider) {
  ProviderCheck& check = providers_[provider];
  if (now < check.next || thumbprint_.empty()) return check.failure;
  check.next = kNever;
  boost::asio::co_spawn(
      io_,
      [this, alive = alive_, now, provider,
       order =
           AcmeOrder{directory_, server_, account_key_, host, provider}]() -> boost::asio::awaitable<void> {
        const std::string failure = co_await CheckDnsProvider(order);
        if (*alive)
          providers_[provider] = {now + (failure.empty() ? kGoodProviderAgain : kBadProviderAgain), failure};
      },
      boost::asio::detached);
  return check.failure;
}

void CertificateRenewer::Order(const std::string& host, const RouteTls& tls) {
  Result<std::string> settings = std::string();
  if (!tls.dns_keys.empty()) {
    const SecretDoc* secret = cluster_.find(tls.dns_keys);
    settings = secret == nullptr ? BadInput("it is gone") : cluster_.open(*secret);
  }
  if (!settings) {
    const std::string why = "the secret " + tls.dns_keys + " cannot be used: " + settings.error().message;
    ended_.emplace_back(host, OrderFailure{why, OrderFailure::Kind::kUnavailable});
    return;
  }
  boost::asio::co_spawn(
      io_,
      [this, alive = alive_, host, key = account_key_, provider = tls.dns,
       text = *settings]() -> boost::asio::awaitable<void> {
        AcmeOrder order{directory_, server_, key, host, provider, text};
        const auto pem = co_await OrderCertificate(std::move(order));
        if (!*alive) co_return;
        if (!pem) {
          if (pem.error().kind == OrderFailure::Kind::kAccountClosed && key == account_key_)
            closed_key_ = key;
          ended_.emplace_back(host, pem.error());
        } else if (const auto good = CheckSiteCertificate(*pem, host, 0); !good) {
          ended_.emplace_back(host, OrderFailure{"what the authority sent " + good.error().message});
        } else {
          cluster_.keep(IssuedSecretOf(host), *pem, [this, alive, host](const std::string& error) {
            if (*alive) ended_.emplace_back(host, OrderFailure{error});
          });
        }
      },
      boost::asio::detached);
}

}  // namespace hs

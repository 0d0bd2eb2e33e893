#include "core/box/box_certificates.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/certificates/expiry.h"
#include "core/intent/keys.h"
#include "core/model/hosts.h"
#include "core/model/recovery.h"
#include "core/model/self_signed.h"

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
      const auto known = std::ranges::find(sites, route.host, &Site::host);
      if (known == sites.end()) {
        if (!route.host.empty()) sites.push_back({std::move(route.host), &service});
      } else if (IsSelfSigned(known->service->tls)) {
        known->service = &service;
      }
    }
  }
  return sites;
}

}  // namespace

const BoxCertificates::Known* BoxCertificates::Look(const Turn& turn, const std::string& secret,
                                                    const std::string& host) {
  const SecretDoc* document = turn.Secret(secret);
  if (document == nullptr) {
    known_.erase(host);
    return nullptr;
  }
  Known& known = known_[host];
  if (known.mark == document->mark) return &known;
  known = {.mark = document->mark, .text = {}, .span = {}, .error = {}};
  Result<std::string> text = turn.facts.Open(*document);
  if (!text) known.mark = {};  // its key may come yet
  const auto span = text ? turn.facts.SpanOf(*text, host) : std::unexpected(text.error());
  if (span) {
    known.text = std::move(*text);
    known.span = *span;
  } else {
    known.error = "the certificate " + span.error().message;
  }
  return &known;
}

void BoxCertificates::Step(const Turn& turn) {
  const Time now = turn.now.mono;
  DoorSites sites;
  const auto report = [&](const std::string& host, std::string message, const char* state = "") {
    sites.problems.push_back({std::move(message), {ReasonCode::kCertificate, host, state}});
  };
  std::vector<std::string> by_acme;
  std::map<std::string, CertificateClerk::Span> held;
  const std::vector<Site> routed = SitesOf(*table_);
  for (const auto& [host, service] : routed) {
    const bool automatic = service->tls.certificate == kCertificateAuto;
    if (automatic) by_acme.push_back(host);
    const Known* known = Look(turn, SecretOf(*service, host), host);
    if (known == nullptr) {
      if (!automatic)
        report(host, "no certificate for " + host + ": the secret " + SecretOf(*service, host) + " is gone");
      continue;
    }
    if (!known->error.empty()) {
      report(host, host + ": " + known->error);
      continue;
    }
    if (const WallMs now_ms = turn.MedianNow().wall_ms; known->span.until_ms <= now_ms) {
      report(host, host + ": the certificate has expired");
    } else if (IsCertificateExpiring(known->span.from_ms, known->span.until_ms, now_ms)) {
      report(host, host + ": the certificate expires soon", kCertificateStillValid);
    }
    if (automatic) held[host] = known->span;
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
    LookAtAccount(turn);
    sites.thumbprint = thumbprint_;
  }
  if (turn.node.following().controller == turn.self && !by_acme.empty() &&
      !IsDrill(turn.node.AllDocuments())) {
    RecordDeploys(turn);
    BeginOrders(turn, held);
    for (const std::string& host : by_acme) {
      for (std::string& trouble : clerk_.Troubles({host}))
        sites.problems.push_back(
            {std::move(trouble),
             {ReasonCode::kCertificate, host, std::to_string(NextAttemptMs(turn, host))}});
    }
    // A host with a certificate has no order for weeks, which would show that its new provider is unknown.
    for (const auto& [host, service] : routed) {
      if (service->tls.dns.empty() || !held.contains(host) || !clerk_.Troubles({host}).empty()) continue;
      if (const std::string& failure = CheckProvider(turn, host, service->tls.dns); !failure.empty())
        report(host, host + ": the certificate cannot be renewed: " + failure, kCertificateStillValid);
    }
  }
  if (sites == told_) return;
  if (sites.problems != told_.problems) turn.news.emplace_back(SiteTroubles{sites.problems});
  turn.Do(SecureDoor{told_ = std::move(sites)});
}

// A deploy that changes nothing gives the revision a new stamp too.
void BoxCertificates::RecordDeploys(const Turn& turn) {
  const std::map<std::string, Stamp> before = std::exchange(deployed_, {});
  for (const DesiredService& service : turn.node.Services()) {
    if (service.spec.tls.certificate != kCertificateAuto) continue;
    deployed_[service.stack] = service.revision;
    if (const auto known = before.find(service.stack);
        known != before.end() && known->second == service.revision)
      continue;
    for (const HttpRoute& route : AllRoutes(service.spec.http, service.spec.more_routes))
      clerk_.RecordDeploy(turn.now.mono, route.host);
  }
}

// The result ignores the jitter between the two clocks, since each change is flooded.
WallMs BoxCertificates::NextAttemptMs(const Turn& turn, const std::string& host) {
  constexpr WallMs kClockJitterMs = 2000;
  const WallMs next_ms = turn.now.wall_ms + ToMs(clerk_.NextAttempt(host) - turn.now.mono);
  WallMs& told_ms = next_attempt_ms_[host];
  if (std::abs(next_ms - told_ms) > kClockJitterMs) told_ms = next_ms;
  return told_ms;
}

void BoxCertificates::LookAtAccount(const Turn& turn) {
  const SecretDoc* account = turn.Secret(kAccountSecret);
  const Digest mark = account == nullptr ? Digest{} : account->mark;
  if (mark == account_mark_) return;
  account_mark_ = mark;
  account_key_ = account == nullptr ? "" : turn.facts.Open(*account).value_or("");
  thumbprint_ = turn.facts.Thumbprint(account_key_);
  account_since_ = turn.now.mono;
}

// The authority may ask any door for the proof, so account and host must have reached all of them.
void BoxCertificates::BeginOrders(const Turn& turn,
                                  const std::map<std::string, CertificateClerk::Span>& held) {
  const Now now = turn.MedianNow();
  if (thumbprint_.empty() || account_key_ == closed_key_) {
    if (now.mono < account_asked_ + kAccountAgain) return;
    account_asked_ = now.mono;
    return turn.Do(DrawSecrets{DrawSecrets::Kind::kAccountKey, {kAccountSecret}});
  }
  std::vector<std::string> hosts;
  for (const auto& [host, since] : wanted_since_) {
    if (now.mono >= std::max(since, account_since_) + kDoorsHear) hosts.push_back(host);
  }
  const std::vector<Site> sites = SitesOf(*table_);
  while (const auto host = clerk_.Next(now.mono, now.wall_ms, hosts, held))
    Order(turn, *host, std::ranges::find(sites, *host, &Site::host)->service->tls);
}

const std::string& BoxCertificates::CheckProvider(const Turn& turn, const std::string& host,
                                                  const std::string& provider) {
  ProviderCheck& check = providers_[provider];
  if (turn.now.mono < check.next || thumbprint_.empty()) return check.failure;
  check.next = kNever;
  turn.Do(TryDnsProvider{account_key_, host, provider});
  return check.failure;
}

void BoxCertificates::Tried(Time now, const DnsProviderTried& tried) {
  providers_[tried.provider] = {now + (tried.failure.empty() ? kGoodProviderAgain : kBadProviderAgain),
                                tried.failure};
}

void BoxCertificates::Order(const Turn& turn, const std::string& host, const RouteTls& tls) {
  Result<std::string> settings = std::string();
  if (!tls.dns_keys.empty()) {
    const SecretDoc* secret = turn.Secret(tls.dns_keys);
    settings = secret == nullptr ? BadInput("it is gone") : turn.facts.Open(*secret);
  }
  if (settings) return turn.Do(RequestCertificate{account_key_, host, tls.dns, *std::move(settings)});
  const std::string why = "the secret " + tls.dns_keys + " cannot be used: " + settings.error().message;
  ended_.emplace_back(host, OrderFailure{why, OrderFailure::Kind::kUnavailable});
}

void BoxCertificates::Issued(const Turn& turn, const CertificateIssued& issued) {
  if (!issued.pem) {
    if (issued.pem.error().kind == OrderFailure::Kind::kAccountClosed && issued.account_key == account_key_)
      closed_key_ = account_key_;
    ended_.emplace_back(issued.host, issued.pem.error());
  } else if (const auto good = turn.facts.SpanOf(*issued.pem, issued.host); !good) {
    ended_.emplace_back(issued.host,
                        OrderFailure{"the certificate authority's response " + good.error().message});
  } else {
    const std::string name = IssuedSecretOf(issued.host);
    storing_[turn.Store({{SecretKey(name), SecretDoc{name, *issued.pem, {}}}})] = issued.host;
  }
}

void BoxCertificates::Stored(const DocumentsStored& stored) {
  const auto host = storing_.extract(stored.id);
  if (host.empty()) return;
  ended_.emplace_back(host.mapped(),
                      OrderFailure{stored.error.empty() ? "" : "it could not be stored: " + stored.error});
}

}  // namespace hs

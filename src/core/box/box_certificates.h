// Certificates of the hosts that one box's door serves over HTTPS: found among the secrets, checked, and given to the door.
// The controller also orders them from an authority (core/certificates).
//
// The door only gets certificates that fit their keys. One that has ended is still used, since a warning in the browser is
// better than no HTTPS, and is told as a problem.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/box/turn.h"

namespace hs {

class BoxCertificates {
 public:
  void SetTable(std::shared_ptr<const DoorTable> table) { table_ = std::move(table); }
  // Once a second, and after each new table.
  void Step(const Turn& turn);
  void Issued(const Turn& turn, const CertificateIssued& issued);
  void Stored(const DocumentsStored& stored);
  void Tried(Time now, const DnsProviderTried& tried);

 private:
  // What was found under a secret's mark the last time.
  struct Known {
    Digest mark;
    std::string text;
    CertificateClerk::Span span;
    std::string error;
  };
  struct ProviderCheck {
    Time next{};  // kNever: it runs
    std::string failure;
  };
  const Known* Look(const Turn& turn, const std::string& secret, const std::string& host);
  void LookAtAccount(const Turn& turn);
  void BeginOrders(const Turn& turn, const std::map<std::string, CertificateClerk::Span>& held);
  // The failure that the last check found. Begins the next one when it is due.
  const std::string& CheckProvider(const Turn& turn, const std::string& host, const std::string& provider);
  void Order(const Turn& turn, const std::string& host, const RouteTls& tls);

  std::shared_ptr<const DoorTable> table_ = std::make_shared<const DoorTable>();
  DoorSites told_;
  std::map<std::string, Known> known_;  // by host
  std::string account_key_;
  Digest account_mark_;
  std::string thumbprint_;
  Time account_since_ = kNever;  // the doors need a moment to hear of it
  Time account_asked_{};
  std::string closed_key_;                                   // of an account that the authority has closed
  std::map<std::string, Time> wanted_since_;                 // hosts with tls: auto
  std::map<std::uint64_t, std::string> storing_;             // hosts, by the id of the write
  std::vector<std::pair<std::string, OrderFailure>> ended_;  // orders, by host, since the last step
  std::map<std::string, ProviderCheck> providers_;           // of DNS, by name
  CertificateClerk clerk_;
};

}  // namespace hs

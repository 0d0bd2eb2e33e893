// Certificates of the hosts that this node's door serves over HTTPS: found among the secrets, checked, and given to the
// door. On the node that orders for the cluster it also gets them from an authority.
//
// Invariants: the door only gets certificates that fit their keys. One that has ended is still used, since a warning in
// the browser is better than no HTTPS, and is told as a problem. Single-threaded, on the io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/certificates/certificates.h"
#include "core/model/document.h"
#include "core/model/door.h"
#include "runtime/crypto/site_certificate.h"
#include "runtime/door/sites.h"

namespace hs {

class CertificateRenewer {
 public:
  struct Cluster {
    std::function<const SecretDoc*(const std::string& name)> find;  // null: there is none
    std::function<Result<std::string>(const SecretDoc&)> open;
    // `done` gets why it was not stored, or nothing.
    std::function<void(std::string name, std::string text, std::function<void(std::string error)> done)> keep;
  };
  // `server`: URL of the authority's directory.
  CertificateRenewer(boost::asio::io_context& io, std::string directory, std::string server, Cluster cluster,
                     std::function<void(DoorSites)> apply);
  ~CertificateRenewer();

  // `wall_ms`: of the members' median clock.
  // `orders`: this node is the one that orders. To be called now and then, and when the table changes.
  void Step(Time now, WallMs wall_ms, const DoorTable& table, bool orders);

 private:
  // What was found under a secret's mark the last time.
  struct Known {
    Digest mark;
    std::string text;
    CertificateSpan span;
    std::string error;
  };
  struct ProviderCheck {
    Time next{};  // kNever: it runs
    std::string failure;
  };
  const Known* Look(const std::string& secret, const std::string& host);
  void LookAtAccount(Time now);
  void BeginOrders(Time now, WallMs wall_ms, const DoorTable& table,
                   const std::map<std::string, CertificateClerk::Span>& held);
  // The failure that the last check found. Begins the next one when it is due.
  const std::string& CheckProvider(Time now, const std::string& host, const std::string& provider);
  void Order(const std::string& host, const RouteTls& tls);

  boost::asio::io_context& io_;
  const std::string directory_;
  const std::string server_;
  const Cluster cluster_;
  const std::function<void(DoorSites)> apply_;
  std::map<std::string, Known> known_;  // by host
  std::string account_key_;
  Digest account_mark_;
  std::string thumbprint_;
  Time account_since_ = kNever;  // the doors need a moment to hear of it
  Time account_asked_{};
  std::string closed_key_;                                   // of an account that the authority has closed
  std::map<std::string, Time> wanted_since_;                 // hosts with tls: auto
  std::vector<std::pair<std::string, OrderFailure>> ended_;  // orders, by host, since the last step
  std::map<std::string, ProviderCheck> providers_;           // of DNS, by name
  CertificateClerk clerk_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace hs

// Decides for which hosts the cluster orders certificates, and when.
//
// A host without a certificate comes first, then the one whose certificate ends next. Orders run side by side, because
// each waits seconds for the authority. A failed order is repeated after a growing pause, since authorities count failures.
//
// Invariants:
//  1. One order at a time for a host, each ended by Ended().
//  2. A host is not ordered for within its pause, however often it comes and goes.
//  3. A successful order begins a pause too, which lasts until a certificate is held that is not due. So a wrong calendar,
//     by which every new certificate is due, causes no flood of orders.
//  4. Pauses go by the monotonic clock.
//
// The controller has the clerk, and the next one begins without its pauses. Orders nothing itself, and does not know ACME.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"

namespace hs {

struct OrderFailure {
  enum class Kind : std::uint8_t {
    kRefused,        // the authority counts it against the host or the account
    kUnavailable,    // no answer, or a fault of the authority: nothing is counted
    kAccountClosed,  // refused until the cluster has another account
  };
  std::string words;  // for people; empty: the order succeeded
  Kind kind = Kind::kRefused;
  Duration retry_after{};  // that the authority asked for; zero: it named none
};

class CertificateClerk {
 public:
  struct Span {
    WallMs from_ms = 0;
    WallMs until_ms = 0;
  };
  // The next order to begin; to be asked until there is none. `hosts`: that want a certificate. `held`: what there is.
  std::optional<std::string> Next(Time now, WallMs wall_ms, const std::vector<std::string>& hosts,
                                  const std::map<std::string, Span>& held);
  // Of an order that Next gave out.
  void Ended(Time now, const std::string& host, const OrderFailure& failure);

  // What people should know: hosts whose last order failed, in words.
  std::vector<std::string> Troubles(const std::vector<std::string>& hosts) const;

 private:
  // The orders for a host since it last had a certificate that was not due.
  struct Attempts {
    bool renews = false;
    Duration lifetime{};  // that its certificates probably have; zero: not known
    std::string error;    // of the last one
    int counted = 0;      // that the authority refused or granted
    int unanswered = 0;   // in a row
    Time pause_until{};
  };
  std::set<std::string> under_way_;
  std::map<std::string, Attempts> attempts_;
  Time second_began_{};
  int begun_in_second_ = 0;
};

}  // namespace hs

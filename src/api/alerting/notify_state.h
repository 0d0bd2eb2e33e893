// Where people are told of troubles, and what they were told: the documents of `notify`.
//
// All are notes (core/model/notes.h). An address
// is sealed, since it is a password in many cases; its document's name says its kind and what people call it. What was told,
// and which addresses do not take it, is open: any node shows it, and the next controller goes on from it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "core/alerting/alert_address.h"
#include "core/alerting/alert_tracker.h"
#include "core/model/notes.h"
#include "core/node/view.h"

namespace hs {

TypedNote<AlertTarget> AlertTargetNote(const NotifyAddress& address);
std::vector<NotifyAddress> AddressesOf(const NodeView& view);
Severity LowestSeverityOf(const NodeView& view, const std::string& address);

// Fails if a present box runs a release without severities, silences, Discord and Telegram. Such a box would
// ignore `feature` while it sends the alerts.
Result<void> CheckAllBoxesKnow(const NodeView& view, std::string_view feature);

// Checks a URL that a person gave. `kind`: a word of ToString, or empty: known by the URL.
struct NotifyUrl {
  NotifyKind kind = NotifyKind::kWebhook;
  std::string host;
};
Result<NotifyUrl> ReadNotifyUrl(std::string_view url, std::string_view kind);

// The parts of smtp://USER:PASSWORD@HOST:PORT/?to=A,B&from=C. A `+` is itself, and %XX is a byte.
struct MailRoute {
  std::string server;  // the URL without its query; user and password are percent-encoded
  std::string host;    // with its port
  std::string from;
  std::vector<std::string> to;
  bool local = false;   // the server is on the loopback network
  std::string problem;  // why a new address is refused; empty: it is good. Never has the password
};
MailRoute ReadMailRoute(std::string_view url);

// Those told of and not ended yet.
std::vector<ToldAlert> ToldOf(const NodeView& view);
// Also has the ended alerts whose resolution an address still lacks.
std::vector<ToldAlert> StoredAlertsOf(const NodeView& view);
SecretDoc PackTold(const std::vector<ToldAlert>& told);

std::vector<FailingAddress> FailingOf(const NodeView& view);
SecretDoc PackFailing(const std::vector<FailingAddress>& failing);

}  // namespace hs

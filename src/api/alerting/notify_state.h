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
#include "core/alerting/alert_tracker.h"
#include "core/model/notes.h"
#include "core/node/view.h"

namespace hs {

enum class NotifyKind : std::uint8_t { kWebhook = 0, kSlack = 1, kNtfy = 2, kMail = 3 };
const char* ToString(NotifyKind kind);  // webhook, slack, ntfy, mail

struct NotifyAddress {
  NotifyKind kind = NotifyKind::kWebhook;
  std::string name;  // hooks.slack.com; of a second one hooks.slack.com-2
  friend bool operator==(const NotifyAddress&, const NotifyAddress&) = default;
};
TypedNote<AlertTarget> AlertTargetNote(const NotifyAddress& address);
std::vector<NotifyAddress> AddressesOf(const NodeView& view);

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
SecretDoc PackTold(const std::vector<ToldAlert>& told);

// An address that did not take its last message.
struct FailingAddress {
  std::string name;
  std::string error;
  WallMs since_ms = 0;
  friend bool operator==(const FailingAddress&, const FailingAddress&) = default;
};
std::vector<FailingAddress> FailingOf(const NodeView& view);
// `failing` after a call to `address` that ended with `error`; empty: it was taken.
std::vector<FailingAddress> NoteCall(std::vector<FailingAddress> failing, const std::string& address,
                                     const std::string& error, WallMs now_ms);
SecretDoc PackFailing(const std::vector<FailingAddress>& failing);

}  // namespace hs

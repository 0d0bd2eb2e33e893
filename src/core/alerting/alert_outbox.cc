#include "core/alerting/alert_outbox.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr Duration kAlertRetryFirst = 5s;
constexpr Duration kAlertRetryMax = 5min;
// A degraded service can be down for some seconds while its last replica restarts.
constexpr Duration kAlertRisePatience = 1min;
constexpr Duration kAlertFallPatience = 10min;
constexpr unsigned kAlertTriesMax = 16;  // about an hour
constexpr const char* kFirstReleaseWithOwedAlerts = "0.6.0";

bool IsResolution(const AlertMessage& message) { return message.kind == AlertMessage::Kind::kEnded; }

std::string IdOfMessage(const AlertMessage& message) {
  return std::string(IsResolution(message) ? "ended" : ToString(message.alert.severity)) + " " +
         message.alert.key;
}

// An older release records neither the recipients nor the severity.
bool IsOfOlderRelease(const ToldAlert& sent) { return sent.recipients.empty(); }

bool ReceivesMessage(const AlertDestination& destination, const AlertMessage& message) {
  const ToldAlert& alert = message.alert;
  if (!IsResolution(message)) return alert.severity >= destination.severity_min;
  return IsOfOlderRelease(alert) || std::ranges::count(alert.recipients, destination.address.name) > 0;
}

std::vector<std::string> ReceiversOf(const AlertMessage& message,
                                     const std::vector<AlertDestination>& destinations) {
  std::vector<std::string> names;
  for (const AlertDestination& destination : destinations) {
    if (ReceivesMessage(destination, message)) names.push_back(destination.address.name);
  }
  return names;
}

bool IsMutedMessage(const AlertMessage& message, const std::vector<Alert>& alerts) {
  const auto alert = std::ranges::find(alerts, message.alert.key, &Alert::key);
  return !IsResolution(message) && alert != alerts.end() && alert->is_silenced;
}

}  // namespace

std::vector<AlertCall> AlertOutbox::Step(Time now, WallMs wall_ms,
                                         const std::vector<AlertDestination>& destinations,
                                         const std::vector<Alert>& alerts) {
  const std::vector<AlertMessage> due = DueMessages(now, wall_ms, alerts);
  std::erase_if(queue_, [&](const QueuedCall& queued) {
    const bool is_removed =
        std::ranges::count(destinations, queued.call.address, &AlertDestination::address) == 0;
    return !queued.under_way && (is_removed || IsOutdated(queued.call, due));
  });
  for (const AlertMessage& message : due) Queue(message, destinations);
  for (ToldAlert& sent : sent_) {
    if (const auto alert = std::ranges::find(alerts, sent.key, &Alert::key); alert != alerts.end())
      QueueOwed({AlertMessage::Kind::kBegun, sent, alert->cause, alert->advice, wall_ms, alert->hurts}, sent,
                destinations);
  }
  for (ToldAlert& ended : ended_)
    QueueOwed({AlertMessage::Kind::kEnded, ended, {}, {}, ended.ended_ms.value_or(wall_ms)}, ended,
              destinations);
  std::erase_if(ended_, [](const ToldAlert& ended) { return ended.owed.empty(); });
  return StartCalls(now, alerts);
}

// An older release takes every stored alert for open, and would not announce the problem's return.
std::vector<ToldAlert> AlertOutbox::ToStore(const MemberTable& members) const {
  const auto is_older = [](const auto& entry) {
    return entry.second.state != MemberState::kLeft &&
           PrecedesRelease(entry.second.meta->version, kFirstReleaseWithOwedAlerts);
  };
  std::vector<ToldAlert> stored = sent_;
  if (!ended_.empty() && std::ranges::none_of(members, is_older)) stored.append_range(ended_);
  return stored;
}

void AlertOutbox::RestoreSent(const std::vector<ToldAlert>& stored) {
  sent_.clear();
  ended_.clear();
  for (const ToldAlert& alert : stored) (alert.ended_ms ? ended_ : sent_).push_back(alert);
}

const ToldAlert* AlertOutbox::FindSent(const std::string& key) const {
  const auto found = std::ranges::find(sent_, key, &ToldAlert::key);
  return found == sent_.end() ? nullptr : &*found;
}

std::vector<AlertMessage> AlertOutbox::DueMessages(Time now, WallMs wall_ms,
                                                   const std::vector<Alert>& alerts) {
  if (!trackers_) trackers_ = Trackers{AlertTracker(awake_since_), AlertTracker(awake_since_)};
  RecordFalls(now, alerts, trackers_->lower_since);
  // A risen alert counts as not sent, so it needs the patience of its present type.
  std::vector<Alert> risen;
  std::vector<ToldAlert> current = sent_;
  for (const Alert& alert : alerts) {
    const ToldAlert* sent = FindSent(alert.key);
    if (sent == nullptr || IsOfOlderRelease(*sent) || alert.severity <= sent->severity) continue;
    risen.emplace_back(alert).patience = std::min(alert.patience, kAlertRisePatience);
    std::erase(current, *sent);
  }
  const std::vector<AlertMessage> lasting = trackers_->rises.Step(now, wall_ms, risen, {});
  std::vector<AlertMessage> due = trackers_->problems.Step(now, wall_ms, alerts, current);
  std::erase_if(due, [&](const AlertMessage& message) {
    const bool is_brief_rise = std::ranges::count(risen, message.alert.key, &Alert::key) > 0 &&
                               std::ranges::count(lasting, IdOfMessage(message), IdOfMessage) == 0;
    return is_brief_rise || IsMutedMessage(message, alerts);
  });
  trackers_->resolved.clear();
  for (const AlertMessage& message : due) {
    if (IsResolution(message)) trackers_->resolved.push_back(message.alert.key);
  }
  return due;
}

std::vector<ToldAlert> AlertOutbox::Unresolved() const {
  std::vector<ToldAlert> unresolved = sent_;
  std::erase_if(unresolved, [this](const ToldAlert& alert) {
    return trackers_ && std::ranges::count(trackers_->resolved, alert.key) > 0;
  });
  return unresolved;
}

// A service may stay degraded for days after an outage. Its next outage must be sent too.
void AlertOutbox::RecordFalls(Time now, const std::vector<Alert>& alerts,
                              std::map<std::string, Time>& lower_since) {
  const std::map<std::string, Time> before = std::exchange(lower_since, {});
  for (ToldAlert& sent : sent_) {
    const auto alert = std::ranges::find(alerts, sent.key, &Alert::key);
    if (alert == alerts.end() || alert->severity >= sent.severity) continue;
    const Time since = lower_since[sent.key] = before.contains(sent.key) ? before.at(sent.key) : now;
    if (now - since < kAlertFallPatience) continue;
    sent.severity = alert->severity;
    sent.owed.clear();
  }
}

// A message that another destination has accepted is retried until a later one about its problem replaces it.
bool AlertOutbox::IsOutdated(const AlertCall& call, const std::vector<AlertMessage>& due) const {
  if (std::ranges::count(due, call.id, IdOfMessage) > 0) return false;
  const ToldAlert* sent = FindSent(call.message.alert.key);
  if (IsResolution(call.message)) return sent != nullptr;
  return sent == nullptr || sent->severity != call.message.alert.severity ||
         std::ranges::any_of(due, [&](const AlertMessage& message) {
           return IsResolution(message) && message.alert.key == sent->key;
         });
}

void AlertOutbox::Queue(const AlertMessage& message, const std::vector<AlertDestination>& destinations) {
  const std::string& key = message.alert.key;
  // The result of a call in progress may add a recipient, which then needs the resolution too.
  const auto is_announcing = [&](const QueuedCall& queued) {
    return queued.under_way && queued.call.message.alert.key == key && !IsResolution(queued.call.message);
  };
  if (IsResolution(message) && std::ranges::any_of(queue_, is_announcing)) return;
  AlertMessage addressed = message;
  addressed.alert.owed = ReceiversOf(message, destinations);
  QueueCalls(addressed, destinations);
  if (IsResolution(message) && addressed.alert.owed.empty()) std::erase(sent_, message.alert);
}

// Queues the calls that a former leader has left. Nothing is owed to an address that has been removed.
void AlertOutbox::QueueOwed(AlertMessage message, ToldAlert& entry,
                            const std::vector<AlertDestination>& destinations) {
  const std::vector<std::string> receivers = ReceiversOf(message, destinations);
  std::erase_if(entry.owed, [&](const std::string& name) { return !std::ranges::contains(receivers, name); });
  message.alert.owed = entry.owed;
  QueueCalls(message, destinations);
}

// Each address to which the message is owed gets one call.
void AlertOutbox::QueueCalls(const AlertMessage& message, const std::vector<AlertDestination>& destinations) {
  const std::string id = IdOfMessage(message);
  for (const AlertDestination& destination : destinations) {
    const std::string& name = destination.address.name;
    const auto is_same = [&](const QueuedCall& queued) {
      return queued.call.id == id && queued.call.address.name == name;
    };
    if (std::ranges::contains(message.alert.owed, name) && std::ranges::none_of(queue_, is_same))
      queue_.push_back({.call = {id, destination.address, message}});
  }
}

std::vector<AlertCall> AlertOutbox::StartCalls(Time now, const std::vector<Alert>& alerts) {
  std::vector<AlertCall> started;
  for (QueuedCall& queued : queue_) {
    const auto occupies = [&](const QueuedCall& other) {
      return other.under_way && other.call.address.name == queued.call.address.name;
    };
    const bool is_present = std::ranges::contains(alerts, queued.call.message.alert.key, &Alert::key);
    if (is_present && IsResolution(queued.call.message)) continue;
    if (is_present) queued.is_muted = IsMutedMessage(queued.call.message, alerts);
    if (queued.is_muted || now < queued.next || std::ranges::any_of(queue_, occupies)) continue;
    queued.under_way = true;
    started.push_back(queued.call);
  }
  return started;
}

void AlertOutbox::RecordResult(Time now, const std::string& id, const std::string& address, bool accepted) {
  const auto queued = std::ranges::find_if(queue_, [&](const QueuedCall& each) {
    return each.call.id == id && each.call.address.name == address;
  });
  if (queued == queue_.end()) return;
  if (accepted) RecordDelivery(queued->call);
  queued->under_way = false;
  // Calls start only in a Step. Without the lead of 1 s, a pause of one round would last two.
  queued->next = now - 1s + BackoffDelay(kAlertRetryFirst, kAlertRetryMax, queued->tries);
  if (!accepted && ++queued->tries < kAlertTriesMax) return;
  EndDebt(queued->call);
  queue_.erase(queued);
}

void AlertOutbox::EndDebt(const AlertCall& call) {
  std::vector<ToldAlert>& entries = IsResolution(call.message) ? ended_ : sent_;
  const auto entry = std::ranges::find(entries, call.message.alert.key, &ToldAlert::key);
  if (entry == entries.end() || call.message.alert.severity < entry->severity) return;
  std::erase(entry->owed, call.address.name);
  if (entry->ended_ms && entry->owed.empty()) entries.erase(entry);
}

void AlertOutbox::RecordDelivery(const AlertCall& call) {
  const ToldAlert& alert = call.message.alert;
  auto sent = std::ranges::find(sent_, alert.key, &ToldAlert::key);
  if (IsResolution(call.message)) {
    if (sent == sent_.end()) return;
    sent_.erase(sent);
    ended_.emplace_back(alert).ended_ms = call.message.at_ms;
    return;
  }
  std::erase_if(ended_, [&](const ToldAlert& ended) { return ended.key == alert.key; });
  if (sent == sent_.end()) {
    sent = sent_.insert(sent, alert);
  } else if (alert.severity > sent->severity) {
    // The resolution reports the whole duration, so the entry keeps its start.
    *sent = {alert.key,  alert.title,   sent->since_ms,   alert.severity,
             alert.type, alert.subject, sent->recipients, alert.owed};
  }
  if (std::ranges::count(sent->recipients, call.address.name) == 0)
    sent->recipients.push_back(call.address.name);
}

void AlertOutbox::Resign() {
  trackers_.reset();
  std::erase_if(queue_, [](const QueuedCall& queued) { return !queued.under_way; });
}

}  // namespace hs

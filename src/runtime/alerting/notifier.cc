#include "runtime/alerting/notifier.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <filesystem>

#include "api/alerting/alerts.h"
#include "api/find.h"
#include "base/backoff.h"
#include "base/quote.h"
#include "core/intent/keys.h"
#include "runtime/alerting/forms.h"
#include "runtime/door/files.h"
#include "runtime/os/files.h"
#include "runtime/os/run_async.h"
#include "wire/released/quotes.h"

namespace hs {
namespace {

constexpr Duration kLookEvery = 5s;
constexpr Duration kLookIdle = 20s;     // while nobody is to be told
constexpr Duration kCallTimeout = 15s;  // curl gives up by itself before
constexpr Duration kPauseFirst = 5s;    // after a failed call; doubles
constexpr Duration kPauseMax = 5min;
constexpr Duration kWriting = 5s;   // a document is visible by then
constexpr unsigned kTriesMax = 16;  // about an hour

std::string IdOf(const AlertMessage& message) {
  return (message.kind == AlertMessage::Kind::kEnded ? "ended " : "begun ") + message.alert.key;
}

std::string Replace(std::string text, std::string_view what, const std::string& with) {
  const std::size_t at = text.rfind(what);
  return at == std::string::npos ? text : text.replace(at, what.size(), with);
}

}  // namespace

Notifier::Notifier(boost::asio::io_context& io, std::string directory, Cluster cluster)
    : io_(io), directory_(std::move(directory)), cluster_(std::move(cluster)) {
  std::error_code ignored;  // of a life that ended during a call
  std::filesystem::remove_all(directory_, ignored);
}

Notifier::~Notifier() { *alive_ = false; }

void Notifier::Look(Time now, bool decides) {
  now_ = now;
  if (!awake_since_) awake_since_ = now;
  if (!decides) {
    // A call that is under way may still succeed, and the next controller has to know that.
    if (std::exchange(decides_, false))
      std::erase_if(calls_, [](const Call& call) { return !call.under_way; });
    table_.reset();
    return;
  }
  if (now < look_at_) return;
  const NodeView view = cluster_.view();
  const bool idle = AddressesOf(view).empty();
  look_at_ = now + (idle ? kLookIdle : kLookEvery);
  if (idle) return calls_.clear();
  if (!view.regions.empty() && view.region_leader != view.self) return;
  // The controller before this one may be in the middle of a call. The next look knows how it ended.
  if (!std::exchange(decides_, true)) return;
  if (!table_) {
    table_.emplace(*awake_since_);
    told_ = ToldOf(view);
  }
  TakeOver(view, table_->Step(now, view.wall_ms, FindAlerts(view, told_), told_));
  CallNext(now);
}

void Notifier::TakeOver(const NodeView& view, const std::vector<AlertMessage>& messages) {
  const auto is_due = [&](const Call& call) {
    return std::ranges::any_of(messages,
                               [&](const AlertMessage& message) { return IdOf(message) == call.id; });
  };
  const auto is_told = [&](const Call& call) {
    const bool known = std::ranges::find(told_, call.message.alert.key, &ToldAlert::key) != told_.end();
    return known == (call.message.kind == AlertMessage::Kind::kBegun);
  };
  std::erase_if(calls_, [&](const Call& call) { return !call.under_way && !is_due(call) && !is_told(call); });
  const std::vector<NotifyAddress> addresses = AddressesOf(view);
  std::erase_if(calls_, [&](const Call& call) {
    return !call.under_way && std::ranges::find(addresses, call.address) == addresses.end();
  });
  for (const AlertMessage& message : messages) {
    const std::string id = IdOf(message);
    if (std::ranges::find(calls_, id, &Call::id) != calls_.end()) continue;
    for (const NotifyAddress& address : addresses)
      calls_.push_back({.id = id, .address = address, .message = message});
  }
}

void Notifier::CallNext(Time now) {
  std::vector<std::string> busy;
  for (const Call& call : calls_) {
    if (call.under_way) busy.push_back(call.address.name);
  }
  for (Call& call : calls_) {
    const std::string& name = call.address.name;
    if (call.under_way || now < call.next || std::ranges::find(busy, name) != busy.end()) continue;
    busy.push_back(name);
    call.under_way = true;
    boost::asio::co_spawn(
        io_, Send(call.address, call.message),
        [this, alive = alive_, id = call.id, name](const std::exception_ptr& failed, std::string error) {
          if (*alive) Ended(id, name, failed ? "it could not be tried" : error);
        });
  }
}

void Notifier::Ended(const std::string& id, const std::string& address, const std::string& error) {
  NoteFailing(address, error);
  const auto call = std::ranges::find_if(
      calls_, [&](const Call& each) { return each.id == id && each.address.name == address; });
  if (call == calls_.end()) return;
  call->under_way = false;
  if (!error.empty()) {
    call->next = now_ + BackoffDelay(kPauseFirst, kPauseMax, call->tries);
    if (++call->tries >= kTriesMax) calls_.erase(call);
    return;
  }
  const ToldAlert alert = call->message.alert;
  const bool begun = call->message.kind == AlertMessage::Kind::kBegun;
  calls_.erase(call);
  if (!decides_) told_ = ToldOf(cluster_.view());  // another node may have told more since
  const auto known = std::ranges::find(told_, alert.key, &ToldAlert::key);
  if (begun == (known != told_.end())) return;  // another address was first
  if (begun) {
    told_.push_back(alert);
  } else {
    told_.erase(known);
  }
  cluster_.keep(PackTold(told_));
}

void Notifier::NoteFailing(const std::string& address, const std::string& error) {
  const NodeView view = cluster_.view();
  std::erase_if(noted_, [&](const Noted& each) { return now_ - each.at > kWriting; });
  const bool alone = noted_.empty();  // nothing else is on its way
  std::erase_if(noted_, [&](const Noted& each) { return each.address == address; });
  noted_.push_back({address, error, now_});
  const std::vector<FailingAddress> before = FailingOf(view);
  std::vector<FailingAddress> failing = before;
  for (const Noted& each : noted_)
    failing = NoteCall(std::move(failing), each.address, each.error, view.wall_ms);
  if (alone && failing == before) return noted_.clear();
  const std::vector<NotifyAddress> there = AddressesOf(view);
  std::erase_if(failing, [&](const FailingAddress& each) {
    return std::ranges::find(there, each.name, &NotifyAddress::name) == there.end();
  });
  cluster_.keep(PackFailing(failing));
}

void Notifier::Test(std::function<void(Errors)> done) {
  struct Answers {
    std::size_t open = 0;
    Errors errors;
  };
  const std::vector<NotifyAddress> addresses = AddressesOf(cluster_.view());
  if (addresses.empty()) return done({});
  auto answers = std::make_shared<Answers>(Answers{addresses.size(), {}});
  for (const NotifyAddress& address : addresses) {
    const AlertMessage message{.kind = AlertMessage::Kind::kTest, .alert = {"test", "", 0}};
    boost::asio::co_spawn(io_, Send(address, message),
                          [this, alive = alive_, answers, done, name = address.name](
                              const std::exception_ptr& failed, std::string error) {
                            if (!*alive) return;
                            if (failed) error = "it could not be tried";
                            NoteFailing(name, error);
                            answers->errors.emplace_back(name, error);
                            std::ranges::sort(answers->errors);
                            if (--answers->open == 0) done(answers->errors);
                          });
  }
}

boost::asio::awaitable<std::string> Notifier::Send(NotifyAddress address, AlertMessage message) {
  const std::string curl = FindProgram("curl");
  if (curl.empty()) co_return "curl is not installed on the box that sends alerts: apt-get install curl";
  const NodeView view = cluster_.view();
  const auto document = std::ranges::find(view.documents, AlertTargetNote(address).Key(), &Document::key);
  const auto* secret = document == view.documents.end() ? nullptr : std::get_if<SecretDoc>(&document->body);
  if (secret == nullptr) co_return "it was removed";
  const Result<std::string> url = cluster_.open(*secret);
  if (!url) co_return url.error().message;
  const std::string from =
      "cluster " + view.cluster.Hex().substr(0, 8) + ", sent by " + NodeName(view, view.self);
  // Alerts pass other people's servers, so they say what the role read sees.
  for (std::string* text : {&message.alert.title, &message.cause, &message.advice})
    *text = HideQuotes(released::WithQuotes(*text));
  CurlOrder order = FormFor(address.kind, *url, message, from, view.wall_ms, view.cluster.Hex());
  const std::string file = fmt::format("{}/{}", directory_, ++files_);
  const std::string mail = file + ".mail";
  Result<void> written = MakeFolder(directory_);
  if (written) written = ReplaceFile(file, Replace(std::move(order.config), kMailFile, mail));
  if (written && !order.mail.empty()) written = ReplaceFile(mail, order.mail);
  std::string error = written ? "" : written.error().message;
  if (written) {
    const std::vector<std::string> words{curl, "--disable", "--config", file};
    const Result<ProgramEnd> end = co_await RunAsync(words, kCallTimeout);
    error = end ? ExplainCurl(end->exit_code, end->out) : end.error().message;
  }
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  std::filesystem::remove(mail, ignored);
  co_return error;
}

}  // namespace hs

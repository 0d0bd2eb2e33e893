#include "api/alerting/notify_state.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "api/alerting/chat_urls.h"
#include "api/json.h"
#include "api/routes.h"
#include "base/text.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr std::size_t kUrlMax = 2000;

json::array ListIn(const NodeView& view, const TypedNote<AlertingList>& note) {
  const auto found = std::ranges::find(view.documents, note.Key(), &Document::key);
  const auto list = TypedNote<AlertingList>::Read(found == view.documents.end() ? nullptr : &*found);
  boost::system::error_code code;
  const json::value content = list ? json::parse(list->json, code) : json::value();
  return !code && content.is_array() ? content.get_array() : json::array();
}

std::string WordIn(const json::value& entry, const char* key) {
  const auto* object = entry.if_object();
  const auto* word = object == nullptr ? nullptr : object->if_contains(key);
  return word == nullptr || !word->is_string() ? "" : Text(word->get_string());
}

std::optional<WallMs> TimeIn(const json::value& entry, const char* key) {
  const auto* object = entry.if_object();
  const auto* time = object == nullptr ? nullptr : object->if_contains(key);
  if (time == nullptr || !time->is_int64()) return std::nullopt;
  return time->get_int64();
}

std::vector<std::string> NamesIn(const json::value& entry, const char* key) {
  const auto* object = entry.if_object();
  const auto* list = object == nullptr ? nullptr : object->if_contains(key);
  std::vector<std::string> names;
  if (list == nullptr || !list->is_array()) return names;
  for (const json::value& name : list->get_array()) {
    if (name.is_string()) names.push_back(Text(name.get_string()));
  }
  return names;
}

NotifyKind KindOfHost(std::string_view host) {
  if (host.starts_with("hooks.slack.com")) return NotifyKind::kSlack;
  if (host.starts_with("ntfy.")) return NotifyKind::kNtfy;
  const std::string name = "." + Lower(TakeUpTo(host, ':'));
  if (name.ends_with(".discord.com") || name.ends_with(".discordapp.com")) return NotifyKind::kDiscord;
  return name == ".api.telegram.org" ? NotifyKind::kTelegram : NotifyKind::kWebhook;
}

// USER:PASSWORD as a URL needs it. %XX stays, and so does the option ;AUTH= of RFC 5092.
std::string EncodedLogin(std::string_view login) {
  const auto is_hex = [&](std::size_t at) {
    return at < login.size() && std::isxdigit(static_cast<unsigned char>(login[at])) != 0;
  };
  const std::size_t colon = login.find(':');
  std::string encoded;
  for (std::size_t at = 0; at < login.size(); ++at) {
    const auto c = static_cast<unsigned char>(login[at]);
    const bool stays = std::isalnum(c) != 0 ||
                       std::string_view("-._~=*+").find(login[at]) != std::string_view::npos || at == colon ||
                       (c == '%' && is_hex(at + 1) && is_hex(at + 2)) ||
                       login.substr(at).starts_with(";AUTH=");
    encoded += stays ? std::string(1, login[at]) : fmt::format("%{:02X}", c);
  }
  return encoded;
}

// Adds those of a list with commas. Returns whether all can stand in an SMTP command.
bool AddMailboxes(std::string_view encoded, std::vector<std::string>& mailboxes) {
  const auto decoded = PercentDecode(encoded, false);
  if (!decoded) return false;
  bool good = true;
  for (std::string_view list = *decoded; !list.empty();) {
    std::string_view one = TakeUpTo(list, ',');
    one.remove_prefix(std::min(one.find_first_not_of(" <"), one.size()));
    one = one.substr(0, one.find_last_not_of(" >") + 1);
    if (one.empty()) continue;
    good = good && !one.starts_with('@') && !one.ends_with('@') && std::ranges::count(one, '@') <= 1 &&
           std::ranges::all_of(
               one, [](char c) { return c > ' ' && c < 0x7f && c != '<' && c != '>' && c != ';'; });
    mailboxes.emplace_back(one);
  }
  return good;
}

}  // namespace

MailRoute ReadMailRoute(std::string_view url) {
  MailRoute route;
  // The last `?` and the last `@` before it count: a password may have both.
  const std::string_view server = url.substr(0, url.rfind('?'));
  const std::size_t login = std::min(server.find("://") + 3, server.size());
  const std::size_t host = std::max(server.rfind('@') + 1, login);  // npos + 1 is 0
  route.server = server.substr(0, login);
  if (host > login) route.server += EncodedLogin(server.substr(login, host - 1 - login)) + "@";
  route.server += server.substr(host);
  route.host = server.substr(host, server.find('/', host) - host);
  const std::string_view name = std::string_view(route.host).substr(0, route.host.find(':'));
  route.local = name == "localhost" || name == "localhost.localdomain" || route.host.starts_with("[::1]") ||
                (name.starts_with("127.") && name.find_first_not_of("0123456789.") == std::string_view::npos);
  std::vector<std::string> senders;
  for (std::string_view query = url.substr(std::min(server.size() + 1, url.size())); !query.empty();) {
    std::string_view value = TakeUpTo(query, '&');
    if (value.empty()) continue;
    const std::string_view key = TakeUpTo(value, '=');
    if (key != "to" && key != "from") {
      route.problem = "a mail address takes only to= and from= as query parameters";
    } else if (!AddMailboxes(value, key == "to" ? route.to : senders)) {
      route.problem = fmt::format(
          "{}= takes plain ASCII addresses such as you@example.org, with commas between them", key);
    }
  }
  if (senders.size() > 1) route.problem = "a mail has one sender: give one address in from=";
  if (route.to.empty())
    route.problem =
        "a mail needs a recipient: add ?to=you@example.org, and &from= if the mail server requires a "
        "particular sender";
  if (senders.empty()) senders = route.to;
  if (!senders.empty()) route.from = std::move(senders.front());
  return route;
}

TypedNote<AlertTarget> AlertTargetNote(const NotifyAddress& address) {
  return AlertTargetNote(AlertTarget{StoredKindOf(address), address.name});
}

std::vector<NotifyAddress> AddressesOf(const NodeView& view) {
  std::vector<NotifyAddress> addresses;
  for (const Document& document : view.documents) {
    if (auto address = NotifyAddressIn(document)) addresses.push_back(*std::move(address));
  }
  return addresses;
}

Severity LowestSeverityOf(const NodeView& view, const std::string& address) {
  const auto found = std::ranges::find(view.documents, AlertFilterNote(address).Key(), &Document::key);
  const auto filter = TypedNote<AlertFilter>::Read(found == view.documents.end() ? nullptr : &*found);
  return filter.value_or(AlertFilter{}).severity_min;
}

Result<void> CheckAllBoxesKnow(const NodeView& view, std::string_view feature) {
  constexpr std::string_view kRelease = "0.6.0";
  std::vector<std::string> older;
  for (const Member& member : view.members) {
    if (IsPresent(member.state) && PrecedesRelease(member.meta->version, kRelease))
      older.push_back(fmt::format("{} ({})", member.meta->name, member.meta->version));
  }
  if (older.empty()) return {};
  return BadInput(fmt::format("{} needs homeostat {} on every box. Upgrade {}. Nothing was changed", feature,
                              kRelease, fmt::join(older, ", ")));
}

Result<NotifyUrl> ReadNotifyUrl(std::string_view url, std::string_view kind) {
  const bool clean =
      std::ranges::all_of(url, [](char c) { return c > ' ' && c < 0x7f && c != '"' && c != '\\'; });
  const std::size_t scheme = url.find("://");
  if (url.size() > kUrlMax || !clean || scheme == std::string_view::npos)
    return BadInput(
        "that is not a valid address: give https://..., http://... or "
        "smtp://USER:PASSWORD@HOST:PORT/?to=RECIPIENT. Percent-encode (%XX) spaces, double quotes, "
        "backslashes and non-ASCII bytes");
  const std::string_view protocol = url.substr(0, scheme);
  const bool mail = protocol == "smtp" || protocol == "smtps";
  if (!mail && protocol != "http" && protocol != "https")
    return BadInput(fmt::format("{}:// is not supported: use http, https, smtp or smtps", protocol));
  std::string_view authority = url.substr(scheme + 3);
  authority = authority.substr(0, authority.find_first_of("/?#"));
  const MailRoute route = mail ? ReadMailRoute(url) : MailRoute{};
  if (mail) authority = route.host;
  const std::string_view host = authority.substr(authority.rfind('@') + 1);  // npos + 1: all of it
  NotifyUrl read;
  for (const char c : host.substr(0, 40)) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.';
    if (plain || !read.host.empty()) read.host += plain ? c : '-';
  }
  if (read.host.empty()) return BadInput("the URL has no host name");
  if (!route.problem.empty()) return BadInput(route.problem);
  if (!kind.empty()) {
    const auto known = NotifyKindOf(kind);
    if (!known || (*known == NotifyKind::kMail) != mail)
      return BadInput(
          "the kind must be webhook, slack, ntfy, discord or telegram for an HTTP address, and mail for "
          "smtp://");
    read.kind = *known;
  } else {
    read.kind = mail ? NotifyKind::kMail : KindOfHost(host);
  }
  if (read.kind == NotifyKind::kDiscord) {
    if (const auto call = ReadDiscordUrl(url); !call) return std::unexpected(call.error());
  } else if (read.kind == NotifyKind::kTelegram) {
    if (const auto chat = ReadTelegramUrl(url); !chat) return std::unexpected(chat.error());
  }
  return read;
}

std::vector<ToldAlert> StoredAlertsOf(const NodeView& view) {
  std::vector<ToldAlert> told;
  for (const json::value& entry : ListIn(view, SentAlertsNote())) {
    told.push_back({WordIn(entry, "key"), WordIn(entry, "title"), TimeIn(entry, "since_ms").value_or(0),
                    SeverityNamed(WordIn(entry, "severity")).value_or(Severity::kWarning),
                    WordIn(entry, "type"), WordIn(entry, "subject"), NamesIn(entry, "recipients"),
                    NamesIn(entry, "owed"), TimeIn(entry, "ended_ms")});
  }
  return told;
}

std::vector<ToldAlert> ToldOf(const NodeView& view) {
  std::vector<ToldAlert> told = StoredAlertsOf(view);
  std::erase_if(told, [](const ToldAlert& alert) { return alert.ended_ms.has_value(); });
  return told;
}

SecretDoc PackTold(const std::vector<ToldAlert>& told) {
  json::array list;
  for (const ToldAlert& alert : told) {
    list.push_back(json::object{{"key", SafeText(alert.key)},
                                {"title", SafeText(alert.title)},
                                {"since_ms", alert.since_ms},
                                {"severity", ToString(alert.severity)},
                                {"type", SafeText(alert.type)},
                                {"subject", SafeText(alert.subject)},
                                {"recipients", SafeTexts(alert.recipients)},
                                {"owed", SafeTexts(alert.owed)}});
    if (alert.ended_ms) list.back().get_object()["ended_ms"] = *alert.ended_ms;
  }
  return SentAlertsNote().Body({json::serialize(list)});
}

std::vector<FailingAddress> FailingOf(const NodeView& view) {
  std::vector<FailingAddress> failing;
  for (const json::value& entry : ListIn(view, FailingAddressesNote()))
    failing.push_back(
        {WordIn(entry, "address"), WordIn(entry, "error"), TimeIn(entry, "since_ms").value_or(0)});
  return failing;
}

SecretDoc PackFailing(const std::vector<FailingAddress>& failing) {
  json::array list;
  for (const FailingAddress& address : failing) {
    list.push_back(json::object{{"address", SafeText(address.name)},
                                {"error", SafeText(address.error)},
                                {"since_ms", address.since_ms}});
  }
  return FailingAddressesNote().Body({json::serialize(list)});
}

}  // namespace hs

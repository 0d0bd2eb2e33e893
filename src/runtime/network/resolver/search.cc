#include "runtime/network/resolver/search.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace hs::dns {
namespace {

bool AsksAddress(const Question& question) { return question.type == kTypeA || question.type == kTypeAaaa; }

std::vector<std::string> NamesToTry(const Question& question, const Settings& settings,
                                    bool client_searches) {
  const auto relative = WithoutDomain(question.name, kBoxDomains);
  std::vector<std::string> names;
  for (const std::string& domain : settings.search)
    names.push_back(relative.value_or(question.name) + "." + domain);
  if (relative) return names;
  const auto dots = std::ranges::count(question.name, '.');
  const bool is_short = dots < settings.ndots;
  if (names.empty() || question.name.empty() || !AsksAddress(question) || (client_searches && !is_short))
    return {question.name};
  if (dots != 0 || !settings.no_tld_query)
    names.insert(is_short ? names.end() : names.begin(), question.name);
  return names;
}

// getaddrinfo() stops at the first name with an address of either family. Going on would mix two hosts in one result.
bool HasOtherFamily(const std::string& message, const Question& question, const std::string& name,
                    const AskServers& ask) {
  if (!AsksAddress(question)) return false;
  const auto other = Reworded(message, question, name, question.type == kTypeA ? kTypeAaaa : kTypeA);
  return other && ask(*other).verdict == Verdict::kFound;
}

}  // namespace

std::optional<std::string> WithoutDomain(std::string_view name, std::string_view domain) {
  if (name.size() < domain.size() + 2 || !name.ends_with(domain)) return std::nullopt;
  name.remove_suffix(domain.size());
  if (!name.ends_with('.')) return std::nullopt;
  name.remove_suffix(1);
  return std::string(name);
}

std::string Search(const std::string& message, const Question& question, const Settings& settings,
                   bool client_searches, const AskServers& ask) {
  const std::vector<std::string> names = NamesToTry(question, settings, client_searches);
  std::string absent = NoSuchName(message, question);
  // A client that asks again for a short name has found no address at its first host, so it wants one family only.
  const auto relative = WithoutDomain(question.name, kBoxDomains);
  const bool one_family = relative && std::ranges::count(*relative, '.') < settings.ndots;
  bool exists = false;
  bool failed = false;
  bool list_ended = false;
  for (const std::string& name : names) {
    const bool as_it_is = name == question.name;
    const auto asked = as_it_is ? std::optional(message) : Reworded(message, question, name, question.type);
    if (!asked || (list_ended && !as_it_is)) continue;
    Reply reply = ask(*asked);
    switch (reply.verdict) {
      case Verdict::kFound:
        if (as_it_is) return std::move(reply.message);
        return AnswerByAlias(message, question, reply.message).value_or(Failure(message, question));
      case Verdict::kNoData:
        exists = true;
        absent = as_it_is ? std::move(reply.message) : Answer(message, question, {});
        if (!one_family && &name != &names.back() && HasOtherFamily(message, question, name, ask))
          return absent;
        break;
      case Verdict::kNoSuchName:
        if (as_it_is && !exists) absent = std::move(reply.message);
        break;
      case Verdict::kServerFailure:
        failed = true;
        break;
      case Verdict::kUnusable:
      case Verdict::kUnrelated:
        failed = true;
        list_ended = !as_it_is;
        break;
    }
  }
  return failed ? Failure(message, question) : absent;
}

}  // namespace hs::dns

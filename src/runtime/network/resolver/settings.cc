#include "runtime/network/resolver/settings.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "base/text.h"
#include "runtime/network/resolver/message.h"

namespace hs::dns {
namespace {

// The limits of glibc.
constexpr std::size_t kBoxServersMax = 3;
constexpr int kDotsMax = 15;
constexpr int kTimeoutMaxSeconds = 30;
constexpr int kAttemptsMax = 5;

bool IsServerAddress(const std::string& word) {
  in_addr v4{};
  in6_addr v6{};
  return inet_aton(word.c_str(), &v4) != 0 ||
         inet_pton(AF_INET6, word.substr(0, word.find('%')).c_str(), &v6) == 1;
}

std::vector<std::string> DomainsOf(std::vector<std::string> words) {
  for (std::string& word : words) {
    word = Lower(word);
    if (word.ends_with('.')) word.pop_back();
    if (word.starts_with('.')) word.erase(0, 1);
  }
  std::erase(words, "");
  return words;
}

std::optional<int> NumberBehind(std::string_view key, std::string_view option, int least, int most) {
  if (!option.starts_with(key)) return std::nullopt;
  int number = 0;
  std::from_chars(option.data() + key.size(), option.data() + option.size(), number);
  return std::clamp(number, least, most);
}

void ApplyOption(std::string_view option, Settings& settings) {
  if (const auto dots = NumberBehind("ndots:", option, 0, kDotsMax)) settings.ndots = *dots;
  if (const auto seconds = NumberBehind("timeout:", option, 1, kTimeoutMaxSeconds))
    settings.timeout = std::chrono::seconds(*seconds);
  if (const auto rounds = NumberBehind("attempts:", option, 1, kAttemptsMax)) settings.attempts = *rounds;
  if (option == "rotate") settings.rotate = true;
  if (option == "use-vc") settings.use_tcp = true;
  if (option == "no-tld-query" || option == "no_tld_query") settings.no_tld_query = true;
}

}  // namespace

ResolvConf ParseResolvConf(std::string_view text) {
  ResolvConf conf;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream rest(line.substr(0, line.find_first_of("#;")));
    std::string key;
    std::vector<std::string> words;
    rest >> key;
    for (std::string word; rest >> word;) words.push_back(word);
    if (words.empty() || !line.starts_with(key)) continue;
    if (key == "nameserver" && IsServerAddress(words[0])) conf.servers.push_back(words[0]);
    if (key == "domain") conf.search = DomainsOf({words[0]});
    if (key == "search") conf.search = DomainsOf(words);
    if (key == "options") conf.options.insert(conf.options.end(), words.begin(), words.end());
  }
  return conf;
}

ResolvConf CompleteForBox(ResolvConf box, std::string_view hostname) {
  if (box.servers.empty()) box.servers.emplace_back("127.0.0.1");
  if (box.servers.size() > kBoxServersMax) box.servers.resize(kBoxServersMax);
  const std::size_t dot = hostname.find('.');
  if (!box.search && dot != std::string_view::npos)
    box.search = DomainsOf({std::string(hostname.substr(dot + 1))});
  return box;
}

Settings Combine(const ResolvConf& box, const ResolvConf& own) {
  Settings settings;
  settings.servers = own.servers.empty() ? box.servers : own.servers;
  if (box.search) settings.search = *box.search;
  if (own.search) settings.search = *own.search;
  for (const std::string& option : box.options) ApplyOption(option, settings);
  for (const std::string& option : own.options) ApplyOption(option, settings);
  return settings;
}

}  // namespace hs::dns

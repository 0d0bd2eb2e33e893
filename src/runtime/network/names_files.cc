#include "runtime/network/names_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>

namespace hs {
namespace {

// Nothing that could end a line or start another.
bool IsWord(const std::string& text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](unsigned char c) { return c > ' ' && c < 127 && c != '#'; });
}

// Options of the box that only the client can follow.
constexpr std::array<std::string_view, 5> kClientOptions = {"edns0", "trust-ad", "single-request",
                                                            "single-request-reopen", "no-aaaa"};
constexpr std::chrono::seconds kClientTimeoutMax{30};

std::string LineOf(std::string_view key, const std::vector<std::string>& words) {
  return words.empty() ? "" : fmt::format("{} {}\n", key, fmt::join(words, " "));
}

std::string TextOf(const dns::ResolvConf& conf) {
  std::string out;
  for (const std::string& server : conf.servers) out += LineOf("nameserver", {server});
  if (conf.search) out += conf.search->empty() ? "search .\n" : LineOf("search", *conf.search);
  return out + LineOf("options", conf.options);
}

}  // namespace

std::string RenderHosts(const IpAddress& address, const std::string& hostname,
                        const std::vector<std::string>& names, const ContainerSpec& spec,
                        const IpAddress& gateway) {
  std::string out = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
  const IpAddress own = address.IsUnspecified() ? IpAddress::V4(127, 0, 0, 1) : address;
  if (IsWord(hostname)) out += fmt::format("{}\t{}\n", own.ToString(), hostname);
  for (const std::string& name : names) {
    const bool elsewhere =
        std::ranges::any_of(spec.hosts, [&](const auto& host) { return host.first == name; });
    if (IsWord(name) && name != hostname && !elsewhere) out += fmt::format("{}\t{}\n", own.ToString(), name);
  }
  for (const auto& [name, where] : spec.hosts) {
    const std::string ip = where == "host-gateway" ? gateway.ToString() : where;
    if (IsWord(name) && IsWord(ip)) out += fmt::format("{}\t{}\n", ip, name);
  }
  return out;
}

dns::ResolvConf DnsKeysOf(const ContainerSpec& spec) {
  dns::ResolvConf keys{spec.dns, {}, spec.dns_options};
  if (!spec.dns_search.empty() && std::ranges::all_of(spec.dns_search, IsWord)) keys.search = spec.dns_search;
  std::erase_if(keys.servers, [](const std::string& server) { return !IsWord(server); });
  std::erase_if(keys.options, [](const std::string& option) { return !IsWord(option); });
  return dns::ParseResolvConf(TextOf(keys));
}

std::string RenderResolvConf(const dns::ResolvConf& own, const dns::ResolvConf& box,
                             const std::string& server) {
  const dns::Settings wanted = dns::Combine(box, own);
  dns::ResolvConf shown{{server}, own.search, own.options};
  if (!own.search && !wanted.search.empty()) shown.search.emplace(1, std::string(dns::kBoxDomains));
  const bool says_dots = std::ranges::any_of(
      own.options, [](const std::string& option) { return option.starts_with("ndots:"); });
  if (!says_dots) shown.options.insert(shown.options.begin(), "ndots:0");
  for (const std::string& option : box.options)
    if (std::ranges::find(kClientOptions, option) != kClientOptions.end()) shown.options.push_back(option);

  // A later line overrides an earlier one in glibc, musl and Go.
  const dns::Settings client = dns::Combine({}, shown);
  std::vector<std::string> overrides;
  // With its own domains first, the client would ask for a service's name outside. The resolver applies ndots instead.
  if (own.search && !own.search->empty() && client.ndots != 0) overrides.emplace_back("ndots:0");
  // The client knows one server, and has to wait while the resolver tries all of them.
  const std::chrono::seconds round =
      std::min(wanted.timeout * static_cast<int>(wanted.servers.size()), kClientTimeoutMax);
  if (round > client.timeout) overrides.push_back(fmt::format("timeout:{}", round.count()));
  if (wanted.attempts > client.attempts) overrides.push_back(fmt::format("attempts:{}", wanted.attempts));
  return TextOf(shown) + LineOf("options", overrides);
}

std::string RenderDnsKeys(const dns::ResolvConf& own, bool internal) {
  return "# dns, dns_search and dns_opt of the service\n" + TextOf(own) +
         (internal ? LineOf("options", {std::string(dns::kInternalOption)}) : "");
}

std::string RenderHostResolvConf(const dns::ResolvConf& own, const std::string& box_text) {
  if (own.servers.empty() && !own.search && own.options.empty()) return box_text;
  dns::ResolvConf conf = dns::ParseResolvConf(box_text);
  if (!own.servers.empty()) conf.servers = own.servers;
  if (own.search) conf.search = own.search;
  return TextOf(conf) + LineOf("options", own.options);
}

}  // namespace hs

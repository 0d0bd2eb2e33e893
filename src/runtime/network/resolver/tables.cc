#include "runtime/network/resolver/tables.h"

#include <arpa/inet.h>
#include <sys/utsname.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "runtime/process/one_off_id.h"

namespace hs::dns {

std::optional<Client> ReadClient(const std::string& dir, const std::string& replica) {
  std::ifstream file(dir + "/replicas/" + replica + "/attached");
  std::uint32_t place = 0;
  std::string host;
  Client client;
  if (!(file >> place >> host >> client.service)) return std::nullopt;
  constexpr std::string_view kPortWord = "port=";
  constexpr std::string_view kAsksWord = "asks=";
  bool keeps_address = false;
  for (std::string word; file >> word;) {
    if (word.starts_with(kPortWord)) {
      client.port = std::atoi(word.c_str() + kPortWord.size());
    } else if (word.starts_with(kAsksWord)) {
      client.asks = word.substr(kAsksWord.size());
      client.on_box = true;
    } else if (word.starts_with("kept=")) {
      keeps_address = true;
    } else if (word != "ipv6") {
      client.servers.push_back(word);
    }
  }
  if (IsOneOff(ReplicaId{std::strtoull(replica.c_str(), nullptr, 16)})) client.service += kOneOffNames;
  const bool has_own = host.find_first_not_of('0') == std::string::npos;
  const bool has_network = has_own && (place != 0 || keeps_address);
  if (!client.on_box && !has_network) return std::nullopt;
  return client;
}

std::optional<std::vector<std::uint32_t>> Find(const std::string& dir, const std::string& service,
                                               const std::string& name) {
  std::ifstream file(dir + "/names/" + service);
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with(name) || line.size() <= name.size() || line[name.size()] != ' ') continue;
    std::vector<std::uint32_t> addresses;
    std::istringstream words(line.substr(name.size()));
    for (std::string word; words >> word;) {
      in_addr address{};
      if (inet_pton(AF_INET, word.c_str(), &address) == 1) addresses.push_back(ntohl(address.s_addr));
    }
    return addresses;
  }
  return std::nullopt;
}

OwnSettings ReadOwnSettings(const std::string& dir, const std::string& replica) {
  const std::string folder = dir + "/replicas/" + replica;
  const ResolvConf shown = ParseResolvConf(ReadResolvConf(folder + "/resolv.conf"));
  const std::string text = ReadResolvConf(folder + "/dns");
  OwnSettings own{ParseResolvConf(text), shown.search.has_value()};
  own.internal = std::erase(own.conf.options, kInternalOption) != 0;
  if (text.empty()) {
    // Version 0.2 started it. Its resolv.conf has the keys of the service, and ndots:0 where they give no ndots.
    own.conf = {{}, shown.search, shown.options};
    std::erase(own.conf.options, "ndots:0");
  }
  return own;
}

std::string ReadResolvConf(const std::string& path) {
  constexpr std::streamsize kSizeMax = 16384;
  std::ifstream file(path);
  std::string text(kSizeMax, '\0');
  file.read(text.data(), kSizeMax);
  text.resize(static_cast<std::size_t>(file.gcount()));
  return text;
}

ResolvConf BoxResolvConf(const std::string& text) {
  utsname box{};
  uname(&box);
  return CompleteForBox(ParseResolvConf(text), box.nodename);
}

}  // namespace hs::dns

// What the agent writes down for the resolver, below DATA/network:
//
//   replicas/ID/attached   PLACE HOST SERVICE [port=PORT] [asks=ADDRESS] [ipv6] [DNS...]; see attached.h
//   replicas/ID/dns        its `dns_search` and `dns_opt` in the syntax of resolv.conf; see names_files.h
//   names/SERVICE          what replicas of that service call others by: NAME [ADDRESS...]
//   names/SERVICE+         the same for its one-off commands
//
// Read afresh for each question: a change counts from the next one on, and nothing has to be told.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/network/resolver/settings.h"

namespace hs::dns {

inline constexpr char kOneOffNames = '+';

struct Client {
  std::string service;  // its file in names/
  std::string asks = "127.0.0.11";
  bool on_box = false;               // a plain process: `asks` is in the box's own network
  int port = 53;                     // where its questions come
  std::vector<std::string> servers;  // for names that are not the cluster's; none: the box's own
};

// None: it is not there, asks nothing, or uses the network of another replica.
std::optional<Client> ReadClient(const std::string& dir, const std::string& replica);

// None: the name is not the cluster's. `name` in lower case.
std::optional<std::vector<std::uint32_t>> Find(const std::string& dir, const std::string& service,
                                               const std::string& name);

struct OwnSettings {
  ResolvConf conf;        // without servers
  bool searches = false;  // the replica's resolv.conf has a search list
  bool internal = false;  // all its networks are
};
OwnSettings ReadOwnSettings(const std::string& dir, const std::string& replica);

// The start of a file, as much as any resolv.conf needs. Empty where it cannot be read.
std::string ReadResolvConf(const std::string& path);

// `text` as glibc understands it on this box.
ResolvConf BoxResolvConf(const std::string& text);

}  // namespace hs::dns

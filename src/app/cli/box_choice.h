// Finds a box that answers, among several addresses and host names.
//
// The hosts are asked in their order, each 300 ms after the one before or as soon as that has failed. The first good answer wins,
// so a silent box costs 300 ms. The token goes only to a box that has proven the token's CA (runtime/http/client.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"
#include "base/time.h"

namespace hs {

inline constexpr std::uint16_t kApiPort = 7700;

struct HostAndPort {
  std::string host;  // a name or an IP address
  std::uint16_t port = kApiPort;
};
// HOST, HOST:PORT, or an address as Endpoint::Parse takes it. An error never repeats a token that was given in its place.
Result<HostAndPort> ParseHost(std::string_view text);

struct BoxQuestion {
  std::vector<std::string> hosts;  // as ParseHost takes them
  std::string token;
  bool insecure = false;
  Duration connect_wait = 5s;  // for each box
};
struct ChosenBox {
  Endpoint address;
  std::vector<std::string>
      members;  // addresses of the boxes that it knows and that accept connections, living ones first
};
// Blocks. A refusal of the token goes before all other errors.
Result<ChosenBox> ChooseBox(const BoxQuestion& question);

}  // namespace hs

#include "runtime/process/listeners.h"

#include <fmt/format.h>

#include <charconv>
#include <fstream>
#include <sstream>
#include <string>

namespace hs {
namespace {

// An address is written as words of 32 bits in the machine's order, which is little-endian on all that are supported.
bool IsLoopbackHex(std::string_view hex) {
  return hex == "00000000000000000000000001000000" ||
         (hex.ends_with("7F") && (hex.size() == 8 || hex.starts_with("0000000000000000FFFF0000")));
}

// The kernel lists listening sockets first. The rest can be long.
std::string ReadListening(const std::string& path) {
  std::ifstream file(path);
  std::string table;
  for (std::string line; std::getline(file, line) && (table.empty() || line.contains(" 0A "));)
    table += line + '\n';
  return table;
}

}  // namespace

std::vector<Endpoint> ParseListeners(std::string_view table) {
  std::vector<Endpoint> listeners;
  std::istringstream lines{std::string(table)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string number, local, remote, state;
    if (!(words >> number >> local >> remote >> state) || state != "0A") continue;
    const std::size_t colon = local.find(':');
    if (colon == std::string::npos) continue;
    std::uint16_t port = 0;
    std::from_chars(local.data() + colon + 1, local.data() + local.size(), port, 16);
    const bool loopback = IsLoopbackHex(std::string_view(local).substr(0, colon));
    if (port != 0)
      listeners.push_back({loopback ? IpAddress::V4(127, 0, 0, 1) : IpAddress::V4(0, 0, 0, 0), port});
  }
  return listeners;
}

ProbeResult LookAtListeners(const ProbeReplica& probe, pid_t process, bool own_network) {
  ProbeResult result{.id = probe.id, .probe = probe.probe, .code = ReasonCode::kPortRefuses};
  for (const char* name : {"tcp", "tcp6"}) {
    for (const Endpoint& listener :
         ParseListeners(ReadListening(fmt::format("/proc/{}/net/{}", process, name)))) {
      const bool for_others = listener.ip.IsUnspecified();
      const bool wanted = listener.port == probe.address.port;
      if (wanted && (for_others || !own_network))
        return {.id = probe.id, .probe = probe.probe, .healthy = true};
      if (own_network && (wanted || for_others) && !result.address) result.address = listener;
    }
  }
  return result;
}

}  // namespace hs

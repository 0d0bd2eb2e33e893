// The command line of the load generator.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <string>
#include <vector>

namespace storm {

extern const char* const kUsage;

struct Phase {
  double rate = 0;  // visitors a second
  double seconds = 0;
};

struct Asset {
  std::string path;
  std::size_t bytes = 0;
};

// kUsage explains the fields. Times are in seconds, and addresses in host order.
struct Options {
  std::vector<sockaddr_in> doors;
  bool tls = false;
  std::string host = "localhost";
  std::uint32_t first_address = 0x7f800001;
  std::uint32_t addresses = 1'000'000;
  std::uint32_t proxy = 0;
  std::string page = "/";
  std::string marker;
  std::string page_headers;  // each ends in CRLF
  std::vector<Asset> assets;
  std::size_t connections = 1;
  double patience = 5;
  int reloads = 0;
  unsigned seed = 1;
  std::size_t listeners = 0;
  bool web_socket = false;
  double reconnect_at = 0;
  std::vector<Phase> phases;

  double Seconds() const;
};

// Throws std::invalid_argument.
Options ParseOptions(const std::vector<std::string>& words);

}  // namespace storm

#include "options.h"

#include <arpa/inet.h>

#include <cstdlib>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace storm {

const char* const kUsage = R"(usage: storm_load --doors IP:PORT,... [OPTION...] RATE:SECONDS...

Visitors arrive at random, RATE a second, whether or not earlier ones were served. They take the doors in turn.
  --tls                HTTPS with TLS 1.3, and a full handshake for each connection. The certificate is not checked
  --host NAME          for the Host header and SNI (localhost)
  --from IP            the first visitor's loopback address (127.128.0.1)
  --addresses N        how many addresses the visitors have; 1 is a single client (1000000)
  --proxy IP           all connect from this loopback address, and name their own in X-Forwarded-For
  --page PATH          {n} stands for the visitor's number, {word} for a word of its own, {letter} for one of 26 (/)
  --marker TEXT        what the page must contain
  --header LINE        one more header for the page; repeatable
  --asset PATH:BYTES   is loaded after the page, and must have this length; repeatable
  --connections N      load the assets in parallel, the page's connection included (1)
  --patience SECONDS   for the page and all assets; then the visitor closes its connections (5)
  --reloads N          after a failure, 1 s later; or at once after giving up (0)
  --seed N
Listeners replace the visitors. They connect during the first phase, and stay until the last one ends. Give 0 as RATE.
  --listeners N        each repeats a long poll of --page, whose answer must come within --patience
  --web-socket         each holds a web socket instead, whose first message must contain --marker
  --reconnect-at S     all close their connections in this second, and connect again at once

Prints one JSON object for each second at the end; see tally.h.
Exits with status 1 if it fell behind its schedule or ran out of CPU, and with 2 if it could not run.
)";

namespace {

double Number(const std::string& text, double least = 0) {
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  const bool valid = !text.empty() && *end == '\0' && number >= least && number <= 1e9;
  if (!valid) throw std::invalid_argument("'" + text + "' is not a valid number here");
  return number;
}

std::uint32_t Loopback(const std::string& text) {
  in_addr address{};
  if (inet_pton(AF_INET, text.c_str(), &address) != 1 || ntohl(address.s_addr) >> 24 != 127)
    throw std::invalid_argument("'" + text + "' is not a loopback address");
  return ntohl(address.s_addr);
}

std::pair<std::string, double> SplitAtColon(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos) throw std::invalid_argument("'" + text + "' lacks a colon");
  return {text.substr(0, colon), Number(text.substr(colon + 1))};
}

std::vector<sockaddr_in> Doors(const std::string& list) {
  std::vector<sockaddr_in> doors;
  std::istringstream items(list);
  for (std::string item; std::getline(items, item, ',');) {
    const auto [address, port] = SplitAtColon(item);
    if (port < 1 || port > 65535) throw std::invalid_argument("'" + item + "' has no valid port");
    doors.push_back({.sin_family = AF_INET,
                     .sin_port = htons(static_cast<std::uint16_t>(port)),
                     .sin_addr = {htonl(Loopback(address))},
                     .sin_zero = {}});
  }
  return doors;
}

void SetOption(Options& options, const std::string& name, const std::string& value) {
  if (name == "--doors") {
    options.doors = Doors(value);
  } else if (name == "--host") {
    options.host = value;
  } else if (name == "--from") {
    options.first_address = Loopback(value);
  } else if (name == "--addresses") {
    options.addresses = static_cast<std::uint32_t>(Number(value, 1));
  } else if (name == "--proxy") {
    options.proxy = Loopback(value);
  } else if (name == "--page") {
    options.page = value;
  } else if (name == "--marker") {
    options.marker = value;
  } else if (name == "--header") {
    options.page_headers += value + "\r\n";
  } else if (name == "--asset") {
    const auto [path, bytes] = SplitAtColon(value);
    options.assets.push_back({path, static_cast<std::size_t>(bytes)});
  } else if (name == "--connections") {
    options.connections = static_cast<std::size_t>(Number(value, 1));
  } else if (name == "--patience") {
    options.patience = Number(value, 0.001);
  } else if (name == "--reloads") {
    options.reloads = static_cast<int>(Number(value));
  } else if (name == "--seed") {
    options.seed = static_cast<unsigned>(Number(value));
  } else if (name == "--listeners") {
    options.listeners = static_cast<std::size_t>(Number(value, 1));
  } else if (name == "--reconnect-at") {
    options.reconnect_at = Number(value);
  } else {
    throw std::invalid_argument("unknown option " + name);
  }
}

}  // namespace

double Options::Seconds() const {
  double sum = 0;
  for (const Phase& phase : phases) sum += phase.seconds;
  return sum;
}

Options ParseOptions(const std::vector<std::string>& words) {
  Options options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--tls") {
      options.tls = true;
    } else if (word == "--web-socket") {
      options.web_socket = true;
    } else if (!word.starts_with("--")) {
      const auto [rate, seconds] = SplitAtColon(word);
      options.phases.push_back({Number(rate), seconds});
    } else if (++i < words.size()) {
      SetOption(options, word, words[i]);
    } else {
      throw std::invalid_argument(word + " needs a value");
    }
  }
  if (options.doors.empty() || options.phases.empty())
    throw std::invalid_argument("give --doors and a phase");
  if ((options.first_address + options.addresses - 1) >> 24 != 127)
    throw std::invalid_argument("--from and --addresses reach beyond the loopback network");
  return options;
}

}  // namespace storm

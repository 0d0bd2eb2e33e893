#include "runtime/door/renewals.h"

#include <fmt/format.h>

#include <sstream>
#include <utility>

#include "runtime/door/control.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr Duration kRenewalTimeout = 5s;
// A command and its payload must fit HAProxy's buffer of 16 kB, of which it keeps 1 kB free.
constexpr std::size_t kRenewalBytesMax = 14'000;

// An empty line would end the payload, and what follows would be read as commands.
std::string PayloadOf(const std::string& pem) {
  std::string payload;
  std::istringstream lines(pem);
  for (std::string line; std::getline(lines, line);) {
    std::erase(line, '\r');
    if (!line.empty()) payload += line + '\n';
  }
  return payload;
}

boost::asio::awaitable<bool> GiveCertificate(std::string socket, std::string path, std::string pem) {
  const std::string set = fmt::format("@1 set ssl cert {} <<\n{}", EscapeWord(path), PayloadOf(pem));
  if (set.size() > kRenewalBytesMax) co_return false;
  const Result<std::string> begun = co_await AskHaproxy(socket, set, kRenewalTimeout);
  if (!begun || !begun->starts_with("Transaction ")) co_return false;
  const std::string commit = "@1 commit ssl cert " + EscapeWord(path);
  const Result<std::string> ended = co_await AskHaproxy(socket, commit, kRenewalTimeout);
  co_return ended && ended->find("Success!") != std::string::npos;
}

}  // namespace

boost::asio::awaitable<std::string> Renewals::Apply(DoorConfig config, DoorSites sites, std::string loaded,
                                                    pid_t worker) {
  if (std::exchange(worker_, worker) != worker) given_.clear();
  std::string renewed = WithRenewals(loaded, sites);
  if (renewed == loaded || !WriteSites(config, sites)) co_return loaded;
  for (const auto& [host, pem] : sites.certificates) {
    if (given_[host] == pem) continue;
    given_.erase(host);  // not known, should the answer be lost
    const bool taken = co_await GiveCertificate(MasterSocketPath(config), SitePath(config, host), pem);
    if (!taken) co_return loaded;
    given_[host] = pem;
  }
  // The next agent reads from this file what HAProxy has.
  co_return ReplaceFile(ConfigPath(config), renewed) ? renewed : loaded;
}

}  // namespace hs

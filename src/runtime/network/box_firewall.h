// Keeps the agent's rules in the firewalls of other programs: ufw, Docker, nftables.conf. core/firewall decides which.
//
// Blocks while nft runs. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/firewall/openings.h"
#include "core/firewall/verdict.h"
#include "runtime/os/fd.h"
#include "runtime/os/run.h"

namespace hs {

// The rules of nftables and iptables-legacy as they are now.
Result<firewall::Ruleset> ReadBoxRules();
// Returns why nft or iptables-legacy did not list the rules.
std::string WhyListingFailed(const ProgramEnd& end);

class BoxFirewall {
 public:
  // Runs no program unless `net` or other programs' rules have changed, or iptables-legacy is in use.
  // Returns true if it read the rules, or any table has changed.
  bool Keep(const firewall::ContainerNet& net);
  void Remove(const firewall::ContainerNet& net);

  // As of the last Keep.
  const std::vector<firewall::ClosedPort>& ClosedUdp(std::uint16_t port);
  const std::vector<firewall::ClosedPort>& GuardedTcp(std::uint16_t port);
  // A chain of ip6tables drops what is forwarded, and none of its table names an agent's bridge.
  bool drops_ipv6() const { return drops_ipv6_; }
  const std::vector<std::string>& troubles() const { return troubles_; }

 private:
  // False: nft failed, and `troubles_` says so.
  bool Read();

  Fd changes_;  // receives the notifications of nftables. Without it, a change of any table counts.
  firewall::ContainerNet net_;
  firewall::Ruleset rules_;
  std::optional<std::uint32_t> generation_;  // of the kernel's rules, at the last Keep or Read
  bool checked_twice_ = false;               // the next Keep reads the rules again, to check our last change
  std::string legacy_;                       // the listing of iptables-legacy
  std::chrono::steady_clock::time_point legacy_due_;
  std::map<std::uint16_t, std::vector<firewall::ClosedPort>> closed_;
  std::map<std::uint16_t, std::vector<firewall::ClosedPort>> guarded_;
  bool drops_ipv6_ = false;
  std::vector<std::string> troubles_;
};

}  // namespace hs

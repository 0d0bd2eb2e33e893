#include "runtime/network/box_firewall.h"

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include <cerrno>
#include <fstream>
#include <sstream>
#include <utility>

#include "runtime/network/kernel_changes.h"
#include "runtime/network/netlink.h"
#include "runtime/network/own_table.h"
#include "runtime/network/rules.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

constexpr Duration kLegacyLook = 5s;  // iptables-legacy has no counter of changes
constexpr Duration kListingPatience = 20s;

// Reads all waiting notifications. Returns true if some were lost, or one is about a table that no agent owns.
bool TakeForeignRuleChanges(const Fd& changes) {
  bool foreign = false;
  const bool whole = ReadNotifications(changes.get(), [&](const nlmsghdr& message) {
    if (NFNL_MSG_TYPE(message.nlmsg_type) == NFT_MSG_NEWGEN) return;
    // Chains, rules, sets, elements and objects name their table in the same attribute.
    if (!AttributesOf(message, sizeof(nfgenmsg))[NFTA_TABLE_NAME].starts_with("hs_")) foreign = true;
  });
  return foreign || !whole;
}

// Listing a table that is not loaded would load it.
bool HasLegacyFilter() {
  std::ifstream names("/proc/thread-self/net/ip_tables_names");
  for (std::string name; names >> name;)
    if (name == "filter") return true;
  return false;
}

Result<std::string> ListingBy(std::vector<std::string> words) {
  const std::string name = std::exchange(words.front(), FindProgram(words.front()));
  if (words.front().empty()) return BadInput(name + " is missing");
  Result<ProgramEnd> end = Run(words, {.timeout = kListingPatience});
  if (!end) return std::unexpected(end.error());
  if (!end->ok()) return BadInput(name + " failed: " + WhyListingFailed(*end));
  return std::move(end->out);
}

Result<std::string> NftListing() { return ListingBy({"nft", "-a", "-s", "-t", "list", "ruleset"}); }
Result<std::string> LegacyListing() { return ListingBy({"iptables-legacy", "-w", "2", "-S"}); }

bool DropsForwardedIpv6(const std::string& listing) {
  for (std::size_t at = 0; (at = listing.find("table ip6 ", at)) != listing.npos; ++at) {
    const std::string table = listing.substr(at, listing.find("\n}", at) - at);
    if (table.find("name \"hs-") != table.npos) continue;
    for (std::size_t hook = 0; (hook = table.find(" hook forward ", hook)) != table.npos; ++hook)
      if (table.find("policy drop", hook) < table.find('\n', hook)) return true;
  }
  return false;
}

}  // namespace

std::string WhyListingFailed(const ProgramEnd& end) {
  if (std::string why = WhyKilled(end, kListingPatience); !why.empty()) return why;
  if (end.truncated) return "it lists too many rules";
  std::istringstream lines(end.error);
  // nft first warns about the tables of iptables, which every box with Docker or ufw has.
  for (std::string line; std::getline(lines, line);)
    if (!line.empty() && !line.starts_with("# Warning")) return line;
  return "it ended with code " + std::to_string(end.exit_code);
}

Result<firewall::Ruleset> ReadBoxRules() {
  const Result<std::string> listing = NftListing();
  if (!listing) return std::unexpected(listing.error());
  firewall::Ruleset rules = firewall::ReadNft(*listing);
  if (!HasLegacyFilter()) return rules;
  const Result<std::string> legacy = LegacyListing();
  if (!legacy) return std::unexpected(legacy.error());
  rules.push_back(firewall::ReadLegacy(*legacy));
  return rules;
}

bool BoxFirewall::Read() {
  changes_ = SubscribeToTableChanges();
  generation_ = RulesGeneration();
  const Result<std::string> listing = NftListing();
  if (!listing) {
    generation_.reset();
    troubles_ = {"its firewall cannot be read, and may block containers: " + listing.error().message};
    return false;
  }
  rules_ = firewall::ReadNft(*listing);
  if (!legacy_.empty()) rules_.push_back(firewall::ReadLegacy(legacy_));
  closed_.clear();
  guarded_.clear();
  drops_ipv6_ = DropsForwardedIpv6(*listing);
  return true;
}

bool BoxFirewall::Keep(const firewall::ContainerNet& net) {
  const std::optional<std::uint32_t> generation = RulesGeneration();
  bool changed = std::exchange(net_, net) != net || !generation_ ||
                 (changes_ ? TakeForeignRuleChanges(changes_) : generation_ != generation);
  if (const auto now = std::chrono::steady_clock::now(); now >= legacy_due_ && HasLegacyFilter()) {
    legacy_due_ = now + kLegacyLook;
    const std::string listing = LegacyListing().value_or(legacy_);
    changed = std::exchange(legacy_, listing) != listing || changed;
  }
  if (!changed) return std::exchange(generation_, generation) != generation;
  if (!Read()) return false;
  std::vector<std::string> batches;  // one for each table: its owner may have locked it
  for (const firewall::Table& table : rules_)
    if (std::string commands = OpenCommands(table, net); !commands.empty())
      batches.push_back(std::move(commands));
  if (!batches.empty()) {
    // After a reload the handles mean other rules. The next call reads them again.
    if (generation_ != RulesGeneration()) {
      generation_.reset();
      return true;
    }
    for (const std::string& commands : batches)
      (void)LoadRules(commands);  // what stays blocked is reported below
    if (!Read()) return true;
    // A reload during our change must not count as seen.
    if (!std::exchange(checked_twice_, !checked_twice_)) generation_.reset();
  } else {
    checked_twice_ = false;
  }
  troubles_ = Obstacles(rules_, net);
  return true;
}

void BoxFirewall::Remove(const firewall::ContainerNet& net) {
  if (Read()) {
    for (const firewall::Table& table : rules_)
      if (const std::string commands = CloseCommands(table, net); !commands.empty())
        (void)LoadRules(commands);
  }
  *this = {};
}

const std::vector<firewall::ClosedPort>& BoxFirewall::ClosedUdp(std::uint16_t port) {
  const auto [known, fresh] = closed_.try_emplace(port);
  if (fresh) known->second = firewall::ClosedUdp(rules_, port);
  return known->second;
}

const std::vector<firewall::ClosedPort>& BoxFirewall::GuardedTcp(std::uint16_t port) {
  const auto [known, fresh] = guarded_.try_emplace(port);
  if (fresh) known->second = firewall::GuardedTcp(rules_, port);
  return known->second;
}

}  // namespace hs

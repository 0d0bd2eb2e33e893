#include "core/firewall/verdict.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace hs::firewall {
namespace {

constexpr int kJumpsMax = 16;  // as in the kernel
// With more boundaries between source addresses, sources are not told apart: each costs a walk over all rules.
constexpr std::size_t kBoundariesMax = 512;

enum class Holds { kNo, kMaybe, kYes };

bool Covers(const std::string& pattern, const std::string& name) {
  return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1)) : pattern == name;
}

Holds Known(bool holds) { return holds ? Holds::kYes : Holds::kNo; }

Holds HasName(const Match& match, const std::string& name) {
  if (name.empty()) return match.names == std::vector<std::string>{"lo"} ? Holds::kNo : Holds::kMaybe;
  return Known(std::ranges::any_of(match.names, [&](const std::string& one) { return Covers(one, name); }));
}

Holds HasNumber(const Match& match, std::optional<std::uint32_t> number) {
  const auto has = [&](const Range& range) {
    return number ? range.first <= *number && *number <= range.last
                  : range.first >> 24 != 127 || range.last >> 24 != 127;
  };
  if (!std::ranges::any_of(match.ranges, has)) return Holds::kNo;
  return number ? Holds::kYes : Holds::kMaybe;
}

Holds TestPositive(const Match& match, const Packet& packet) {
  switch (match.of) {
    case Match::Of::kIn:
      return HasName(match, packet.in);
    case Match::Of::kOut:
      return HasName(match, packet.out);
    case Match::Of::kSource:
      return HasNumber(match, packet.source);
    case Match::Of::kDestination:
      return HasNumber(match, packet.destination);
    case Match::Of::kProtocol:
      return HasName(match, packet.protocol);
    case Match::Of::kPort:
      return HasNumber(match, packet.port);
    case Match::Of::kAddressType:
      return HasName(match, packet.hook == Hook::kInput ? "local" : "unicast");
    case Match::Of::kState:
      if (packet.dnat && HasName(match, "dnat") == Holds::kYes) return Holds::kYes;
      return HasName(match, packet.established ? "established" : "new");
    case Match::Of::kUnknown:
      break;
  }
  return Holds::kMaybe;
}

Holds Applies(const Rule& rule, const Packet& packet) {
  Holds all = Holds::kYes;
  for (const Match& match : rule.matches) {
    const Holds one = TestPositive(match, packet);
    all = std::min(all, match.negated && one != Holds::kMaybe ? Known(one == Holds::kNo) : one);
    if (all == Holds::kNo) break;
  }
  return all;
}

const Chain* TargetOf(const Table& table, const Rule& rule, int depth) {
  if (rule.target.empty() || depth >= kJumpsMax) return nullptr;
  const auto found = std::ranges::find(table.chains, rule.target, &Chain::name);
  return found == table.chains.end() ? nullptr : &*found;
}

// The ways in which a walk through a chain can end.
struct Ends {
  bool accepts = false;
  bool drops = false;
  bool returns = false;
  Drop drop;  // the last one
};

bool IsAimed(const Rule& rule) {
  return std::ranges::any_of(
      rule.matches, [](const Match& match) { return !match.negated && match.of <= Match::Of::kDestination; });
}

// `certain`: rules that only may apply are passed over, so the walk has one end.
Ends Walk(const Table& table, const Chain& chain, const Packet& packet, bool certain, int depth) {
  Ends ends;
  for (std::size_t i = 0; i < chain.rules.size(); ++i) {
    const Rule& rule = chain.rules[i];
    const Holds applies = rule.action == Rule::Action::kNone ? Holds::kNo : Applies(rule, packet);
    if (applies == Holds::kNo) continue;
    Ends own{rule.action == Rule::Action::kAccept,
             rule.action == Rule::Action::kDrop,
             rule.action == Rule::Action::kReturn,
             {i, IsAimed(rule)}};
    const Chain* const target = TargetOf(table, rule, depth);
    const bool unknown = target == nullptr && rule.action >= Rule::Action::kJump;
    if (certain && (unknown || applies == Holds::kMaybe)) continue;
    if (target != nullptr) own = Walk(table, *target, packet, certain, depth + 1);
    if (unknown) own = {true, true, true, {}};
    ends.accepts = ends.accepts || own.accepts;
    ends.drops = ends.drops || own.drops;
    if (own.drops) ends.drop = {i, own.drop.aimed};
    const bool goes_on = own.returns && (rule.action == Rule::Action::kJump || unknown);
    ends.returns = ends.returns || (own.returns && !goes_on);
    if (applies == Holds::kYes && !goes_on) return ends;
  }
  ends.returns = true;
  return ends;
}

// Calls `visit` for this rule and for all rules below it, until it returns false for one.
template <typename Visit>
void Descend(const Table& table, const Rule& rule, int depth, const Visit& visit) {
  const Chain* const target = visit(rule) ? TargetOf(table, rule, depth) : nullptr;
  if (target == nullptr) return;
  for (const Rule& below : target->rules) Descend(table, below, depth + 1, visit);
}

std::vector<Range> ClosedSources(const Ruleset& rules, Packet packet, const std::set<std::uint32_t>& starts,
                                 Verdict least) {
  constexpr std::uint32_t kLast = ~std::uint32_t{0};
  std::vector<Range> closed;
  if (starts.size() > kBoundariesMax) {
    if (Judge(rules, packet) >= least) closed.push_back({0, kLast});
    return closed;
  }
  for (auto start = starts.begin(); start != starts.end(); ++start) {
    packet.source = *start;
    if (Judge(rules, packet) < least) continue;
    if (closed.empty() || closed.back().last + 1 != *start) closed.push_back({*start, 0});
    closed.back().last = std::next(start) == starts.end() ? kLast : *std::next(start) - 1;
  }
  return closed;
}

std::vector<ClosedPort> ClosedTo(const Ruleset& rules, Packet packet, Verdict least) {
  std::set<std::string> interfaces = {"*"};
  std::set<std::uint32_t> starts = {0};  // of address ranges that all rules treat alike
  const auto collect = [&](const Rule& rule) {
    if (Applies(rule, packet) == Holds::kNo) return false;
    for (const Match& match : rule.matches) {
      if (match.of == Match::Of::kIn) interfaces.insert(match.names.begin(), match.names.end());
      if (match.of != Match::Of::kSource) continue;
      for (const Range& range : match.ranges) starts.insert({range.first, range.last + 1});
    }
    return true;
  };
  for (const Table& table : rules) {
    for (const Chain& chain : table.chains) {
      if (chain.hook != Hook::kInput) continue;
      for (const Rule& rule : chain.rules) Descend(table, rule, 0, collect);
    }
  }
  std::vector<ClosedPort> closed;
  for (const std::string& in : interfaces) {
    packet.in = in;
    ClosedPort one{packet.port, in, {}, ClosedSources(rules, packet, starts, least)};
    std::ranges::copy_if(interfaces, std::back_inserter(one.except),
                         [&](const std::string& other) { return other != in && Covers(in, other); });
    if (!one.sources.empty()) closed.push_back(std::move(one));
  }
  return closed;
}

}  // namespace

Verdict Judge(const Table& table, const Packet& packet) {
  Verdict worst = Verdict::kPasses;
  for (const Chain& chain : table.chains) {
    if (chain.hook != packet.hook) continue;
    const Ends ends = Walk(table, chain, packet, false, 0);
    if (!ends.accepts && (!ends.returns || chain.drops)) return Verdict::kBlocked;
    if (ends.drops || (ends.returns && chain.drops)) worst = Verdict::kUncertain;
  }
  return worst;
}

Verdict Judge(const Ruleset& rules, const Packet& packet) {
  Verdict worst = Verdict::kPasses;
  for (const Table& table : rules) worst = std::max(worst, Judge(table, packet));
  return worst;
}

std::optional<Drop> FindDrop(const Table& table, const Chain& chain, const Packet& packet) {
  const Ends ends = Walk(table, chain, packet, true, 0);
  if (ends.drops) return ends.drop;
  if (ends.returns && chain.drops) return Drop{chain.rules.size(), false};
  return std::nullopt;
}

bool CanDrop(const Table& table, const Rule& rule) {
  bool drops = false;
  Descend(table, rule, 0, [&](const Rule& one) {
    drops = drops || one.action == Rule::Action::kDrop;
    return !drops;
  });
  return drops;
}

std::vector<ClosedPort> ClosedUdp(const Ruleset& rules, std::uint16_t port) {
  return ClosedTo(rules, {.protocol = "udp", .port = port}, Verdict::kBlocked);
}

std::vector<ClosedPort> GuardedTcp(const Ruleset& rules, std::uint16_t port) {
  return ClosedTo(rules, {.protocol = "tcp", .port = port}, Verdict::kUncertain);
}

}  // namespace hs::firewall

#include "core/firewall/ruleset.h"

#include <algorithm>
#include <map>

#include "base/endpoint.h"
#include "base/text.h"

namespace hs::firewall {
namespace {

using Of = Match::Of;
using Action = Rule::Action;

// Without an empty last part.
std::vector<std::string_view> SplitAt(std::string_view text, char separator) {
  std::vector<std::string_view> parts = Split(text, separator);
  if (parts.back().empty()) parts.pop_back();
  return parts;
}

// Without the blanks, quotes and braces around it.
std::string Bare(std::string_view text) { return std::string(Trim(text, " \"{}")); }

// Text in quotes or braces is one word.
class Words {
 public:
  explicit Words(std::string_view line) : rest_(line) {}
  std::string_view Peek() const { return Words(rest_).Take(); }
  bool Skip(std::string_view word) { return Peek() == word && !Take().empty(); }
  // Empty at the end of the line.
  std::string_view Take() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
    std::size_t end = 0;
    bool quoted = false;
    for (int depth = 0; end < rest_.size() && (quoted || depth > 0 || rest_[end] != ' '); ++end) {
      if (rest_[end] == '"') quoted = !quoted;
      if (!quoted && rest_[end] == '{') ++depth;
      if (!quoted && rest_[end] == '}') --depth;
    }
    const std::string_view word = rest_.substr(0, end);
    rest_.remove_prefix(end);
    return word;
  }

 private:
  std::string_view rest_;
};

std::optional<std::uint32_t> ReadNumber(std::string_view text, bool address) {
  std::uint32_t number = 0;
  if (address) {
    const Result<IpAddress> ip = IpAddress::Parse(text);
    if (!ip || !ip->IsV4()) return std::nullopt;
    for (std::size_t i = 12; i < 16; ++i) number = number << 8 | ip->bytes[i];
    return number;
  }
  if (!ReadInteger(text, number)) return std::nullopt;
  return number;
}

std::optional<Range> ReadRange(std::string_view text, bool address) {
  const std::size_t at = text.find_first_of("-:/");
  const auto first = ReadNumber(text.substr(0, at), address);
  if (!first) return std::nullopt;
  if (at == std::string_view::npos) return Range{*first, *first};
  const bool prefix = text[at] == '/';
  const auto second = ReadNumber(text.substr(at + 1), address && !prefix);
  if (!second || (prefix && *second > 32)) return std::nullopt;
  if (!prefix) return Range{*first, *second};
  const std::uint32_t rest = *second == 32 ? 0 : ~std::uint32_t{0} >> *second;
  return Range{*first & ~rest, *first | rest};
}

Match ReadMatch(Of of, bool negated, std::string_view values) {
  Match match{of, negated, {}, {}};
  const bool address = of == Of::kSource || of == Of::kDestination;
  for (const std::string_view part : SplitAt(values, ',')) {
    std::string value = Bare(part);
    if (value.empty() || value.find_first_of("@ \"&") != std::string::npos || value == ".") return {};
    if (address || of == Of::kPort) {
      const auto range = ReadRange(value, address);
      if (!range) return {};
      match.ranges.push_back(*range);
    } else if (of == Of::kIn || of == Of::kOut) {
      if (value.back() == '+') value.back() = '*';
      match.names.push_back(value);
    } else {
      value = Lower(value);
      match.names.push_back(value);
    }
  }
  return match;
}

Rule Sorted(Rule rule) {
  std::ranges::sort(rule.matches);
  rule.matches.erase(std::unique(rule.matches.begin(), rule.matches.end()), rule.matches.end());
  return rule;
}

bool ReadVerdict(std::string_view word, Words& words, Rule& rule) {
  static const std::map<std::string_view, Action> kVerdicts = {
      {"accept", Action::kAccept}, {"drop", Action::kDrop},   {"reject", Action::kDrop},
      {"return", Action::kReturn}, {"jump", Action::kJump},   {"goto", Action::kGoto},
      {"queue", Action::kUnknown}, {"vmap", Action::kUnknown}};
  const auto found = kVerdicts.find(word);
  if (found == kVerdicts.end()) return false;
  rule.action = found->second;
  if (rule.action == Action::kJump || rule.action == Action::kGoto) rule.target = Bare(words.Take());
  return true;
}

// Consumes the selector that begins with `word`. A selector of a protocol implies that protocol.
std::optional<Of> ReadSelector(std::string_view word, Words& words, Rule& rule) {
  if (word == "iif" || word == "iifname") return Of::kIn;
  if (word == "oif" || word == "oifname") return Of::kOut;
  if (word == "meta" && words.Skip("l4proto")) return Of::kProtocol;
  if (word == "ip" && words.Skip("protocol")) return Of::kProtocol;
  if (word == "ip" && words.Skip("saddr")) return Of::kSource;
  if (word == "ip" && words.Skip("daddr")) return Of::kDestination;
  if (word == "ct" && (words.Skip("state") || words.Skip("status"))) return Of::kState;
  if (word == "ct" && (words.Skip("original") || words.Skip("reply"))) words.Skip("ip");
  if (word == "fib" && words.Skip("daddr") && words.Skip("type")) return Of::kAddressType;
  if (word == "meta" && words.Skip("nfproto") && words.Skip("ipv6")) word = "ip6";
  if (word == "tcp" || word == "udp" || word == "icmp" || word == "icmpv6" || word == "ip6") {
    rule.matches.push_back(ReadMatch(Of::kProtocol, false, word));
    if (words.Skip("dport")) return Of::kPort;
  }
  if (word == "th" && words.Skip("dport")) return Of::kPort;
  return std::nullopt;
}

// Consumes a statement that does not decide anything. A rate limit counts as not exceeded.
bool SkipStatement(std::string_view word, Words& words) {
  if (word == "log") {
    while (words.Skip("prefix") || words.Skip("level") || words.Skip("flags") || words.Skip("group"))
      words.Take();
  } else if (word == "limit" && words.Skip("rate") && words.Peek() != "over") {
    words.Take();
    if (words.Skip("burst") && !words.Take().empty()) words.Take();
  } else if (word != "counter") {
    return false;
  }
  return true;
}

std::vector<Rule> ReadMap(const Rule& common, Of of, std::string_view entries) {
  std::vector<Rule> rules;
  for (const std::string_view entry : SplitAt(entries.substr(1, entries.size() - 2), ',')) {
    Rule rule = common;
    rule.of_map = true;
    Words words(entry);
    rule.matches.push_back(ReadMatch(of, false, words.Take()));
    for (auto word = words.Take(); !word.empty() && !ReadVerdict(word, words, rule);) word = words.Take();
    rules.push_back(Sorted(rule));
  }
  return rules;
}

void ReadHook(std::string_view line, Chain& chain) {
  if (line.starts_with("type filter hook input ")) chain.hook = Hook::kInput;
  if (line.starts_with("type filter hook forward ")) chain.hook = Hook::kForward;
  if (line.starts_with("type filter hook output ")) chain.hook = Hook::kOutput;
  chain.drops = line.find("policy drop") != std::string_view::npos;
}

void ReadTarget(std::string_view target, Action to_chain, Rule& rule) {
  static const std::map<std::string_view, Action> kTargets = {
      {"ACCEPT", Action::kAccept}, {"DROP", Action::kDrop}, {"REJECT", Action::kDrop},
      {"RETURN", Action::kReturn}, {"LOG", Action::kNone},  {"NFLOG", Action::kNone}};
  const auto found = kTargets.find(target);
  rule.action = found == kTargets.end() ? to_chain : found->second;
  if (found == kTargets.end()) rule.target = target;
}

Rule ReadLegacyRule(Words& words) {
  static const std::map<std::string_view, Of> kFlags = {
      {"-i", Of::kIn},         {"-o", Of::kOut},
      {"-s", Of::kSource},     {"-d", Of::kDestination},
      {"-p", Of::kProtocol},   {"--dport", Of::kPort},
      {"--dports", Of::kPort}, {"--ctstate", Of::kState},
      {"--state", Of::kState}, {"--dst-type", Of::kAddressType}};
  Rule rule;
  while (!words.Peek().empty()) {
    const bool negated = words.Skip("!");
    const std::string_view flag = words.Take();
    if (flag == "-j" || flag == "-g") {
      ReadTarget(words.Take(), flag == "-j" ? Action::kJump : Action::kGoto, rule);
      break;
    }
    if (const auto known = kFlags.find(flag); known != kFlags.end()) {
      rule.matches.push_back(ReadMatch(known->second, negated, words.Take()));
    } else if (flag == "-m" || flag == "--comment" || flag == "--limit" || flag == "--limit-burst") {
      words.Take();
    } else {
      rule.matches.emplace_back();
    }
  }
  return Sorted(rule);
}

}  // namespace

std::vector<Rule> ReadNftRule(std::string_view line) {
  constexpr std::string_view kHandle = " # handle ";
  Rule rule;
  if (const std::size_t at = line.rfind(kHandle); at != std::string_view::npos) {
    rule.handle = line.substr(at + kHandle.size());
    line = line.substr(0, at);
  }
  Words words(line);
  for (auto word = words.Take(); !word.empty(); word = words.Take()) {
    if (word == "comment") rule.comment = Bare(words.Take());
    if (word == "comment" || rule.action != Action::kNone) continue;
    if (ReadVerdict(word, words, rule) || SkipStatement(word, words)) continue;
    // An extension of iptables that nft cannot translate.
    if (word == "xt" && words.Skip("target")) {
      ReadTarget(Bare(words.Take()), Action::kNone, rule);
    } else if (word == "xt" && words.Skip("match")) {
      if (Bare(words.Take()) != "comment") rule.matches.emplace_back();
    } else if (const auto of = ReadSelector(word, words, rule); !of) {
      rule.matches.emplace_back();
    } else if (words.Skip("vmap")) {
      if (words.Peek().starts_with('{')) return ReadMap(rule, *of, words.Take());
      rule.action = Action::kUnknown;
    } else {
      const bool negated = words.Skip("!=");
      rule.matches.push_back(ReadMatch(*of, negated, words.Take()));
    }
  }
  return {Sorted(rule)};
}

Ruleset ReadNft(std::string_view listing) {
  Ruleset tables;
  bool in_table = false;
  bool in_chain = false;
  for (std::string_view line : SplitAt(listing, '\n')) {
    const std::size_t depth = line.find_first_not_of('\t');
    if (depth == std::string_view::npos) continue;
    line.remove_prefix(depth);
    Words words(line);
    if (depth == 0) {
      const std::string family(words.Skip("table") ? words.Take() : "");
      const std::string name(words.Take());
      in_table =
          (family == "ip" || family == "inet") && !name.starts_with("hs_") && !name.starts_with("hsp_");
      in_chain = false;
      if (in_table) tables.push_back({family + " " + name, false, {}});
    } else if (in_table && depth == 1 && line.starts_with("flags dormant")) {
      tables.pop_back();
      in_table = false;
    } else if (in_table && depth == 1) {
      in_chain = words.Skip("chain");
      if (in_chain) tables.back().chains.push_back({Bare(words.Take()), {}, false, {}});
    } else if (in_chain && depth == 2 && line.starts_with("type ")) {
      ReadHook(line, tables.back().chains.back());
    } else if (in_chain && depth == 2 && !line.starts_with('}') && !line.starts_with("comment ")) {
      for (Rule& rule : ReadNftRule(line)) tables.back().chains.back().rules.push_back(std::move(rule));
    }
  }
  return tables;
}

Table ReadLegacy(std::string_view listing) {
  Table table{"iptables-legacy", true, {}};
  for (const std::string_view line : SplitAt(listing, '\n')) {
    Words words(line);
    const std::string_view command = words.Take();
    const std::string name(words.Take());
    if (command == "-N") table.chains.push_back({name, {}, false, {}});
    if (command == "-P") {
      const Hook hook = name == "INPUT" ? Hook::kInput : name == "OUTPUT" ? Hook::kOutput : Hook::kForward;
      table.chains.push_back({name, hook, words.Take() == "DROP", {}});
    }
    const auto chain = std::ranges::find(table.chains, name, &Chain::name);
    if (command == "-A" && chain != table.chains.end()) chain->rules.push_back(ReadLegacyRule(words));
  }
  return table;
}

}  // namespace hs::firewall

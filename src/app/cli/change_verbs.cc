#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <chrono>
#include <optional>
#include <thread>

#include "api/find.h"
#include "app/cli/answer_codes.h"
#include "app/cli/nodes/shutdown.h"
#include "app/cli/stacks/await_stack.h"
#include "app/cli/stacks/stack_scope.h"
#include "app/cli/stacks/stack_verbs.h"
#include "app/cli/times.h"
#include "app/cli/verbs.h"
#include "app/cli/volumes/volume_talk.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "base/text.h"
#include "runtime/os/clock.h"
#include "wire/compose/names.h"
#include "wire/compose/scalars.h"

namespace hs {
namespace {

// `web=auto` gives the number back to x-scale or to the stack.
struct Wish {
  std::string service;
  std::optional<std::uint32_t> replicas;
};

Wish ParseWish(const std::string& text) {
  const auto equals = text.find('=');
  Wish wish{text.substr(0, equals), std::nullopt};
  if (equals != std::string::npos && equals > 0 && text.substr(equals + 1) == "auto") return wish;
  std::uint32_t replicas = 0;
  const char* end = text.data() + text.size();
  const auto [last, code] = equals == std::string::npos
                                ? std::from_chars_result{nullptr, std::errc::invalid_argument}
                                : std::from_chars(text.data() + equals + 1, end, replicas);
  constexpr std::uint32_t kMost = 100'000;  // what the API takes
  if (code == std::errc::result_out_of_range || (code == std::errc{} && last == end && replicas > kMost))
    throw CliError(fmt::format("'{}': at most {} replicas are allowed", text, kMost));
  if (code != std::errc{} || last != end || wish.service.empty()) {
    throw CliError(
        fmt::format("'{}' is not valid: write SERVICE=NUMBER or SERVICE=auto, such as web=3", text));
  }
  wish.replicas = replicas;
  return wish;
}

// Whether the cluster says within a moment that this cannot be placed; the reason, or empty.
std::string ShortageOf(CliContext& context, const std::string& service, std::uint32_t replicas) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  while (std::chrono::steady_clock::now() < deadline) {
    const auto status = ParseBody(context.Get("/v1/status"));
    const auto services = ParseBody(context.Get("/v1/services"));
    std::vector<std::string> names{service};
    for (const auto& item : services.as_array())
      if (Word(item, "number_of") == service) names.push_back(Word(item, "service"));
    for (const auto& item : status.at("short").as_array()) {
      // An earlier version serves on where a rollout stopped.
      if (std::ranges::count(names, Word(item, "service")) > 0 && Word(item, "of") != "version")
        return fmt::format("{} of {}: {}", Word(item, "missing"), service, Word(item, "reason"));
    }
    for (const auto& item : services.as_array()) {
      if (Word(item, "service") == service && Word(item, "healthy") == std::to_string(replicas)) return "";
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
  return "";
}

// Of several wishes all are carried out or none: one that cannot be is found before the first is.
void RequireAll(CliContext& context, const std::vector<std::string>& wanted, const std::string& list,
                const char* what) {
  if (wanted.size() < 2) return;  // the API's own answer will do
  std::vector<std::string> there;
  const auto listed = ParseBody(context.Get(list));
  for (const auto& item : listed.as_array()) {
    const std::string set = Word(item, "number_of");
    if (!set.empty() && std::ranges::count(there, set) == 0) there.push_back(set);
    there.push_back(Word(item, what));
  }
  for (const auto& name : wanted) {
    if (std::ranges::find(there, name) != there.end()) continue;
    throw CliError(
        fmt::format("no {} '{}'; there are: {}; nothing was changed", what, name, fmt::join(there, ", ")));
  }
}

void Scale(CliContext& context, const std::vector<std::string>& texts) {
  std::vector<Wish> wishes;
  std::vector<std::string> names;
  for (const auto& text : texts) wishes.push_back(ParseWish(text));
  for (Wish& wish : wishes) {
    if (const auto meant = context.FindService(wish.service)) wish.service = meant->service;
    names.push_back(wish.service);
  }
  RequireAll(context, names, "/v1/services", "service");
  for (const auto& wish : wishes) {
    const std::string path = "/v1/services/" + PercentEncoded(wish.service) + "/scale";
    PrintNote(context, wish.replicas
                           ? context.Call("PUT", path, fmt::format("{{\"replicas\":{}}}", *wish.replicas))
                           : context.Call("DELETE", path, ""));
  }
  for (const auto& wish : wishes) {
    if (!wish.replicas) continue;
    const std::string reason = ShortageOf(context, wish.service, *wish.replicas);
    if (reason.empty()) continue;
    PrintError(fmt::format("homeostat: {}\n", NotPlacedWords(context, reason)));
    context.exit_code = 2;
  }
}

// 8, 2.5: cores; 4g, 512m: bytes.
std::uint64_t Millicores(const std::string& text) {
  const auto value = compose::ParseMillicores(text);
  if (!value) throw CliError("--cores: " + value.error().message);
  return *value;
}
std::uint64_t Bytes(const std::string& text) {
  const auto value = compose::ParseBytes(text);
  if (!value) throw CliError("--memory: " + value.error().message);
  return *value;
}

void PrintQuotas(CliContext& context) {
  const std::string body = context.Get("/v1/quotas");
  if (context.options.json) return PrintLine(body);
  std::vector<std::vector<std::string>> rows;
  const auto list = ParseBody(body);
  const auto limit = [](const std::string& number) { return number == "0" ? "-" : number; };
  for (const auto& item : list.as_array()) {
    const double cores = std::stod(Word(item, "cpu_millicores")) / 1000;
    const auto mebibytes = std::stoull(Word(item, "memory_bytes")) >> 20;
    rows.push_back({Word(item, "subject"), limit(Word(item, "replicas")), limit(fmt::format("{:g}", cores)),
                    limit(std::to_string(mebibytes))});
  }
  PrintLine(FormatTable({"SUBJECT", "REPLICAS", "CORES", "MEMORY_MIB"}, rows));
}

void AddQuota(CLI::App& app, CliContext& context) {
  auto* quota = app.add_subcommand(
      "quota", "Manage quotas: hard limits for all services, for batch jobs or for one service");
  quota->require_subcommand(1);
  quota->add_subcommand("ls", "List the limits")->callback([&context] { PrintQuotas(context); });
  auto* set = quota->add_subcommand("set", "Set a limit: quota set services --cores 8 --memory 4g");
  auto subject = std::make_shared<std::string>();
  auto replicas = std::make_shared<std::uint32_t>(0);
  auto cores = std::make_shared<std::string>();
  auto memory = std::make_shared<std::string>();
  set->add_option("SUBJECT", *subject, "services, batch or service.NAME")->required();
  set->add_option("--replicas", *replicas, "the maximum number of replicas");
  set->add_option("--cores", *cores, "the maximum number of reserved CPU cores, such as 8 or 2.5");
  set->add_option("--memory", *memory, "the maximum amount of reserved memory, such as 4g");
  set->callback([&context, subject, replicas, cores, memory] {
    const std::string body =
        fmt::format("{{\"replicas\":{},\"cpu_millicores\":{},\"memory_bytes\":{}}}", *replicas,
                    cores->empty() ? 0 : Millicores(*cores), memory->empty() ? 0 : Bytes(*memory));
    PrintNote(context, context.Call("PUT", "/v1/quotas/" + PercentEncoded(*subject), body));
  });
  auto* rm = quota->add_subcommand("rm", "Remove a quota");
  auto lifted = std::make_shared<std::string>();
  rm->add_option("SUBJECT", *lifted, "the quota's name, from 'quota ls'")->required();
  rm->callback([&context, lifted] {
    PrintNote(context, context.Call("DELETE", "/v1/quotas/" + PercentEncoded(*lifted), ""));
  });
}

// "?a=1&b=1" of the flags that are set.
std::string FlagQuery(std::initializer_list<std::pair<const char*, bool>> flags) {
  std::string query;
  for (const auto& [name, set] : flags) {
    if (set) query += fmt::format("{}{}=1", query.empty() ? "?" : "&", name);
  }
  return query;
}

// A person at a terminal is asked before data is lost. A script removes an offline box without a confirmation.
std::string RemoveNode(CliContext& context, const std::string& name, bool force, bool yes) {
  const std::string target = "/v1/nodes/" + PercentEncoded(name);
  if (!force && !yes && isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0) {
    HttpCall call;
    call.method = "DELETE";
    call.target = target + "?ask=1";
    HttpReply reply = context.Raw(call);
    if (reply.status == 200) return std::move(reply.body);
    // Other errors come again below. An agent of an earlier release refuses the parameter.
    yes = reply.status == 409 && ParseBody(reply.body).at("error").as_object().contains("confirm");
    if (yes) {
      PrintError(fmt::format("homeostat: {}\n", ErrorText(reply)));
      AskToGoOn("Removing " + name + " loses that data");
    }
  }
  return context.Call("DELETE", target + FlagQuery({{"force", force}, {"confirm", yes}}), "");
}

constexpr auto kLook = std::chrono::milliseconds(200);
constexpr int kLooksUndrained = 25;

// What keeps a node that was asked to leave; nothing once its agent has ended, or answers nobody for a
// second.
struct Leaving {
  bool drained = false;
  std::string runs;     // replicas
  std::string pending;  // what cannot go elsewhere, and why
  std::string stuck;    // what else keeps it until a person acts
};

std::optional<Leaving> AskLeaving(CliContext& context, const std::string& node) {
  for (int tries = 0; tries < 5; ++tries) {
    if (tries > 0) std::this_thread::sleep_for(kLook);
    try {
      Leaving leaving;
      const auto self = ParseBody(context.Get("/v1/inspect/" + PercentEncoded(node)));
      // After its goodbye it has no drain, and a busy box needs seconds to end its programs.
      leaving.drained = Word(self, "drained") == "true" || Word(self, "state") == "left";
      if (const auto* drain = self.as_object().if_contains("drain")) {
        const auto stays = [](const json::value& each) { return each.at("stays").as_bool(); };
        if (std::ranges::any_of(drain->at("left").as_array(), stays)) leaving.stuck = Word(*drain, "says");
      }
      const auto replicas = ParseBody(context.Get("/v1/replicas"));
      for (const auto& item : replicas.as_array()) {
        if (Word(item, "node") == node && Word(item, "state") != "done")
          leaving.runs += (leaving.runs.empty() ? "" : ", ") + Word(item, "replica");
      }
      const auto status = ParseBody(context.Get("/v1/status"));
      for (const auto& item : status.at("short").as_array()) {
        if (Word(item, "of") == "version") continue;
        leaving.pending += fmt::format("; {} replica(s) of {} cannot move to another node: {}",
                                       Word(item, "missing"), Word(item, "service"), Word(item, "reason"));
      }
      for (const auto& item : status.at("trouble").as_array()) {
        const std::string what = Word(item, "what");
        const auto& nodes = item.at("nodes").as_array();
        if (CodeIn(item, "what") == ReasonCode::kDrainedKeeps &&
            std::ranges::find(nodes, json::value(node)) != nodes.end())
          leaving.pending += "; it " + what;
      }
      return leaving;
    } catch (const CliError&) {
    }
  }
  return std::nullopt;
}

// Waits until the node that was asked is gone, saying what keeps it.
void Leave(CliContext& context, bool now, bool yes) {
  const std::string node = Word(ParseBody(context.Get("/v1/status")), "node");
  // It may die before it is asked again.
  std::string ran = AskLeaving(context, node).value_or(Leaving{}).runs;
  PrintNote(context, context.Call("POST", "/v1/leave" + FlagQuery({{"now", now}, {"confirm", yes}}), ""));
  Leaving last;
  int undrained = 0;
  while (const auto leaving = AskLeaving(context, node)) {
    // The last thing that it does itself is to take the drain back.
    undrained = leaving->drained ? 0 : undrained + 1;
    if (undrained == kLooksUndrained && !now)
      throw CliError(node + " stays in the cluster: its drain was cancelled");
    if (!leaving->runs.empty() && (leaving->runs != last.runs || leaving->pending != last.pending) &&
        !context.options.json) {
      PrintError(fmt::format(
          "{} still runs {}{}{}\n", node, leaving->runs, leaving->pending,
          leaving->pending.empty() ? "" : "; 'homeostat leave --now' stops the replicas without waiting"));
    }
    if (leaving->runs.empty() && !leaving->stuck.empty() && leaving->stuck != last.stuck &&
        !context.options.json)
      PrintError(leaving->stuck + "\n");
    last = *leaving;
    ran = last.runs;
    std::this_thread::sleep_for(kLook);
  }
  if (!ran.empty() && !now) {
    throw CliError(node + " exited, or stopped answering, while it still ran " + ran +
                   ": it has not left the cluster; start it and repeat the command, or run 'homeostat nodes "
                   "rm' on another box");
  }
  if (!context.options.json) PrintLine(node + " has left the cluster");
}

void AddLeave(CLI::App& app, CliContext& context) {
  auto* leave = app.add_subcommand(
      "leave", "Move this node's work to others, leave the cluster and exit; Ctrl-C leaves it drained");
  auto now = std::make_shared<bool>(false);
  leave->add_flag("--now", *now,
                  "stop this node's replicas at once, without waiting for replacements on other nodes");
  auto shutdown = std::make_shared<bool>(false);
  leave->add_flag("--shutdown", *shutdown,
                  "prepare this box for power-off: move or stop its work, but keep it a member; Ctrl-C does "
                  "not undo that");
  auto yes = std::make_shared<bool>(false);
  leave->add_flag("-y,--yes", *yes, "proceed even if data that only this box has is lost");
  leave->callback(
      [&context, now, shutdown, yes] { *shutdown ? ShutDown(context, *now) : Leave(context, *now, *yes); });
}

// Returns the member "stacks" of a request for a token, with a comma before it.
std::string StacksOfTokenRequest(CliContext& context, const std::vector<std::string>& words) {
  json::array stacks;
  for (const std::string& word : words) {
    for (const std::string_view name : Split(word, ',')) {
      if (!compose::IsComposeName(name))
        throw CliError(fmt::format("--stack: '{}' is not a valid name of a stack", name));
      stacks.push_back(SafeText(StackCalled(std::string(name))));
    }
  }
  if (const std::string version = Word(ParseBody(context.Get("/v1/version")), "version");
      !IsAtLeastVersion05(version))
    throw CliError("--stack needs homeostat 0.5.0; the node that was asked runs " + version);
  return ",\"stacks\":" + json::serialize(stacks);
}

void AddToken(CLI::App& app, CliContext& context) {
  auto* token = app.add_subcommand("token", "Manage join tokens and API tokens");
  token->require_subcommand(1);
  token->add_subcommand("show", "Print the join token and nothing else")->callback([&context] {
    // A box that joined a moment ago does not know the cluster's tokens yet.
    const std::string body = context.GetPatiently("/v1/tokens/join", 5s);
    PrintLine(context.options.json ? body : Word(ParseBody(body), "token"));
  });
  auto* create = token->add_subcommand("create", "Make a token; it is shown only now");
  auto api = std::make_shared<bool>(false);
  auto role = std::make_shared<std::string>();
  auto ttl = std::make_shared<std::string>();
  create->add_flag("--api", *api, "create an API token instead of a join token");
  create->add_option("--role", *role, "the role of an API token: read, deploy or admin (default)")
      ->check(CLI::IsMember({"read", "deploy", "admin"}));
  auto* until =
      create->add_option("--ttl", *ttl, "the token's lifetime: 90s, 15m, 2h, 3d (default: it never expires)");
  auto* name = create->add_option("--name", "the holder's name, shown by token ls, events, history and audit")
                   ->type_name("TEXT");
  auto* stacks = create
                     ->add_option("--stack",
                                  "make an API token that changes only this stack, by default with the role "
                                  "deploy; repeat for more stacks")
                     ->type_name("STACK")
                     ->take_all();
  create->callback([&context, api, role, ttl, until, name, stacks] {
    const std::string confined = stacks->count() == 0 ? "" : StacksOfTokenRequest(context, stacks->results());
    if (!confined.empty()) *api = true;
    // An empty one comes from a variable that is not set, and must not mean "never".
    const bool ending = until->count() > 0;
    const auto span = ending ? ParseSpan(*ttl) : Result<std::int64_t>(0);
    if (!span) throw CliError("--ttl: " + span.error().message);
    if (ending && *span == 0) throw CliError("--ttl: the time must be above 0");
    if (!role->empty() && !*api) throw CliError("--role is for API tokens: add --api");
    const std::string may =
        role->empty() || (*role == "admin" && confined.empty()) ? "" : fmt::format(",\"role\":\"{}\"", *role);
    const std::string ends = ending ? fmt::format(",\"ttl_s\":{}", *span) : "";
    const std::string named =
        name->count() == 0 ? "" : ",\"name\":" + json::serialize(SafeText(name->as<std::string>()));
    const std::string body = context.Call(
        "POST", "/v1/tokens",
        fmt::format("{{\"use\":\"{}\"{}{}{}{}}}", *api ? "api" : "join", may, ends, named, confined));
    PrintLine(context.options.json ? body : Word(ParseBody(body), "token"));
  });
  token->add_subcommand("ls", "Tokens, without their secrets")->callback([&context] {
    const std::string body = context.Get("/v1/tokens");
    if (context.options.json) return PrintLine(body);
    std::vector<std::vector<std::string>> rows;
    const auto list = ParseBody(body);
    const auto now_ms = WallNow();
    for (const auto& item : list.as_array()) {
      const std::int64_t expires_ms = item.at("expires_ms").to_number<std::int64_t>();
      const bool over = expires_ms != 0 && expires_ms <= now_ms;
      const json::value* known = item.as_object().if_contains("role");
      const std::string use = Word(item, "use");
      rows.push_back({Word(item, "id"), use,
                      known != nullptr ? Text(known->as_string()) : (use == "api" ? "admin" : "-"),
                      expires_ms == 0 ? "never" : WhenText(expires_ms) + (over ? ", expired" : ""),
                      Word(item, "name")});
      if (item.as_object().contains("stacks")) rows.back()[2] += ":" + Word(item, "stacks");
    }
    PrintLine(FormatTable({"ID", "USE", "ROLE", "EXPIRES", "NAME"}, rows));
  });
  token->add_subcommand("forget", "Delete the join token that is stored on this node")->callback([&context] {
    PrintNote(context, context.Call("DELETE", "/v1/tokens/join", ""));
  });
  AddRotateVerb(*token, context);
  auto* revoke = token->add_subcommand("revoke", "Revoke a token");
  auto id = std::make_shared<std::string>();
  revoke->add_option("ID", *id, "the token, from 'token ls'")->required();
  revoke->callback([&context, id] {
    PrintNote(context, context.Call("DELETE", "/v1/tokens/" + PercentEncoded(*id), ""));
  });
}

}  // namespace

void AddChangeVerbs(CLI::App& app, CliContext& context) {
  auto* scale =
      app.add_subcommand("scale", "Set how many replicas of a service run: scale web=3, or web=auto");
  auto wishes = std::make_shared<std::vector<std::string>>();
  // The CLI11 of Debian 13 refuses a = in the name of an argument.
  const char* level = CLI11_VERSION_MAJOR == 2 && CLI11_VERSION_MINOR < 2 ? "SERVICE=N" : "SERVICE_N";
  scale->add_option(level, *wishes, "such as web=3; SERVICE=auto goes back to what the compose file says")
      ->required();
  scale->callback([&context, wishes] { Scale(context, *wishes); });

  auto* rm = app.add_subcommand("rm", "Remove stacks; their replicas drain and stop");
  auto stacks = std::make_shared<std::vector<std::string>>();
  rm->add_option("STACK", *stacks, "the names of one or more stacks")->required();
  rm->callback([&context, stacks] {
    RequireAll(context, *stacks, "/v1/stacks", "stack");
    for (const auto& stack : *stacks)
      PrintNote(context, context.Call("DELETE", "/v1/stacks/" + PercentEncoded(stack), ""));
  });

  AddDrainVerb(app, context);
  AddQuota(app, context);
  AddLeave(app, context);
  AddToken(app, context);
}

void AddNodeVerbs(CLI::App& nodes, CliContext& context) {
  auto* rm = nodes.add_subcommand("rm", "Remove a node permanently: its key is no longer trusted");
  auto names = std::make_shared<std::vector<std::string>>();
  auto force = std::make_shared<bool>(false);
  rm->add_option("NODE", *names, "name, id or address")->required();
  rm->add_flag("--force", *force,
               "remove the node even if it is up and runs replicas; they are replaced on other nodes");
  auto yes = std::make_shared<bool>(false);
  rm->add_flag("-y,--yes", *yes, "proceed even if data that only this box has is lost");
  rm->callback([&context, names, force, yes] {
    for (const auto& name : *names) {
      PrintNote(context, RemoveNode(context, name, *force, *yes));
    }
  });

  auto* restored = nodes.add_subcommand(
      "restored", "Let a node use its data again after its disk was restored from a snapshot");
  auto box = std::make_shared<std::string>();
  restored->add_option("NODE", *box, "name, id or address")->required();
  restored->callback([&context, box] {
    PrintNote(context, context.Call("POST", "/v1/nodes/" + PercentEncoded(*box) + "/restored", ""));
  });
}

}  // namespace hs

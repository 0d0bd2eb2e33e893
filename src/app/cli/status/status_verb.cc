#include "app/cli/status/status_verb.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>

#include "api/find.h"
#include "api/json.h"
#include "app/cli/answer_codes.h"
#include "app/cli/status/condition_lines.h"
#include "app/cli/words.h"
#include "base/encoding.h"

namespace hs {
namespace {

// Earlier versions have no such list.
std::string AsleepLine(const json::value& status) {
  constexpr std::size_t kNamed = 8;
  const json::value* asleep = status.as_object().if_contains("asleep");
  if (asleep == nullptr || asleep->as_array().empty()) return {};
  std::vector<std::string> names;
  for (const json::value& name : asleep->as_array()) {
    if (names.size() < kNamed) names.emplace_back(TextOf(name));
  }
  const std::size_t more = asleep->as_array().size() - names.size();
  return fmt::format("asleep    {}{}\n", fmt::join(names, ", "),
                     more == 0 ? "" : fmt::format(" and {} more", more));
}

// The next three functions show the status of a box before version 0.6, which lists no conditions.
std::string DownLines(const json::value& status) {
  const auto* down = status.as_object().if_contains("down");  // an older node does not say
  std::string out;
  if (down == nullptr) return out;
  for (const auto& item : down->as_array()) {
    out += fmt::format("{:<8}  {}, since {}{}: {}\n", Word(item, "healthy") == "0" ? "down" : "partly",
                       Word(item, "service"), item.at("or_earlier").as_bool() ? "before " : "",
                       WhenText(item.at("since_ms").to_number<WallMs>()), Word(item, "cause"));
  }
  return out;
}

// Rollouts that failed and were not dealt with.
std::string FailedLines(const json::value& status) {
  const auto* failed = status.as_object().if_contains("failed");  // an older node does not say
  std::string out;
  if (failed == nullptr) return out;
  for (const auto& item : failed->as_array()) {
    const std::string replica = Word(item, "replica");
    out += fmt::format("failed    rollout of {}, revision {} of {}, {}: {}\n", Word(item, "service"),
                       Word(item, "revision"), Word(item, "stack"),
                       WhenText(item.at("at_ms").to_number<WallMs>()), Word(item, "cause"));
    const std::string helps = Word(item, "rollback_helps");  // a node before 0.5 does not say
    const bool can_go_back =
        helps.empty() ? item.at("serving").as_bool() || Word(item, "worse") == "true" : helps == "true";
    out += fmt::format("next      homeostat {}; then deploy again{}\n",
                       replica.empty() ? "why " + Word(item, "service") : "logs " + replica,
                       can_go_back ? ", or homeostat rollback " + Word(item, "stack") : "");
  }
  return out;
}

// Replicas that are ejected, on trial or crashing, and services whose requests keep failing.
std::string SickLines(const json::value& status) {
  const auto* sick = status.as_object().if_contains("sick");
  std::string out;
  if (sick == nullptr) return out;
  for (const auto& row : sick->as_array())
    out += fmt::format("{:10}{}\n", Word(row, "failing") == "true" ? "losing" : "sick", Word(row, "cause"));
  return out;
}

// Services that run, and whose users get errors.
std::string LosingLines(CliContext& context, const json::value& status) {
  const auto* sick = status.as_object().if_contains("sick");
  HttpCall call;
  call.target = "/v1/top";
  const HttpReply reply = context.Raw(call);
  if (reply.status != 200) return "";
  std::string out;
  const json::value top = ParseBody(reply.body);
  for (const auto& service : top.at("services").as_array()) {
    const auto rate = [&](const char* key) {
      const auto* number = service.as_object().if_contains(key);
      return number == nullptr || !number->is_number() ? 0.0 : number->to_number<double>();
    };
    if (rate("refused_s") + rate("errors_s") <= 0) continue;
    const auto is_listed = [&](const json::value& row) {
      return Word(row, "failing") == "true" && Word(row, "service") == Word(service, "service");
    };
    if (sick != nullptr && std::ranges::any_of(sick->as_array(), is_listed)) continue;
    call.target = "/v1/why/" + PercentEncoded(Word(service, "service"));
    const HttpReply why = context.Raw(call);
    const json::value answer = why.status == 200 ? ParseBody(why.body) : json::value();
    if (CodeIn(answer, "cause") == ReasonCode::kLosesRequests)
      out += fmt::format("losing    {}\n", Word(answer, "cause"));
  }
  return out;
}

// Whether drained boxes may be switched off.
std::string DrainLines(CliContext& context) {
  std::string out;
  const auto nodes = ParseBody(context.Get("/v1/nodes"));
  for (const auto& node : nodes.as_array()) {
    const auto* drain = node.as_object().if_contains("drain");  // an older node does not say
    if (drain != nullptr) out += fmt::format("drained   {}\n", Word(*drain, "says"));
  }
  return out;
}

// Unseen boxes, floating addresses, pools, backups, mirrors, what stacks survive, and engines. A key without rows is left out.
std::string StatusLines(const json::value& status) {
  const auto rows = [&](const char* key) {
    const auto* list = status.as_object().if_contains(key);
    return list == nullptr ? json::array() : list->as_array();
  };
  std::string out;
  for (const auto& row : rows("unseen"))
    out += fmt::format(
        "unseen    {0}: this box has not rejoined the cluster; start it, or remove it with 'homeostat nodes "
        "rm {0}'\n",
        Word(row, "name"));
  for (const auto& row : rows("addresses"))
    out += fmt::format("address   {}: {}\n", Word(row, "address"), Word(row, "says"));
  for (const auto& row : rows("pools"))
    out += fmt::format("pool      {}: {}\n", Word(row, "pool"), Word(row, "says"));
  for (const auto& row : rows("backups"))
    out += fmt::format("backups   {}: {}\n", Word(row, "volume"), Word(row.at("restored"), "says"));
  for (const auto& row : rows("mirrors"))
    out += fmt::format("mirror    {}: {}\n", Word(row, "volumes"), Word(row, "says"));
  for (const auto& row : rows("survival"))
    out += fmt::format("losses    {} {}\n", Word(row, "stack"), Word(row, "says"));
  for (const auto& row : rows("engines"))
    out += fmt::format("{:<8}  {}\n", Word(row, "engine"), Word(row, "says"));
  return out;
}

void ShowStatus(CliContext& context, bool check, bool strict) {
  const std::string body = context.Get("/v1/status");
  const auto status = ParseBody(body);
  const std::string down = DownLines(status);
  const json::value* conditions = status.as_object().if_contains("conditions");
  if (strict && conditions == nullptr)
    throw CliError("--strict needs a box of version 0.6 or later: upgrade " + Word(status, "node") +
                   ", or ask another box");
  if ((check && !down.empty()) || (strict && HasCriticalCondition(conditions->as_array())))
    context.exit_code = 1;
  if (context.options.json) return PrintLine(body);
  const bool steady = status.at("steady").as_bool();
  const std::string drained = Word(status, "drained");
  const std::string away = Word(status, "away");  // an older node does not say
  std::string out = conditions != nullptr ? ConditionLines(conditions->as_array())
                                          : down + FailedLines(status) + SickLines(status);
  out += LosingLines(context, status);
  out += fmt::format("cluster   {}\nnode      {}\ndoor      {}\nnodes     {}{}{}\nservices  {}\n",
                     Word(status, "cluster"), Word(status, "node"),
                     Word(status, "door").empty() ? "none" : Word(status, "door"), Word(status, "nodes"),
                     drained.empty() ? "" : ", drained: " + drained, away.empty() ? "" : ", away: " + away,
                     Word(status, "services"));
  out += StatusLines(status);
  if (!drained.empty()) out += DrainLines(context);
  out += fmt::format("control   {}\n",
                     Word(status, "controller").empty() ? "no controller known" : Word(status, "controller"));
  std::vector<std::string> roles;
  for (const auto& item : status.at("roles").as_array()) {
    const std::string role = Word(item, "role");
    // Everyone who can is a worker and a door.
    const bool counted = role != "worker" && role != "door";
    roles.push_back(Word(item, "have") + (counted ? " of " + Word(item, "need") + " " : " ") + role);
  }
  out += fmt::format("roles     {}\n", fmt::join(roles, ", "));
  out += steady ? fmt::format("steady    yes, for {:.0f} s\n", status.at("steady_s").to_number<double>())
                : std::string("steady    no\n");
  out += AsleepLine(status);
  for (const auto& [key, word] :
       {std::pair("holds", "hold"), std::pair("silences", "silence"), std::pair("maintenance", "closed")}) {
    const auto* rows = status.as_object().if_contains(key);
    if (rows == nullptr) continue;
    for (const auto& row : rows->as_array()) out += fmt::format("{:<8}  {}\n", word, Word(row, "says"));
  }
  for (const auto& reason : status.at("pending").as_array())
    out += fmt::format("pending   {}\n", TextOf(reason));
  for (const auto& item : status.at("short").as_array()) {
    out += fmt::format("short     {} of the replicas of {}: {}\n", Word(item, "missing"),
                       Word(item, "service"), Word(item, "reason"));
  }
  for (const char* kind : {"trouble", "notes"}) {
    if (conditions != nullptr && kind == std::string_view("trouble"))
      continue;  // Each belongs to a condition.
    for (const auto& item : status.at(kind).as_array())
      out += fmt::format("{:<8}  {}: {}\n", kind, Word(item, "nodes"), Word(item, "what"));
  }
  PrintLine(out);
}

}  // namespace

void AddStatusVerb(CLI::App& app, CliContext& context) {
  auto* status = app.add_subcommand("status", "Summarize the cluster's health: what is wrong, and why");
  auto check = std::make_shared<bool>(false), strict = std::make_shared<bool>(false),
       types = std::make_shared<bool>(false);
  status->add_flag("--check", *check,
                   "exit with status 1 if a service has fewer healthy replicas than it should");
  status->add_flag("--strict", *strict, "with --check, also exit with status 1 on any critical condition");
  status->add_flag("--types", *types, "list the types of conditions instead, with their alerts");
  status->callback([&context, check, strict, types] {
    if (*strict && !*check) throw CliError("--strict needs --check: homeostat status --check --strict");
    if (!*types) return ShowStatus(context, *check, *strict);
    if (*check) throw CliError("--types checks nothing: leave out --check");
    PrintLine(context.options.json ? json::serialize(ConditionTypesJson()) : ConditionTypesText());
  });
}

}  // namespace hs

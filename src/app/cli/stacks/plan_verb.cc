#include "app/cli/stacks/plan_verb.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "app/cli/stacks/plan_copies.h"
#include "app/cli/stacks/plan_inputs.h"
#include "app/cli/stacks/ready_stack.h"
#include "app/cli/verbs.h"
#include "app/cli/words.h"

namespace hs {
namespace {

constexpr std::size_t kStepsShown = 12;  // of one kind and service; --json has all

std::string HeadOf(const json::value& service) {
  const std::string change = Word(service, "change");
  const std::string why = Word(service, "why");
  const std::string wanted = Word(service, "replicas");
  if (change == "new")
    return wanted == "0" ? "new, starts with 0 replicas" : fmt::format("new, desired replicas: {}", wanted);
  if (change == "removed") return "not in the file any more";
  if (change == "version") return "new version" + (why.empty() ? "" : ": " + why);
  if (change == "settings") return why;
  return "not changed";
}

void AddSteps(const json::value& service, const char* kind, std::string& out) {
  const auto& steps = service.at(kind).as_array();
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (i == kStepsShown) {
      out += fmt::format("    {:<8} and {} more\n", kind, steps.size() - i);
      return;
    }
    const std::string replica = Word(steps[i], "replica"), to = Word(steps[i], "to"),
                      cause = Word(steps[i], "cause");
    out +=
        fmt::format("    {:<8} {}{} {}{}{}\n", kind, replica,
                    replica.empty() ? "on"
                    : to.empty()    ? " on"
                                    : " from",
                    Word(steps[i], "node"), to.empty() ? "" : " to " + to, cause.empty() ? "" : ": " + cause);
  }
}

std::string StoppedFirstLines(const json::value& plan) {
  const json::value* services = plan.as_object().if_contains("stopped_first");
  if (services == nullptr) return {};
  std::string out;
  for (const json::value& service : services->as_array())
    out += fmt::format(
        "memory: {} stops first: no box has the memory to start a new replica beside the old one\n",
        TextOf(service));
  return out;
}

std::string Summary(const json::value& plan) {
  std::string counts;
  for (const char* kind : {"start", "stop", "restart", "move"}) {
    std::size_t count = 0;
    for (const auto& service : plan.at("services").as_array()) count += service.at(kind).as_array().size();
    counts += fmt::format("{}{} to {}", counts.empty() ? "" : ", ", count, kind);
  }
  return counts;
}

}  // namespace

void ShowPlan(CliContext& context, const ComposeSources& sources) {
  const ReadyStack stack = MakeReady(context, sources, false);
  auto plan = ParseBody(context.Call("POST", "/v1/plan" + stack.query, stack.body));
  json::array images;
  for (const auto& [service, words] : stack.image_changes)
    images.push_back(json::object{{"service", JsonText(service)}, {"source", SafeText(words)}});
  plan.as_object()["images"] = std::move(images);
  json::array mounts;
  for (const MountChange& change : stack.mount_changes) {
    mounts.push_back(json::object{{"service", JsonText(change.service)},
                                  {"path", JsonText(change.path)},
                                  {"before", JsonText(change.before)},
                                  {"after", JsonText(change.after)}});
  }
  plan.as_object()["mounts"] = std::move(mounts);
  json::array removals;
  for (const FolderRemoval& removal : stack.removals) {
    removals.push_back(
        json::object{{"volume", JsonText(removal.volume)},
                     {"files", removal.count == 0 ? json::value() : json::value(removal.count)}});
  }
  plan.as_object()["removals"] = std::move(removals);
  MeasureMirrorCopies(context, plan);
  AddInputsToPlan(stack, plan);
  const bool changes = plan.at("changes").as_bool();
  context.exit_code = changes ? 2 : 0;
  if (context.options.json) return PrintLine(json::serialize(plan));
  std::string out;
  for (const auto& service : plan.at("services").as_array()) {
    out += fmt::format("{}: {}\n", Word(service, "service"), HeadOf(service));
    for (const auto& input : service.at("inputs").as_array())
      out += fmt::format("    input    {}\n", TextOf(input));
    for (const char* kind : {"start", "stop", "restart", "move"}) AddSteps(service, kind, out);
  }
  for (const auto& input : plan.at("inputs").as_array()) out += fmt::format("input: {}\n", TextOf(input));
  out += StoppedFirstLines(plan);
  for (const auto& item : plan.at("short").as_array())
    out += fmt::format("short: {} of the replicas of {}: {}\n", Word(item, "missing"), Word(item, "service"),
                       Word(item, "reason"));
  for (const auto& [service, words] : stack.image_changes)
    out += fmt::format("image of {}: {}\n", service, words);
  for (const MountChange& change : stack.mount_changes)
    out += fmt::format("data: {}; deploy asks for confirmation unless --yes is given\n", ToString(change));
  for (const FolderRemoval& removal : stack.removals)
    out += fmt::format("data: {}; deploy asks for confirmation unless --yes is given\n", ToString(removal));
  if (const auto* remarks = plan.as_object().if_contains("mirrors")) {
    for (const auto& remark : remarks->as_array()) {
      const std::string text = TextOf(remark);
      out += fmt::format("{}{}\n", text.starts_with("x-singleton") ? "" : "x-survive: ", text);
    }
  }
  out += MirrorCopiesInWords(plan);
  if (const auto* remarks = plan.as_object().if_contains("returns")) {
    for (const auto& remark : remarks->as_array()) out += fmt::format("x-copies: {}\n", TextOf(remark));
  }
  for (const char* key : {"shared", "slots", "hostnames"}) {
    const auto* remarks = plan.as_object().if_contains(key);
    if (remarks == nullptr) continue;
    for (const auto& remark : remarks->as_array()) out += fmt::format("{}\n", TextOf(remark));
  }
  out += changes ? fmt::format("{}: {}. Nothing was done; homeostat deploy applies these changes.\n",
                               stack.name, Summary(plan))
                 : fmt::format("{}: a deploy would change nothing.\n", stack.name);
  PrintLine(out);
}

void AddImageFlags(CLI::App& verb, ImageFlags& flags) {
  verb.add_flag(
      "--build", flags.build,
      "deploy the image built on this machine, even if the deployed image was built from the same files");
  verb.add_flag("--no-cache", flags.no_cache, "build without the builder's cache; implies --build");
  verb.add_flag("--pull", flags.pull,
                "pull images and the base images of builds from their registries; implies --build");
}

void AddPlanVerb(CLI::App& app, CliContext& context) {
  auto* plan = app.add_subcommand(
      "plan", "Show what a deploy would start, stop, restart and move; exit code 2 if anything would change");
  auto sources = std::make_shared<ComposeSources>();
  AddComposeOptions(*plan, *sources);
  AddImageFlags(*plan, sources->images);
  plan->callback([&context, sources] { ShowPlan(context, *sources); });
}

}  // namespace hs

#include <CLI/CLI.hpp>

#include "app/cli/stacks/await_stack.h"
#include "app/cli/stacks/deploy_images.h"
#include "app/cli/stacks/plan_verb.h"
#include "app/cli/stacks/ready_stack.h"
#include "app/cli/stacks/room_news.h"
#include "app/cli/stacks/stack_verbs.h"
#include "app/cli/times.h"
#include "app/cli/verbs.h"
#include "app/cli/volumes/new_volumes.h"
#include "base/encoding.h"

namespace hs {
namespace {

struct DeployFlags {
  ComposeSources sources;
  bool no_wait = false;
  bool plan = false;
  bool yes = false;
  bool force = false;
  std::string timeout = "5m";
};

void Deploy(CliContext& context, const DeployFlags& flags) {
  if (flags.plan) return ShowPlan(context, flags.sources);
  const auto timeout = ParseSpan(flags.timeout);
  if (!timeout) throw CliError("--timeout: " + timeout.error().message);
  if (flags.force) RequireNodeWithHolds(context, "deploy --force");
  RoomNews room(context);
  ReadyStack stack = MakeReady(context, flags.sources, true);
  // A bundle that was not uploaded because an old revision held it may have been deleted with that revision.
  const auto is_held = [&](const Digest& digest) { return IsHeld(context, digest); };
  if (room.Print() && !std::ranges::all_of(stack.bundles, is_held))
    stack = MakeReady(context, flags.sources, true);
  for (const auto& [service, words] : stack.image_changes)
    PrintError("homeostat: " + service + ": image " + words + "\n");
  ConfirmLosses(stack.mount_changes, stack.removals, flags.yes);
  // A node of version 0.2 takes no query, and asks for no confirmation.
  const bool confirms = !stack.query.empty() && (flags.yes || !stack.mount_changes.empty());
  if (flags.force) stack.query += "&force=1";
  const std::vector<NewVolume> new_volumes =
      flags.no_wait ? std::vector<NewVolume>() : NewVolumesWithBackups(context, stack.project.file.stack);
  const std::string answer = context.Call(
      "PUT", "/v1/stacks/" + PercentEncoded(stack.name) + stack.query + (confirms ? "&confirm=1" : ""),
      stack.body);
  AwaitStack(context, {stack.name, stack.only}, answer,
             flags.no_wait ? std::nullopt : std::optional(*timeout));
  if (!flags.no_wait && context.exit_code == 0) TellOfFolders(context, stack.folders);
  WarnOfUnusedBackups(context, new_volumes);
}

}  // namespace

void AddDeployVerb(CLI::App& app, CliContext& context) {
  auto* deploy =
      app.add_subcommand("deploy", "Deploy a compose.yaml, and wait until its services are healthy");
  auto flags = std::make_shared<DeployFlags>();
  AddComposeOptions(*deploy, flags->sources);
  CLI::Option* words = deploy->get_option("--file");
  words->description(
      words->get_description() +
      ". An argument that is not a file names a service: only the named services are deployed");
  AddImageFlags(*deploy, flags->sources.images);
  deploy->add_flag("--no-wait", flags->no_wait, "return as soon as the cluster accepts the deploy");
  deploy->add_flag("--plan", flags->plan, "only show what the deploy would do, as homeostat plan does");
  deploy->add_flag("-y,--yes", flags->yes,
                   "do not ask for confirmation when a mount would get different content or lose files");
  deploy->add_flag("--force", flags->force,
                   "do not check the new version's responses for errors, and do not roll it back "
                   "automatically (useful for deploying a maintenance page); does not imply --yes");
  deploy->add_option("--timeout", flags->timeout, "how long to wait")->capture_default_str();
  deploy->callback([&context, flags] { Deploy(context, *flags); });
}

}  // namespace hs

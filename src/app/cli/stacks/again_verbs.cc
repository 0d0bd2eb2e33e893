// rollback and restart: what is deployed already, once more.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "app/cli/stacks/await_stack.h"
#include "app/cli/stacks/room_news.h"
#include "app/cli/stacks/stack_verbs.h"
#include "app/cli/verbs.h"
#include "app/cli/volumes/deploy_volumes.h"
#include "app/cli/volumes/folder_removals.h"
#include "app/cli/words.h"
#include "base/encoding.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr std::int64_t kWaitS = 300;

}  // namespace

void AddAgainVerbs(CLI::App& app, CliContext& context) {
  auto* rollback = app.add_subcommand("rollback", "Deploy an earlier revision of a stack again");
  auto stack = std::make_shared<std::string>();
  auto revision = std::make_shared<std::uint64_t>(0);
  auto no_wait = std::make_shared<bool>(false);
  rollback->add_option("STACK", *stack, "a stack's name")->required();
  rollback->add_option("REVISION", *revision, "the revision's number (default: the previous revision)");
  rollback->add_flag("--no-wait", *no_wait,
                     "return as soon as the cluster accepts the change, without waiting for it");
  auto yes = std::make_shared<bool>(false);
  rollback->add_flag("-y,--yes", *yes,
                     "do not ask for confirmation when the rollback would change which data a service "
                     "mounts, or remove files from a volume");
  rollback->callback([&context, stack, revision, no_wait, yes] {
    const std::string body = *revision == 0 ? "" : fmt::format("{{\"revision\":{}}}", *revision);
    const std::string target = WithAuthor(context, "/v1/stacks/" + PercentEncoded(*stack) + "/rollback");
    // A later node names the files itself, with all else that the rollback loses.
    if (FormatOfVersion(Word(ParseBody(context.Get("/v1/version")), "version")) <= kFormatThird)
      ConfirmLosses({}, RemovalsOfRollback(context, *stack, *revision), *yes);
    const RoomNews room(context);
    AwaitStack(context, {*stack}, PostConfirmed(context, target, body, *yes),
               *no_wait ? std::nullopt : std::optional(kWaitS));
  });

  auto* restart =
      app.add_subcommand("restart", "Replace all replicas of a service or a stack, one after the other");
  auto service = std::make_shared<std::string>();
  restart
      ->add_option("SERVICE", *service,
                   "a service, STACK/SERVICE, or a stack; write STACK/ if a service has the stack's name")
      ->required();
  restart->add_flag("--no-wait", *no_wait,
                    "return as soon as the cluster accepts the change, without waiting for it");
  restart->callback([&context, service, no_wait] {
    const ServiceOrStack meant = FindServiceOrStack(context, *service);
    const std::string answer = context.Call("POST", WithAuthor(context, meant.Path() + "/restart"), "");
    Awaited awaited{meant.stack};
    if (!meant.service.empty()) awaited.only = {meant.service};
    AwaitStack(context, awaited, answer, *no_wait ? std::nullopt : std::optional(kWaitS));
  });
  AddStopVerbs(app, context);
  AddHoldVerb(app, context);
  AddMaintenanceVerb(app, context);
  AddHistoryVerb(app, context);
}

}  // namespace hs

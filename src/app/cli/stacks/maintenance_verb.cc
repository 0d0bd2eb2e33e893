// maintenance: has the doors answer a service's requests with 503.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>

#include "app/cli/stacks/stack_verbs.h"
#include "app/cli/words.h"
#include "core/model/format.h"

namespace hs {
namespace {

struct MaintenanceFlags {
  std::string service;
  std::vector<std::string> allowed;
  bool undo = false;
};

void ChangeMaintenance(CliContext& context, const MaintenanceFlags& flags) {
  if (flags.service.empty()) throw CliError("the name is empty: check for an unset shell variable");
  const std::string version = Word(ParseBody(context.Get("/v1/version")), "version");
  if (FormatOfVersion(version) <= kFormatFifth)
    throw CliError(
        fmt::format("maintenance needs homeostat 0.6.0 on every box, but the box that was asked runs {}. "
                    "Nothing was changed",
                    version));
  const std::string path = "/v1/services/" + PercentEncoded(flags.service) + "/maintenance";
  const std::string answer =
      flags.undo ? context.Call("DELETE", path, "")
                 : context.Call("PUT", path + "?" + ByQuery(),
                                json::serialize(json::object{{"allow", JsonTexts(flags.allowed)}}));
  PrintLine(context.options.json ? answer : Word(ParseBody(answer), "note"));
}

}  // namespace

void AddMaintenanceVerb(CLI::App& app, CliContext& context) {
  auto* verb =
      app.add_subcommand("maintenance", "Answer a service's requests with status 503 and its error page");
  auto flags = std::make_shared<MaintenanceFlags>();
  verb->add_option("SERVICE", flags->service, "a service with a route")->required();
  auto* allow =
      verb->add_option("--allow", flags->allowed, "an ADDRESS or NETWORK that is still served (repeatable)")
          ->allow_extra_args(false)
          ->delimiter(',');
  verb->add_flag("--undo", flags->undo, "serve all clients again")->excludes(allow);
  verb->callback([&context, flags] { ChangeMaintenance(context, *flags); });
}

}  // namespace hs

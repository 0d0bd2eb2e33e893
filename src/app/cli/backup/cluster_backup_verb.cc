#include "app/cli/backup/cluster_backup_verb.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <memory>
#include <thread>

#include "api/find.h"
#include "app/cli/words.h"

namespace hs {
namespace {

constexpr const char* kClusterBackupPath = "/v1/cluster-backup";
constexpr Duration kClusterBackupLook = 300ms;

struct ClusterBackupFlags {
  std::string to;
  std::string keys;
  bool off = false;
};

void PrintClusterBackup(const json::value& backup) {
  if (Word(backup, "state") == "off") return PrintLine(Word(backup, "says"));
  const WallMs saved_ms = backup.at("saved_ms").to_number<WallMs>();
  PrintLine(
      fmt::format("repository  {}, with the secret {}", Word(backup, "repository"), Word(backup, "keys")));
  PrintLine(fmt::format("newest      {}", saved_ms == 0 ? "none"
                                                        : fmt::format("snapshot {} of {}",
                                                                      Word(backup, "snapshot").substr(0, 8),
                                                                      WhenText(saved_ms))));
  if (Word(backup, "state") != "failed")
    PrintLine(Word(backup, "state") == "saved" ? "state       up to date"
                                               : "state       a change is being saved");
  if (!Word(backup, "error").empty()) PrintLine("failed      " + Word(backup, "error"));
  for (const json::value& sentence : backup.at("not_covered").as_array())
    PrintLine("not covered " + TextOf(sentence));
}

void BackUpClusterByVerb(CliContext& context, const ClusterBackupFlags& flags) {
  json::value backup = ParseBody(GetFromRecoveryRoute(context, kClusterBackupPath));
  if (flags.off) return PrintNote(context, context.Call("DELETE", kClusterBackupPath, ""));
  if (!flags.to.empty()) {
    const json::object order{{"to", SafeText(flags.to)}, {"keys", SafeText(flags.keys)}};
    const std::string answer = context.Call("PUT", kClusterBackupPath, json::serialize(order));
    if (!context.options.json) PrintError(Word(ParseBody(answer), "note") + "\n");
    do {
      std::this_thread::sleep_for(kClusterBackupLook);
      backup = ParseBody(context.Get(kClusterBackupPath));
    } while (Word(backup, "state") == "pending");
  }
  context.options.json ? PrintLine(json::serialize(backup)) : PrintClusterBackup(backup);
  const std::string state = Word(backup, "state");
  context.exit_code = state == "off" || state == "failed" ? 1 : 0;
  if (flags.to.empty() || context.options.json) return;
  PrintError(state == "saved"
                 ? "Keep the repository's address and the secret's variables outside the cluster: "
                   "homeostat recover needs them.\n"
                 : "homeostat: the backup failed, and is retried. Fix the cause, or turn it off with "
                   "homeostat backup cluster --off\n");
}

}  // namespace

std::string GetFromRecoveryRoute(CliContext& context, const std::string& path) {
  HttpCall call;
  call.target = path;
  HttpReply reply = context.Raw(call);
  if (reply.status == 404)
    throw CliError(
        "the box that was asked does not support this command: upgrade it to version 0.6.0 or later");
  if (reply.status != 200) throw CliError(ErrorText(reply));
  return std::move(reply.body);
}

void AddClusterBackupVerb(CLI::App& backup, CliContext& context) {
  auto flags = std::make_shared<ClusterBackupFlags>();
  auto* cluster = backup.add_subcommand("cluster",
                                        "Back up the stacks, secrets and images after each change, for "
                                        "'recover'. Without flags: show the state");
  const auto is_given = [](const std::string& value) {
    return value.empty() ? "is empty: check for an unset shell variable" : std::string();
  };
  auto* to = cluster->add_option("--to", flags->to, "restic:REPOSITORY, as in x-copies")->check(is_given);
  auto* keys = cluster->add_option("--keys", flags->keys,
                                   "the secret with RESTIC_PASSWORD and the store's credentials");
  to->needs(keys->check(is_given));
  keys->needs(to);
  cluster->add_flag("--off", flags->off, "stop making these backups; the existing ones stay")->excludes(to);
  cluster->callback([&context, flags] { BackUpClusterByVerb(context, *flags); });
}

}  // namespace hs

#include "app/cli/backup/backup_rm_verb.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "app/cli/volumes/volume_talk.h"
#include "app/cli/words.h"
#include "core/backup/backups.h"
#include "core/model/backup_names.h"

namespace hs {
namespace {

struct BackupRmFlags {
  std::string volume;
  std::vector<std::string> names;
  bool unused = false;
  bool yes = false;
};

// A file name, or backups/VOLUME/FILE, means the backup at every destination. Other names mean one destination.
std::set<std::string> BackupsToDelete(const std::vector<DataRow>& rows, const BackupRmFlags& flags) {
  std::set<std::string> chosen;
  for (const std::string& name : flags.names) {
    bool is_listed = false;
    for (const DataRow& row : rows) {
      const std::string file(BackupFileName(row.name));
      if (name != row.name && name != file && name != BackupFolder(flags.volume) + file) continue;
      chosen.insert(row.name);
      is_listed = true;
    }
    if (!is_listed)
      throw CliError(
          fmt::format("{} is not among the listed backups: see homeostat backup ls {}; nothing was deleted",
                      name, flags.volume));
  }
  return chosen;
}

void DeleteBackups(CliContext& context, const BackupRmFlags& flags, const BackupLister& list) {
  if (flags.volume.empty() || (flags.names.empty() && !flags.unused))
    throw CliError("name a volume, and the backups to delete: homeostat backup ls lists them");
  if (flags.unused && !flags.names.empty())
    throw CliError("--unused takes no NAME: deleting a backup also deletes the unused data");
  const std::vector<DataRow> rows = flags.names.empty() ? std::vector<DataRow>() : list(flags.volume);
  const std::set<std::string> chosen = BackupsToDelete(rows, flags);
  if (!chosen.empty() && !flags.yes)
    AskToGoOn(fmt::format(
        "this permanently deletes {}{}", fmt::join(chosen, ", "),
        chosen.size() == rows.size() ? ", and leaves " + flags.volume + " without a backup" : ""));
  std::vector<std::string_view> outside;
  for (const std::string& name : chosen) {
    if (!IsInBackups(name)) outside.push_back(BackupFileName(name));
  }
  if (!outside.empty() || flags.unused) {
    const json::object order{{"work", "remove"}, {"path", fmt::format("{}", fmt::join(outside, ","))}};
    TransferVolume(context, {.volume = flags.volume, .order = json::serialize(order)});
  }
  DataClient client(context);
  for (const std::string& name : chosen) {
    if (IsInBackups(name)) (void)CallObject(client, "DELETE", "/v1/data/object/", name);
  }
  if (context.options.json)
    return PrintLine(json::serialize(json::object{{"deleted", json::array(chosen.begin(), chosen.end())}}));
  for (const std::string& name : chosen) PrintLine(name + " was deleted");
  if (chosen.empty()) PrintLine("the data that no backup uses was deleted");
}

}  // namespace

void AddBackupRmVerb(CLI::App& backup, CliContext& context, BackupLister list) {
  auto flags = std::make_shared<BackupRmFlags>();
  auto* remove = backup.add_subcommand("rm", "Delete backups, and free their space");
  remove->add_option("VOLUME", flags->volume, "the volume's name, from 'backup ls'")->required();
  remove->add_option("NAME", flags->names,
                     "the backups to delete; a file name alone means every destination");
  remove->add_flag("--unused", flags->unused,
                   "without NAME: delete only the data in a restic repository that no backup uses");
  remove->add_flag("-y,--yes", flags->yes, "do not ask");
  remove->callback([&context, flags, list = std::move(list)] { DeleteBackups(context, *flags, list); });
}

}  // namespace hs

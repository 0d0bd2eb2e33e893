// backup: the copies of volumes that x-copies asks for, in the cluster and in places outside.
#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <thread>

#include "api/backup/dump_order.h"
#include "api/backup/file_restore_orders.h"
#include "api/find.h"
#include "app/cli/backup/backup_now_verb.h"
#include "app/cli/backup/backup_rm_verb.h"
#include "app/cli/backup/backup_test_talk.h"
#include "app/cli/backup/cluster_backup_verb.h"
#include "app/cli/backup/provenance_words.h"
#include "app/cli/data/data_copy.h"
#include "app/cli/scratch_dir.h"
#include "app/cli/verbs.h"
#include "app/cli/volumes/volume_talk.h"
#include "app/cli/words.h"
#include "core/backup/backup_lineage.h"
#include "core/backup/backups.h"
#include "core/backup/restic_place.h"
#include "core/backup/unused_backups.h"
#include "core/model/numbered.h"
#include "core/volumes/kept_volumes.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

constexpr std::string_view kFolder = "backups/";
constexpr Duration kRestartWait = 5min;
constexpr Duration kRestartLook = 200ms;

// A revision stores one plan for all numbers. Only the first number backs up a volume that all of them share.
void AddPlansOfNumbers(CliContext& context, const std::string& set, json::value plan,
                       std::vector<std::pair<std::string, json::value>>& plans) {
  const json::value rows = ParseBody(context.Get("/v1/services"));
  const std::string volume = Word(plan, "volume");
  for (std::uint32_t number = 0; number <= kNumbersMax; ++number) {
    const std::string name = fmt::format("{}-{}", set, number);
    if (std::ranges::none_of(rows.as_array(),
                             [&](const json::value& row) { return Word(row, "service") == name; }))
      continue;
    plan.at("volume") = WithSlot(volume, std::to_string(number));
    plans.emplace_back(name, plan);
    if (!UsesSlot(volume)) return;
  }
}

// All x-copies, each with the name of its service.
std::vector<std::pair<std::string, json::value>> PlansOf(CliContext& context) {
  std::vector<std::pair<std::string, json::value>> plans;
  const json::value stacks = ParseBody(context.Get("/v1/stacks"));
  for (const auto& row : stacks.as_array()) {
    const json::value stack = ParseBody(context.Get("/v1/stacks/" + Word(row, "stack")));
    for (const auto& service : stack.at("services").as_array()) {
      const auto* copies = service.as_object().if_contains("copies");
      for (const auto& plan : copies == nullptr ? json::array{} : copies->as_array()) {
        if (service.as_object().contains("numbering")) {
          AddPlansOfNumbers(context, Word(service, "name"), plan, plans);
        } else {
          plans.emplace_back(Word(service, "name"), plan);
        }
      }
    }
  }
  return plans;
}

std::string OwnClusterMark(CliContext& context) {
  return ClusterMark(Word(ParseBody(context.Get("/v1/status")), "cluster"));
}

std::vector<DataRow> RowsOutside(CliContext& context, const std::string& volume) {
  std::vector<DataRow> rows;
  for (const Backup& backup : ListBackupsOutside(context, volume, "copies"))
    rows.push_back(
        {.name = backup.name, .size = backup.size, .put_ms = backup.at_ms, .provenance = backup.provenance});
  return rows;
}

// Sets the exit code where a place cannot be listed.
std::vector<DataRow> CopiesOf(CliContext& context, const std::string& volume) {
  DataClient client(context);
  std::string missing;
  std::vector<DataRow> copies =
      ListPresentRows(client, std::string(kFolder) + (volume.empty() ? "" : volume + "/"), missing);
  if (!missing.empty()) {
    PrintError(fmt::format("some backups in the cluster could not be listed: {}\n", missing));
    context.exit_code = 1;
  }
  for (const auto& [service, plan] : PlansOf(context)) {
    const std::string other = Word(plan, "volume");
    if (!plan.as_object().contains("outside") || (!volume.empty() && other != volume)) continue;
    try {
      std::ranges::move(RowsOutside(context, other), std::back_inserter(copies));
    } catch (const CliError& error) {
      PrintError(fmt::format("the backups outside the cluster are not listed: {}\n", error.what()));
      context.exit_code = 1;
    }
  }
  return copies;
}

// By name. `volume`: empty for all.
std::map<std::string, json::object> VolumeRows(CliContext& context, const std::string& volume) {
  std::map<std::string, json::object> volumes;
  const json::value rows = ParseBody(context.Get("/v1/volumes"));
  for (const auto& row : rows.as_array()) {
    if (volume.empty() || Word(row, "volume") == volume)
      volumes.emplace(Word(row, "volume"), row.as_object());
  }
  return volumes;
}

void PrintLastTest(const std::string& volume, const json::object& row) {
  if (const auto* test = row.if_contains("last_test"))
    PrintLine(
        fmt::format("{}: {}", WhenText(test->at("at_ms").to_number<std::int64_t>()), Word(*test, "text")));
  if (const auto* restored = row.if_contains("restored");
      restored != nullptr && !Word(*restored, "skipped").empty())
    PrintLine(fmt::format("{}: {}", volume, Word(*restored, "skipped")));
}

void PrintCopies(CliContext& context, const std::string& volume) {
  const std::string own = OwnClusterMark(context);
  const auto copies = CopiesOf(context, volume);
  auto volumes = VolumeRows(context, volume);
  const auto restored = [&](const auto& copy) {
    return RestoreTimeIn(volumes[VolumeOfBackup(copy.name)], copy.name);
  };
  if (context.options.json) {
    json::array rows;
    for (const DataRow& copy : copies) {
      rows.push_back({{"volume", VolumeOfBackup(copy.name)},
                      {"at_ms", copy.put_ms},
                      {"size", copy.size},
                      {"copies", copy.copies},
                      {"name", copy.name}});
      AddProvenanceJson(copy.provenance, own, rows.back().as_object());
      if (const auto* test = volumes[VolumeOfBackup(copy.name)].if_contains("last_test"))
        rows.back().as_object()["last_test"] = *test;
      if (const auto at_ms = restored(copy)) rows.back().as_object()["restored_ms"] = *at_ms;
    }
    return PrintLine(json::serialize(rows));
  }
  std::vector<std::vector<std::string>> rows;
  for (const DataRow& copy : copies)
    rows.push_back({VolumeOfBackup(copy.name), WhenText(copy.put_ms), BytesText(copy.size),
                    ProvenanceWords(copy.provenance, own), RestoreTimeText(restored(copy)), copy.name});
  PrintLine(FormatTable({"VOLUME", "MADE", "SIZE", "ORIGIN", "RESTORED", "NAME"}, rows));
  for (const auto& [name, row] : volumes) PrintLastTest(name, row);
}

void TestCopy(CliContext& context, const std::string& volume) {
  const json::value test = TestNewestBackup(context, volume);
  PrintLine(context.options.json ? json::serialize(test) : Word(test, "text"));
}

// The service whose `back` reads a dump of this volume.
std::optional<std::string> ReaderOf(CliContext& context, const std::string& volume) {
  for (const auto& [service, plan] : PlansOf(context)) {
    const auto* back = plan.as_object().if_contains("back");
    if (Word(plan, "volume") == volume && back != nullptr && !back->as_array().empty()) return service;
  }
  return std::nullopt;
}

// False: the service is asked for, and has no healthy replica.
bool IsServing(CliContext& context, const std::string& service) {
  const json::value rows = ParseBody(context.Get("/v1/services"));
  return std::ranges::none_of(rows.as_array(), [&](const json::value& row) {
    if (Word(row, "service") != service || row.at("done") == true) return false;
    return row.as_object().contains("pending") || (row.at("desired") != 0 && row.at("healthy") == 0);
  });
}

struct RestoreWish {
  std::string volume;
  std::string name;                 // empty: the newest
  std::optional<std::string> path;  // inside the volume; nothing: the whole volume
  bool yes = false;
  bool accept_errors = false;
};

void Fetch(CliContext& context, const RestoreWish& wish, const std::string& file) {
  if (wish.name.starts_with(kFolder)) return GetName(context, wish.name, file);
  const int out = open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (out < 0) throw CliError(fmt::format("{}: {}", file, strerror(errno)));
  TransferVolume(context, {.volume = wish.volume,
                           .order = json::serialize(json::object{{"work", "fetch"}, {"path", wish.name}}),
                           .take = [out](std::string_view bytes) { return WriteOut(out, bytes); }});
  close(out);
}

std::string NameToRestore(CliContext& context, const std::string& volume) {
  std::vector<Backup> backups;
  for (const DataRow& row : CopiesOf(context, volume)) {
    if (const WallMs at_ms = BackupTime(row.name); at_ms != 0)
      backups.push_back({row.name, row.size, at_ms, 0, row.provenance});
  }
  if (context.exit_code != 0)
    throw CliError(
        fmt::format("the newest backup of {} is not known, because some backups could not be listed: specify "
                    "a backup from homeostat backup ls",
                    volume));
  const auto usable = BackupLineage({OwnClusterMark(context)}, backups).ForCommand(volume);
  if (!usable) throw CliError(usable.error().message);
  backups = *usable;
  const auto chosen = BackupToRestore(backups, ToMs(std::chrono::system_clock::now().time_since_epoch()));
  if (!chosen)
    throw CliError(fmt::format(
        "there is no backup of {}; homeostat backup ls lists the backups of all volumes", volume));
  const Backup& latest = *std::ranges::max_element(backups, {}, &Backup::at_ms);
  if (latest.at_ms != chosen->at_ms)
    PrintError(fmt::format(
        "the newest backup, {}, is skipped: it is far smaller than {}, or its date is in the future\n",
        latest.name, chosen->name));
  return chosen->name;
}

// Adds the backup and its record to the order of a restore. A backup of another volume counts as an import.
json::object WithSource(CliContext& context, const RestoreWish& wish, json::object order) {
  if (VolumeOfBackup(wish.name) != wish.volume) return order;
  order["backup"] = wish.name;
  std::vector<DataRow> rows;
  if (wish.name.starts_with(kFolder)) {
    DataClient client(context);
    std::string missing;
    rows = ListPresentRows(client, wish.name, missing);
  } else {
    rows = RowsOutside(context, wish.volume);
  }
  if (const auto row = std::ranges::find(rows, wish.name, &DataRow::name); row != rows.end())
    order["provenance"] = row->provenance;
  return order;
}

void RestoreDump(CliContext& context, const RestoreWish& wish, const std::string& file) {
  if (wish.path)
    throw CliError(fmt::format(
        "{} is a dump, and --path is only for backups of files: omit it to restore the whole dump",
        wish.name));
  const auto reader = ReaderOf(context, wish.volume);
  if (!reader)
    throw CliError(
        fmt::format("no service can restore {}: the backup is a dump, and x-copies has no `back` command to "
                    "load it. To download the backup: homeostat data get {}",
                    wish.volume, wish.name));
  if (!wish.yes) AskToGoOn(fmt::format("this stops {}, and replaces its data with {}", *reader, wish.name));
  Fetch(context, wish, file);
  const Fd dump(open(file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!dump) throw CliError(fmt::format("{}: {}", file, strerror(errno)));
  TransferVolume(
      context,
      {.volume = wish.volume,
       .order = json::serialize(WithSource(
           context, wish,
           json::object{{"work", kRestoreWork}, {"replace", true}, {"accept_errors", wish.accept_errors}})),
       .archive = dump.get()});
  PrintLine(fmt::format("{} has read {}", *reader, wish.name));
  // Scripts use the service as soon as this command has ended.
  const auto limit = std::chrono::steady_clock::now() + kRestartWait;
  while (!IsServing(context, *reader)) {
    if (std::chrono::steady_clock::now() > limit)
      throw CliError(
          fmt::format("the volume is restored, but {0} is not healthy yet: homeostat why {0}", *reader));
    std::this_thread::sleep_for(kRestartLook);
  }
}

// The files go from the repository straight to the volume's box.
void RestoreSnapshot(CliContext& context, const RestoreWish& wish) {
  if (!wish.yes)
    AskToGoOn(fmt::format(
        "this stops the services that use the volume {}, and replaces the volume's files with the backup {}",
        wish.volume, wish.name));
  const json::object order{
      {"work", kSnapshotPack}, {"path", wish.name}, {"replace", true}, {"accept_errors", wish.accept_errors}};
  TransferVolume(context,
                 {.volume = wish.volume, .order = json::serialize(WithSource(context, wish, order))});
}

void RestorePath(CliContext& context, const RestoreWish& wish, const std::string& file) {
  if (!wish.yes)
    AskToGoOn(
        fmt::format("this stops the services that use the volume {}, and replaces {} with its version in {}",
                    wish.volume, *wish.path, wish.name));
  Fd archive;
  if (!IsSnapshot(wish.name)) {
    Fetch(context, wish, file);
    archive = Fd(open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (!archive) throw CliError(fmt::format("{}: {}", file, strerror(errno)));
  }
  const json::object order{{"work", kPathPack}, {"path", *wish.path}, {"backup", wish.name}};
  TransferVolume(context, {.volume = wish.volume, .order = json::serialize(order), .archive = archive.get()});
  PrintLine(fmt::format("{}:{} was restored from the backup {}", wish.volume, *wish.path, wish.name));
}

// Messages name a backup by its file alone, or as backups/VOLUME/FILE also when only restic has it.
// A snapshot must be found before the services stop for it.
std::string ListedName(CliContext& context, const RestoreWish& wish) {
  const bool bare = !wish.name.contains('/');
  const auto has_repository = [&](const auto& each) {
    return Word(each.second, "volume") == wish.volume &&
           Word(each.second, "outside").starts_with(kResticPrefix);
  };
  if (!bare && (VolumeOfBackup(wish.name) != wish.volume ||
                (!IsSnapshot(wish.name) && std::ranges::none_of(PlansOf(context), has_repository))))
    return wish.name;
  const bool any_place = bare || wish.name.starts_with(kFolder);
  for (const DataRow& row : CopiesOf(context, wish.volume)) {
    if (any_place ? BackupFileName(row.name) != BackupFileName(wish.name) : row.name != wish.name) continue;
    context.exit_code = 0;  // the other place need not answer
    return row.name;
  }
  throw CliError(
      fmt::format("{} is not among the listed backups: see homeostat backup ls {}", wish.name, wish.volume));
}

void Restore(CliContext& context, RestoreWish wish) {
  if (wish.path) {
    auto path = PathToRestore(*wish.path);
    if (!path) throw CliError(path.error().message);
    wish.path = *std::move(path);
  }
  wish.name = wish.name.empty() ? NameToRestore(context, wish.volume) : ListedName(context, wish);
  if (const std::string owner = VolumeOfBackup(wish.name); owner != wish.volume && wish.name.contains('/'))
    PrintError(fmt::format("homeostat: warning: {} is a backup of the volume {}, not of {}\n", wish.name,
                           owner, wish.volume));
  const ScratchDir scratch("/var/tmp");
  const std::string file = scratch.path() / "copy";
  if (IsDump(wish.name)) return RestoreDump(context, wish, file);
  if (wish.accept_errors && !IsSnapshot(wish.name))
    throw CliError(fmt::format(
        "{} is an archive of files, and --accept-errors is only for dumps and restic: omit it", wish.name));
  if (wish.path && wish.accept_errors)
    throw CliError("--accept-errors applies only to a whole volume: omit it, or omit --path");
  if (wish.path) return RestorePath(context, wish, file);
  if (IsSnapshot(wish.name)) {
    RestoreSnapshot(context, wish);
  } else {
    Fetch(context, wish, file);
    ImportVolume(context, wish.volume, file, wish.yes, WithSource(context, wish, {{"keep", true}}));
  }
  PrintLine(fmt::format("{} was restored from the backup {}", wish.volume, wish.name));
}

}  // namespace

void AddBackupVerb(CLI::App& app, CliContext& context) {
  auto* backup = app.add_subcommand(
      "backup", "Manage backups of the cluster, and of volumes with x-copies in their compose file");
  backup->require_subcommand(1);
  AddClusterBackupVerb(*backup, context);
  auto wish = std::make_shared<RestoreWish>();
  auto* list = backup->add_subcommand("ls", "List backups, the oldest first");
  list->add_option("VOLUME", wish->volume, "only the backups of this volume");
  list->callback([&context, wish] { PrintCopies(context, wish->volume); });
  AddBackupNowVerb(*backup, context);
  AddBackupRmVerb(*backup, context,
                  [&context](const std::string& volume) { return CopiesOf(context, volume); });
  auto* test = backup->add_subcommand(
      "test", "Restore the newest backup into an isolated copy of the service, and check its health");
  test->add_option("VOLUME", wish->volume, "the volume's name, from 'backup ls'")->required();
  test->callback([&context, wish] { TestCopy(context, wish->volume); });
  auto* restore = backup->add_subcommand("restore", "Restore a backup into its volume");
  restore->add_option("VOLUME", wish->volume, "the volume's name, from 'backup ls'")->required();
  restore->add_option("NAME", wish->name, "the backup to restore (default: the newest good one)");
  restore->add_option_function<std::string>(
      "--path", [wish](const std::string& path) { wish->path = path; },
      "restore only this file or folder of the volume, and leave the rest unchanged");
  restore->add_flag("-y,--yes", wish->yes, "do not ask");
  restore->add_flag("--accept-errors", wish->accept_errors,
                    "restore as much of a dump or a restic backup as possible, and list the errors");
  restore->callback([&context, wish] { Restore(context, *wish); });
}

}  // namespace hs

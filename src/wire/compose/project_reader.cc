#include "wire/compose/project_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "core/backup/database_dumps.h"
#include "core/backup/pipefail.h"
#include "core/backup/restic_place.h"
#include "core/model/numbered.h"
#include "wire/compose/names.h"
#include "wire/compose/volume_options.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

constexpr std::string_view kS3 = "s3://";
constexpr std::size_t kPlaceMax = 200;

// What all four kinds have: `external`, `name` and labels.
struct Naming {
  bool external = false;
  std::string name;
  bool takes_slot = false;
};

class Declaration {
 public:
  Declaration(Reader& reader, Naming& naming) : reader_(reader), naming_(naming) {}

  KeyTable Keys() {
    return {{"name", [this](const Spot& at) { Name(at); }},
            {"external",
             [this](const Spot& at) {
               // external: {name: x} is the older form.
               if (at.node->kind != YamlNode::Kind::kMap) return Set(reader_.Bool(at), naming_.external);
               naming_.external = true;
               const Reader::Handler handlers[] = {{"name", [this](const Spot& name) { Name(name); }}};
               reader_.Keys(at, handlers);
             }},
            {"labels", [](const Spot&) {}}};
  }

  // In the cluster: STACK_KEY, unless it says otherwise.
  std::string Unique(const std::string& stack, const std::string& key) const {
    if (!naming_.name.empty()) return naming_.name;
    return naming_.external ? key : fmt::format("{}_{}", stack, key);
  }

 private:
  void Name(const Spot& spot) {
    auto text = reader_.NonEmpty(spot);
    if (!text) return;
    if ((naming_.takes_slot ? WithSlot(*text, "1") : *text).contains("{{"))
      return reader_.Problem(
          spot, "{{ }} templates are not supported here, except {{.Task.Slot}} in the name of a volume");
    *text = WithSlot(*text, kSlotTemplate);
    std::ranges::replace(*text, '/', '_');  // of drivers that keep volumes in folders
    if (!IsComposeName(WithSlot(*text, "256")))
      return reader_.Problem(spot, "may contain only letters, digits, `_`, `.` and `-`");
    naming_.name = *text;
  }

  Reader& reader_;
  Naming& naming_;
};

// Calls `read` for each entry; checks its name.
void ForEach(Reader& reader, const Spot& spot,
             const std::function<void(const std::string&, const Spot&)>& read) {
  if (spot.node->kind == YamlNode::Kind::kNull) return;
  for (const auto& [name, entry] : reader.Map(spot)) {
    if (IsComposeName(name)) {
      read(name, entry);
    } else {
      reader.Problem(entry, "a name may contain only letters, digits, `_`, `.` and `-`");
    }
  }
}

void ReadEntry(Reader& reader, const Spot& spot, const KeyTable& table) {
  if (spot.node->kind != YamlNode::Kind::kNull) reader.Keys(spot, table);
}

// A text is for the shell of the container, a list is the program itself.
std::vector<std::string> CopyCommand(Reader& reader, const Spot& spot) {
  if (spot.node->kind == YamlNode::Kind::kList)
    return reader.Words(spot).value_or(std::vector<std::string>{});
  reader.SetReplicaNames(ReplicaNames::kLeft);
  const auto text = reader.NonEmpty(spot);
  reader.SetReplicaNames(ReplicaNames::kFilled);
  return text ? std::vector<std::string>{"sh", "-c", *text} : std::vector<std::string>{};
}

// Boxes, a folder or a bucket. Names of copies follow it, in addresses that are signed.
void ReadBackupPlace(Reader& reader, const Spot& spot, BackupPlan& copies) {
  const auto text = reader.NonEmpty(spot);
  if (!text) return;
  if (std::ranges::all_of(*text, [](char c) { return c >= '0' && c <= '9'; }))
    return Set(reader.Integer(spot, 1, 64), copies.boxes);
  if (text->starts_with(kResticPrefix)) {
    if (const auto valid = CheckResticPlace(*text); !valid) reader.Problem(spot, valid.error().message);
    copies.outside = *text;
    return;
  }
  const std::string_view bucket =
      std::string_view(*text).substr(text->starts_with(kS3) ? kS3.size() : std::size_t{0});
  if ((bucket.size() == text->size() && !text->starts_with('/')) || !IsWord(bucket, "._-/", kPlaceMax) ||
      text->find("..") != std::string::npos || (text->starts_with(kS3) && bucket.starts_with('/')))
    return reader.Problem(spot,
                          "must be a number of boxes, s3://BUCKET/PREFIX, a folder such as /mnt/backup, "
                          "or restic:REPOSITORY");
  copies.outside = *text;
}

// A number of backups, or numbers of periods.
void ReadRetention(Reader& reader, const Spot& spot, BackupPlan& copies) {
  constexpr std::int64_t kCountMax = 10'000;
  if (spot.node->kind != YamlNode::Kind::kMap) return Set(reader.Integer(spot, 1, kCountMax), copies.keep);
  KeptPeriods& periods = copies.periods;
  const Reader::Handler handlers[] = {
      {"hourly", [&](const Spot& at) { Set(reader.Integer(at, 0, kCountMax), periods.hourly); }},
      {"daily", [&](const Spot& at) { Set(reader.Integer(at, 0, kCountMax), periods.daily); }},
      {"weekly", [&](const Spot& at) { Set(reader.Integer(at, 0, kCountMax), periods.weekly); }},
      {"monthly", [&](const Spot& at) { Set(reader.Integer(at, 0, kCountMax), periods.monthly); }},
      {"yearly", [&](const Spot& at) { Set(reader.Integer(at, 0, kCountMax), periods.yearly); }},
  };
  reader.Keys(spot, handlers);
  if (periods == KeptPeriods{})
    reader.Problem(
        spot,
        "would retain no backups: give a number, or periods such as {hourly: 24, daily: 7, monthly: 12}");
}

void ReadTestSchedule(Reader& reader, const Spot& spot, BackupPlan& copies) {
  const auto text = reader.Text(spot);
  copies.test_never = text == "never";
  if (!text || copies.test_never) return;
  if (text->find_first_of("0123456789") == std::string::npos)
    return reader.Problem(spot, "must be an interval such as 24h, or never");
  Set(reader.TakeDuration(spot, 10s, 366 * kDay), copies.test_every);
}

// Fills `by` and `back` with the commands of `dump`.
void ApplyDump(Reader& reader, const Spot& spot, BackupPlan& copies) {
  std::string kinds;
  for (const std::string_view kind : DumpKinds()) kinds.append(kinds.empty() ? "" : ", ").append(kind);
  if (!copies.by.empty() || !copies.back.empty())
    return reader.Problem(spot, fmt::format("`dump` cannot be combined with `by` or `back`: give either "
                                            "`dump` ({}) or your own dump and restore commands",
                                            kinds));
  auto commands = CommandsOfDump(copies.dump);
  if (!commands)
    return reader.Problem(spot, fmt::format("has the unknown `dump` type '{}': give one of {}, or your own "
                                            "commands in the keys `by` and `back`",
                                            copies.dump, kinds));
  copies.by = std::move(commands->by);
  copies.back = std::move(commands->back);
}

}  // namespace

BackupPlan ReadCopies(Reader& reader, const Spot& spot) {
  BackupPlan copies;
  const Reader::Handler handlers[] = {
      {"every", [&](const Spot& at) { Set(reader.TakeDuration(at, 10s, 366 * kDay), copies.every); }},
      {"keep", [&](const Spot& at) { ReadRetention(reader, at, copies); }},
      {"to", [&](const Spot& at) { ReadBackupPlace(reader, at, copies); }},
      {"keys", [&](const Spot& at) { Set(reader.NonEmpty(at), copies.keys); }},
      {"return_after", [&](const Spot& at) { Set(reader.TakeDuration(at, 1s, 366 * kDay), copies.after); }},
      {"test", [&](const Spot& at) { ReadTestSchedule(reader, at, copies); }},
      {"dump", [&](const Spot& at) { Set(reader.NonEmpty(at), copies.dump); }},
      {"stop", [&](const Spot& at) { copies.keeps_running = !reader.Bool(at).value_or(true); }},
      {"by", [&](const Spot& at) { copies.by = CopyCommand(reader, at); }},
      {"back", [&](const Spot& at) { copies.back = CopyCommand(reader, at); }},
  };
  reader.Keys(spot, handlers);
  if (!copies.dump.empty()) {
    ApplyDump(reader, spot, copies);
  } else if (const auto kind = DumpInPlaceOf({copies.by, copies.back})) {
    reader.Warn(
        spot, fmt::format("`back` ignores errors, so a restore over existing tables can lose or double rows: "
                          "replace `by` and `back` with `dump: {}`",
                          *kind));
  }
  if (copies.every == 0s)
    reader.Problem(spot, "does not say how often to back up: add an interval, such as every: 24h");
  if (copies.by.empty() && !copies.back.empty())
    reader.Problem(spot,
                   "has `back` (the restore command) without `by` (the dump command): give both, or omit "
                   "both to back up the volume's files");
  if (!copies.by.empty() && copies.back.empty() && copies.test_every != 0s)
    reader.Problem(spot, "has `test`, but no `back` command to restore a backup with");
  if (!copies.by.empty() && copies.back.empty())
    reader.Warn(spot,
                "has no `back` command to restore a backup: if the volume's box is lost, its service stays "
                "down until you restore the data");
  for (const auto& [key, command] : {std::pair("by", &copies.by), std::pair("back", &copies.back)}) {
    if (HasUncheckedPipe(*command))
      reader.Warn(spot,
                  fmt::format("a failure inside a pipeline of the `{}` command may go unnoticed, since "
                              "homeostat cannot parse the command: use simple sh syntax, as in `dump | gzip`",
                              key));
  }
  if (copies.keeps_running && (!UsesRestic(copies) || !copies.by.empty()))
    reader.Problem(spot, copies.by.empty()
                             ? "has `stop: false`, which needs `to: restic:REPOSITORY`"
                             : "has `stop: false`, but a dump never stops the service: remove `stop`");
  if ((copies.outside.starts_with(kS3) || UsesRestic(copies)) == copies.keys.empty())
    reader.Problem(spot, copies.keys.empty()
                             ? "has no credentials for the backup destination: set `keys` to the name of a "
                               "secret that contains them"
                             : "has `keys`, but no S3 destination (to: s3://...) that uses them");
  return copies;
}

void ReadVolumes(Reader& reader, const Spot& spot, Project& project) {
  ForEach(reader, spot, [&](const std::string& key, const Spot& entry) {
    Naming naming;
    naming.takes_slot = true;
    Declaration declaration(reader, naming);
    std::string driver;
    std::map<std::string, std::string> options;
    KeyTable table = declaration.Keys();
    table.push_back({"driver", [&](const Spot& at) { Set(reader.Text(at), driver); }});
    table.push_back({"driver_opts", [&](const Spot& at) {
                       for (KeyValue& option : reader.KeyValues(at))
                         options[option.key] = option.value.value_or("");
                     }});
    std::optional<BackupPlan> copies;
    table.push_back({"x-copies", [&](const Spot& at) { copies = ReadCopies(reader, at); }});
    ReadEntry(reader, entry, table);
    VolumeDeclaration volume{.source = declaration.Unique(project.stack, key),
                             .copies = copies,
                             .spot = entry,
                             .external = naming.external};
    if (driver.empty() || driver == "local") {
      ApplyOptions(reader, entry, options, volume);
    } else {
      reader.Warn(
          entry, fmt::format("the driver {} is not used: the volume lives on the box of its service", driver),
          "driver " + driver);
    }
    if (UsesSlot(naming.name) && volume.kind != MountKind::kVolume && volume.kind != MountKind::kMemory)
      reader.Problem(entry,
                     "has {{.Task.Slot}} in its name, but its driver_opts give all numbered replicas the "
                     "same folder; remove the template or the driver_opts");
    project.volumes.emplace(key, std::move(volume));
  });
}

// The other options of a driver concern Docker's own bridges. 0: none is given, as with Docker.
std::uint16_t ReadMtu(Reader& reader, const Spot& options) {
  constexpr std::int64_t kMtuMin = 68;  // of IPv4
  if (options.node->kind != YamlNode::Kind::kMap) return 0;
  for (const auto& [name, value] : reader.Map(options)) {
    if (name != "com.docker.network.driver.mtu" || reader.Filled(*value.node) == "0") continue;
    if (reader.Text(value) == "") continue;  // its variable is not set
    return static_cast<std::uint16_t>(reader.Integer(value, kMtuMin, 65535).value_or(0));
  }
  return 0;
}

// Released versions accepted any value of `ipam`, so no form of it is a problem.
void WarnOfSubnets(Reader& reader, const Spot& ipam) {
  const auto config = std::ranges::find(ipam.node->map, "config", &YamlEntry::key);
  if (config == ipam.node->map.end()) return;
  for (const YamlPtr& pool : config->value->list) {
    const auto entry = std::ranges::find(pool->map, "subnet", &YamlEntry::key);
    const std::string subnet = entry == pool->map.end() ? "" : reader.Filled(*entry->value);
    if (!IsLine(subnet, 64) || subnet.empty()) continue;
    reader.WarnOfOne(ipam,
                     fmt::format("the subnet {} is ignored: containers get addresses from their box's range, "
                                 "unless they have an ipv4_address. If a service trusts that subnet, set "
                                 "container-range on the boxes, and let it trust that range",
                                 subnet),
                     "subnet " + subnet, "subnet", subnet);
  }
}

void ReadNetworks(Reader& reader, const Spot& spot, Project& project) {
  project.networks["default"] = {fmt::format("{}_default", project.stack), false};
  ForEach(reader, spot, [&](const std::string& key, const Spot& entry) {
    Naming naming;
    Declaration declaration(reader, naming);
    NetworkDeclaration network;
    std::string driver;
    KeyTable table = declaration.Keys();
    table.push_back({"internal", [&](const Spot& at) { Set(reader.Bool(at), network.internal); }});
    table.push_back({"driver", [&](const Spot& at) { Set(reader.Text(at), driver); }});
    table.push_back({"driver_opts", [&](const Spot& at) { network.mtu = ReadMtu(reader, at); }});
    table.push_back({"enable_ipv6", [&](const Spot& at) {
                       if (reader.Text(at) != "") Set(reader.Bool(at), network.ipv6);
                     }});
    table.push_back({"ipam", [&](const Spot& at) { WarnOfSubnets(reader, at); }});
    // Boxes give out addresses, and what goes from one to another is encrypted in any case.
    for (const char* quiet : {"attachable", "enable_ipv4"}) table.push_back({quiet, [](const Spot&) {}});
    ReadEntry(reader, entry, table);
    network.name = declaration.Unique(project.stack, key);
    const bool own = driver.empty() || driver == "bridge" || driver == "overlay" || driver == "default";
    if (driver == "host" || driver == "none") network.name = driver;
    if (!own && driver != "host" && driver != "none") {
      network.of_lan = driver == "macvlan" || driver == "ipvlan";
      reader.Warn(
          entry, fmt::format("the driver {} is not used: services reach each other by name, and others reach "
                             "them through `ports`",
                             driver));
    }
    // Docker's own bridge.
    if (naming.external && network.name == "bridge") network = project.networks["default"];
    project.networks[key] = std::move(network);
  });
}

void ReadFiles(Reader& reader, const Spot& spot, const std::string& stack,
               std::map<std::string, FileDeclaration>& files) {
  ForEach(reader, spot, [&](const std::string& key, const Spot& entry) {
    Naming naming;
    Declaration declaration(reader, naming);
    FileDeclaration file{.spot = entry};
    bool said = false;
    KeyTable table = declaration.Keys();
    table.push_back({"file", [&](const Spot& at) {
                       said = true;
                       if (const auto path = reader.NonEmpty(at)) file.path = reader.PathAt(at, *path);
                     }});
    table.push_back({"content", [&](const Spot& at) {
                       said = true;
                       file.text = reader.Text(at);
                     }});
    table.push_back({"environment", [&](const Spot& at) {
                       said = true;
                       const auto name = reader.NonEmpty(at);
                       if (!name) return;
                       const Variables& variables = reader.VariablesOf(at);
                       const auto found = variables.find(*name);
                       file.text = found == variables.end() ? "" : found->second;
                       if (found == variables.end()) reader.Missing(at, *name, "the variable is not set");
                     }});
    table.push_back({"template_driver", [&](const Spot& at) {
                       reader.Warn(at, "has no effect: {{ }} templates in the file are not expanded");
                     }});
    ReadEntry(reader, entry, table);
    file.external = naming.external;
    file.name = declaration.Unique(stack, key);
    if (!said && !file.external)
      reader.Problem(entry, "has no source; give file, environment, content or external: true");
    files.emplace(key, std::move(file));
  });
}

}  // namespace hs::compose

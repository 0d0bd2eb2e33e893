#include "wire/compose/compose.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "core/backup/database_dumps.h"
#include "core/backup/database_files.h"
#include "core/model/migration.h"
#include "core/model/ports.h"
#include "wire/compose/connect.h"
#include "wire/compose/folders.h"
#include "wire/compose/load.h"
#include "wire/compose/names.h"
#include "wire/compose/outside_inputs.h"
#include "wire/compose/project_reader.h"
#include "wire/compose/reader.h"
#include "wire/compose/service_reader.h"
#include "wire/compose/stray_keys.h"
#include "wire/compose/survive_reader.h"
#include "wire/compose/yaml_tree.h"
#include "wire/names.h"

namespace hs {
namespace {

using compose::Draft;
using compose::Project;
using compose::Reader;
using compose::Spot;
using compose::YamlNode;

constexpr std::size_t kServicesMax = 1024;
constexpr const char* kNameRule = "must be a-z, 0-9 and -, not begin with -, and have at most 63 characters";

// Two services cannot answer for the same port, nor for the same host and path.
void CheckUnique(Reader& reader, std::vector<Draft>& services) {
  std::map<std::pair<std::uint16_t, bool>, std::vector<std::pair<PublishedPort, std::string>>> ports;
  std::map<HttpRoute, Draft*> routes;  // the first of each service
  std::map<HttpRoute, Draft*> more;
  for (Draft& service : services) {
    for (const auto& [port, spot] : service.ports) {
      auto& same = ports[{port.port, port.udp}];
      for (const auto& [other, name] : same) {
        if (name != service.name && Collide(port, other))
          reader.Problem(spot, fmt::format("port {} is published by {} too", port.port, name));
      }
      same.emplace_back(port, service.name);
    }
    for (const HttpRoute& route : service.spec.more_routes) {
      const auto [holder, first] = more.emplace(route, &service);
      if (!first && holder->second != &service)
        reader.Problem(*service.http, fmt::format("{} has the same host and path", holder->second->name));
    }
    if (!service.spec.http) continue;
    const auto [other, fresh] = routes.emplace(*service.spec.http, &service);
    if (fresh) continue;
    if (service.x_http && other->second->x_http) {
      reader.Problem(*service.http, fmt::format("{} has the same host and path", other->second->name));
      continue;
    }
    // Traefik has further rules to tell them apart.
    Draft& loser = service.x_http ? *other->second : service;
    Draft& winner = service.x_http ? service : *other->second;
    reader.Warn(
        *loser.http,
        fmt::format(
            "this route is ignored: its requests go to the service {}, which has the same host and path",
            winner.name));
    std::erase_if(loser.spec.route_rules,
                  [&](const RouteRule& rule) { return rule.route == *loser.spec.http; });
    loser.spec.http.reset();
    other->second = &winner;
  }
}

class ProjectReader {
 public:
  explicit ProjectReader(Reader& reader) : reader_(reader) {}

  Result<ComposeFile> Read(const Spot& top) {
    if (HasServicesOnTop(*top.node)) {
      reader_.Problem(top,
                      "the services are at the top level, as in the first version of Compose; write "
                      "`services:` above them, and indent them");
      return std::unexpected(reader_.TakeError());
    }
    FindName(top);
    Spot services{.node = nullptr};
    const auto nothing = [](const Spot&) {};
    const Reader::Handler handlers[] = {
        {"name", nothing},  // read already
        {"services", [&](const Spot& at) { services = at; }},
        {"volumes", [&](const Spot& at) { ReadVolumes(reader_, at, project_); }},
        {"networks", [&](const Spot& at) { networks_given_ = at; }},
        {"configs", [&](const Spot& at) { ReadFiles(reader_, at, project_.stack, project_.configs); }},
        {"secrets", [&](const Spot& at) { ReadFiles(reader_, at, project_.stack, project_.secrets); }},
        {"x-survive",
         [this](const Spot& at) {
           if (compose::ReadSurvive(reader_, at) > 0) all_survive_ = at;
         }},
        {"version",
         [this](const Spot& at) { reader_.Warn(at, "is obsolete, here as in Compose; it has no effect"); }},
    };
    reader_.Keys(top, handlers);
    ReadNetworks(reader_, networks_given_.value_or(Spot{std::make_shared<YamlNode>(), top.mark, ""}),
                 project_);
    if (services.node) Services(services);
    if (!services.node && top.node->kind == YamlNode::Kind::kMap) reader_.Problem(top, "has no services");
    compose::ReportStrayKeys(reader_, project_, top);
    if (reader_.ok()) reader_.CheckVariables();
    if (!reader_.ok()) return std::unexpected(reader_.TakeError());
    file_.warnings = reader_.TakeWarnings();
    file_.missing = reader_.TakeMissing();
    file_.inputs = compose::OutsideInputsOf(reader_, top, file_);
    return std::move(file_);
  }

 private:
  static bool HasServicesOnTop(const YamlNode& top) {
    const auto is_service = [](const compose::YamlEntry& entry) {
      return !entry.key.starts_with("x-") && compose::IsContainer(*entry.value);
    };
    return std::ranges::find(top.map, "services", &compose::YamlEntry::key) == top.map.end() &&
           std::ranges::any_of(top.map, is_service);
  }

  // COMPOSE_PROJECT_NAME, `name`, or the directory's.
  void FindName(const Spot& top) {
    std::string& name = file_.stack.name;
    const auto& variables = reader_.options().variables;
    const auto given = variables.find("COMPOSE_PROJECT_NAME");
    const auto written = std::ranges::find(top.node->map, "name", &compose::YamlEntry::key);
    if (given != variables.end() && !given->second.empty()) {
      name = compose::LabelOf(given->second, [](const std::string&) { return false; });
    } else if (written != top.node->map.end()) {
      const Spot spot{written->value, written->mark, "name"};
      name = reader_.NonEmpty(spot).value_or("");
      std::ranges::replace(name, '_', '-');
      if (!name.empty() && !IsServiceName(name)) reader_.Problem(spot, kNameRule);
    } else {
      name = compose::StackNameOf(reader_.options().directory_name);
      file_.named_by_folder = true;
      if (!IsServiceName(name) && top.node->kind == YamlNode::Kind::kMap)
        reader_.Problem(
            top,
            "the stack has no name, and the directory's name is not valid as one; give one with `name:`");
    }
    project_.stack = name;
    reader_.SetProjectName(name);
  }

  // By its profiles, when none of them is asked for.
  bool IsLeftOut(const std::string& name, const Spot& service) {
    const auto profiles = std::ranges::find(service.node->map, "profiles", &compose::YamlEntry::key);
    if (profiles == service.node->map.end() || profiles->value->kind == YamlNode::Kind::kNull) return false;
    std::vector<std::string> own;
    const Spot spot{profiles->value, profiles->mark, service.path + ".profiles"};
    for (const Spot& entry : reader_.List(spot)) own.push_back(reader_.Text(entry).value_or(""));
    // Without --profile, COMPOSE_PROFILES says which; an empty one is there when nothing is asked for.
    std::vector<std::string> asked = reader_.options().profiles;
    if (asked.empty()) {
      const auto given = reader_.options().variables.find("COMPOSE_PROFILES");
      const std::string all = given == reader_.options().variables.end() ? "" : given->second;
      for (const std::string_view profile : Split(all, ',')) {
        asked.emplace_back(Trim(profile, " \t"));
      }
    }
    const auto wanted = [&](const std::string& profile) {
      return profile == "*" || std::ranges::count(own, profile) > 0;
    };
    if (own.empty() || std::ranges::any_of(asked, wanted)) return false;
    project_.disabled.emplace(name, own.front());
    return true;
  }

  void NameServices(const std::vector<std::pair<std::string, Spot>>& entries) {
    std::set<std::string> taken;
    for (const auto& [name, entry] : entries) {
      if (IsServiceName(name)) taken.insert(name);
    }
    for (const auto& [name, entry] : entries) {
      std::string unique = name;
      if (!IsServiceName(name)) {
        if (!compose::IsComposeName(name) || !compose::IsContainer(*entry.node))
          reader_.Problem(entry, fmt::format("a service's name {}", kNameRule));
        unique = compose::LabelOf(name, [&](const std::string& label) { return taken.contains(label); });
        taken.insert(unique);
      }
      project_.services.emplace(name, std::move(unique));
      const auto container = std::ranges::find(entry.node->map, "container_name", &compose::YamlEntry::key);
      if (container != entry.node->map.end()) project_.containers.emplace(container->value->text, name);
    }
  }

  void Services(const Spot& spot) {
    auto entries = reader_.Map(spot);
    if (entries.size() > kServicesMax) return reader_.Problem(spot, "has more than 1024 services");
    if (entries.empty() && spot.node->kind == YamlNode::Kind::kMap) return reader_.Problem(spot, "is empty");
    for (const auto& [name, entry] : entries)
      compose::ReadMiddlewares(reader_, *entry.node, project_.middlewares);
    std::erase_if(entries, [this](const auto& entry) { return IsLeftOut(entry.first, entry.second); });
    if (entries.empty()) {
      for (const auto& [name, profile] : project_.disabled)
        reader_.Problem(spot,
                        fmt::format("{0} runs only with the profile {1}; add --profile {1}", name, profile));
      return;
    }
    NameServices(entries);
    std::vector<Draft> drafts;
    drafts.reserve(entries.size());
    for (const auto& [name, entry] : entries) {
      Draft& draft = drafts.emplace_back(reader_, project_);
      draft.name = name;
      draft.spec.name = project_.services.at(name);
      if (draft.spec.name != name) draft.spec.short_name = name;
      ReadService(draft, entry);
    }
    compose::GivePorts(reader_, project_.stack, drafts);
    compose::CloseRoutes(drafts);
    compose::GiveAskedPorts(drafts);
    CheckUnique(reader_, drafts);
    for (Draft& draft : drafts) {
      compose::WarnOfOpenPorts(draft);
      compose::WarnOfHiddenClients(draft);
      compose::FinishHealth(draft);
      compose::NameSelfSignedSecret(draft);
    }
    compose::ConnectServices(project_, drafts);
    PlanBackups(drafts);
    compose::FinishSurvive(drafts, all_survive_);
    for (const auto& [key, volume] : project_.volumes) {
      if (volume.external) file_.external_volumes.push_back(volume.source);
    }
    KeepServers(drafts);
    SetRetriesOfMigrations(drafts);
    for (Draft& draft : drafts) Take(draft);
    std::ranges::sort(file_.stack.services, {}, &ServiceSpec::name);
  }

  // Not one by a schedule, nor one whose end others wait for.
  static bool RunsAllTheTime(const ServiceSpec& spec, const std::vector<Draft>& drafts) {
    return !spec.cron && std::ranges::none_of(drafts, [&](const Draft& other) {
      return std::ranges::any_of(other.spec.depends_on, [&](const Dependency& dependency) {
        return dependency.service == spec.name && dependency.condition == DependencyCondition::kCompleted;
      });
    });
  }

  // Exit code 0 means that the work is done, but not for a service that others ask: a database was told to shut down.
  static void KeepServers(std::vector<Draft>& drafts) {
    for (Draft& draft : drafts) {
      const ServiceSpec& spec = draft.spec;
      const bool serves = !spec.ports.empty() || draft.http || spec.health.kind != HealthKind::kNone;
      if (draft.container && !draft.restart_given && serves && RunsAllTheTime(spec, drafts))
        draft.spec.restart.when = RestartWhen::kAlways;
    }
  }

  // A migration is retried only if its file says so.
  static void SetRetriesOfMigrations(std::vector<Draft>& drafts) {
    for (Draft& draft : drafts) {
      ServiceSpec& spec = draft.spec;
      if (!IsMigration(spec, drafts, &Draft::spec)) continue;
      if (draft.restart_given && HasUnstatedRestart(spec)) spec.restart = kStatedRetries;
      if (!draft.restart_given && spec.restart.when == RestartWhen::kAlways)
        spec.restart.when = RestartWhen::kNo;
    }
  }

  // Of several services with the volume, the first one that writes it makes the copies; one that is not started again only
  // where there is no other. A global service has a volume of that name on each box, which are no copies of one another.
  void PlanBackups(std::vector<Draft>& drafts) {
    std::vector<compose::VolumeDeclaration> volumes = compose::FolderVolumesWithCopies(drafts);
    for (const auto& [key, volume] : project_.volumes) {
      if (volume.copies) volumes.push_back(volume);
    }
    for (const compose::VolumeDeclaration& volume : volumes) {
      const auto writes = [&](const Draft& draft) {
        return !draft.spec.global && RunsAllTheTime(draft.spec, drafts) &&
               std::ranges::any_of(draft.spec.mounts, [&](const Mount& mount) {
                 return mount.kind == MountKind::kVolume && mount.source == volume.source && !mount.read_only;
               });
      };
      auto found = std::ranges::find_if(drafts, [&](const Draft& draft) {
        return writes(draft) && draft.spec.restart.when != RestartWhen::kNo;
      });
      if (found == drafts.end()) found = std::ranges::find_if(drafts, writes);
      if (found == drafts.end()) {
        reader_.Warn(volume.spot,
                     "has x-copies, but is not backed up: backups need a long-running service that writes to "
                     "the volume on a single box");
        continue;
      }
      BackupPlan plan = *volume.copies;
      WarnOfUnfitDump(volume.spot, plan, *found);
      plan.volume = volume.source;
      if (plan.keeps_running) RefuseDatabaseMounts(volume, drafts);
      if (!plan.keys.empty() && !TakeKeys(volume.spot, plan, *found)) continue;
      found->spec.copies.push_back(std::move(plan));
      std::ranges::sort(found->spec.copies, {}, &BackupPlan::volume);
    }
  }

  void WarnOfUnfitDump(const Spot& spot, const BackupPlan& plan, const Draft& draft) {
    ServiceSpec spec = draft.spec;
    for (const auto& words : {draft.image.entrypoint, draft.image.command}) {
      if (words) spec.command.insert(spec.command.end(), words->begin(), words->end());
    }
    for (const ContentSource& content : draft.contents) {
      if (plan.dump.empty() || !spec.mounts.at(content.mount).target.ends_with(".conf")) continue;
      spec.command.push_back(content.text ? *content.text : reader_.ReadFile(content.path).value_or(""));
    }
    if (const std::string why = WhyDumpIsUnfit(spec, plan); !why.empty()) reader_.Warn(spot, why);
  }

  // The box also looks at the files before each backup.
  void RefuseDatabaseMounts(const compose::VolumeDeclaration& volume, const std::vector<Draft>& drafts) {
    for (const Draft& draft : drafts) {
      for (const Mount& mount : draft.spec.mounts) {
        const std::string_view database = DatabaseAtMount(mount.target);
        if (mount.source == volume.source && !database.empty())
          return reader_.Problem(volume.spot, "x-copies: " + WhyDatabaseMustStop(database, mount.target));
      }
    }
  }

  // The keys of a store are a secret of this file, or one that the cluster has.
  bool TakeKeys(const Spot& spot, BackupPlan& plan, Draft& draft) {
    const auto found = project_.secrets.find(plan.keys);
    if (found == project_.secrets.end()) {
      reader_.Problem(
          spot,
          fmt::format("x-copies: there is no secret {}; declare it at the end of the file under secrets",
                      plan.keys));
      return false;
    }
    const auto& file = found->second;
    plan.keys = file.name;
    if (!file.external) draft.secrets.push_back({file.name, file.path, file.text, reader_.Place(file.spot)});
    return true;
  }

  void Take(Draft& draft) {
    const std::string& name = draft.spec.name;
    if (draft.bundle) file_.bundles.emplace(name, std::move(*draft.bundle));
    if (draft.container) file_.images.emplace(name, std::move(draft.image));
    if (draft.spec.http && !draft.x_http) file_.routed_by_labels.push_back(name);
    if (!draft.labels.empty()) file_.labels.emplace(name, std::move(draft.labels));
    std::ranges::move(draft.contents, std::back_inserter(file_.contents));
    for (PreloadSource& preload : draft.preloads) {
      if (std::ranges::find(file_.preloads, preload.volume, &PreloadSource::volume) == file_.preloads.end())
        file_.preloads.push_back(std::move(preload));
    }
    for (SecretSource& secret : draft.secrets) {
      if (std::ranges::find(file_.secrets, secret.name, &SecretSource::name) == file_.secrets.end())
        file_.secrets.push_back(std::move(secret));
    }
    file_.stack.services.push_back(std::move(draft.spec));
  }

  Reader& reader_;
  Project project_;
  ComposeFile file_;
  std::optional<Spot> networks_given_;
  std::optional<Spot> all_survive_;
};

}  // namespace

Result<ComposeFile> ParseCompose(std::span<const ComposeText> files, const ComposeOptions& options) {
  Reader reader(options);
  const auto root = compose::LoadProject(reader, files);
  if (!root) return std::unexpected(root.error());
  return ProjectReader(reader).Read(Spot{*root, (*root)->mark, ""});
}

Result<ComposeFile> ParseCompose(std::string_view text, std::string_view file_name,
                                 const ComposeOptions& options) {
  const ComposeText file{std::string(text), std::string(file_name)};
  return ParseCompose({&file, 1}, options);
}

}  // namespace hs

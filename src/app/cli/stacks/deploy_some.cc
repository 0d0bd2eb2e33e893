#include "app/cli/stacks/deploy_some.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "api/volumes/volume_checks.h"
#include "app/cli/context.h"
#include "core/model/mounts.h"
#include "wire/compose/names.h"

namespace hs {
namespace {

void DropSourcesOfOthers(ComposeFile& compose) {
  std::set<std::string> services, secrets;
  for (const ServiceSpec& spec : compose.stack.services) {
    services.insert(spec.name);
    secrets.insert({spec.tls.certificate, spec.tls.dns_keys});
    for (const Mount& mount : spec.mounts) secrets.insert(SecretOf(mount));
    for (const BackupPlan& plan : spec.copies) secrets.insert(plan.keys);
  }
  const std::set<std::string> volumes = VolumesMountedBy(compose.stack);
  const auto of_other = [&](const auto& entry) { return !services.contains(entry.first); };
  std::erase_if(compose.bundles, of_other);
  std::erase_if(compose.images, of_other);
  std::erase_if(compose.contents, [&](const ContentSource& one) { return !services.contains(one.service); });
  std::erase_if(compose.preloads, [&](const PreloadSource& one) { return !volumes.contains(one.volume); });
  std::erase_if(compose.secrets, [&](const SecretSource& one) { return !secrets.contains(one.name); });
}

}  // namespace

std::vector<std::string> TakeServiceWords(const CliContext& context, ComposeSources& sources) {
  std::vector<std::string> files, services;
  for (const std::string& word : sources.files) {
    std::error_code unknown;
    const bool file =
        !compose::IsComposeName(word) || word.ends_with(".yaml") || word.ends_with(".yml") ||
        word.ends_with(".json") || context.WasGiven("-f", word) || context.WasGiven("--file", word) ||
        (std::filesystem::exists(word, unknown) && !std::filesystem::is_directory(word, unknown));
    (file ? files : services).push_back(word);
  }
  sources.files = std::move(files);
  return services;
}

void KeepOnly(const std::vector<std::string>& names, const StackSpec& present, ComposeFile& compose) {
  std::vector<ServiceSpec>& services = compose.stack.services;
  std::vector<std::string> all;
  std::map<std::string, std::string> in_file;  // ServiceSpec::name, by that in the cluster
  for (const ServiceSpec& spec : services) {
    all.push_back(NameInFile(spec));
    const auto deployed = std::ranges::find(present.services, NameInFile(spec), NameInFile);
    if (deployed != present.services.end()) in_file[deployed->name] = spec.name;
  }
  for (const std::string& name : names) {
    if (std::ranges::count(all, name) > 0) continue;
    throw CliError(fmt::format("'{}' is neither a file nor a service of {}, which has: {}", name,
                               compose.stack.name, fmt::join(all, ", ")));
  }
  const auto is_named = [&](const ServiceSpec& spec) {
    return std::ranges::count(names, NameInFile(spec)) > 0;
  };
  std::erase_if(services, [&](const ServiceSpec& spec) { return !is_named(spec); });
  DropSourcesOfOthers(compose);
  // The named services refer to the others as the file calls them.
  const auto rename = [&](std::string& name) {
    if (const auto found = in_file.find(name); found != in_file.end()) name = found->second;
  };
  for (const ServiceSpec& deployed : present.services) {
    if (is_named(deployed)) continue;
    ServiceSpec& spec = services.emplace_back(deployed);
    rename(spec.name);
    for (Dependency& dependency : spec.depends_on) rename(dependency.service);
  }
  std::ranges::sort(services, {}, &ServiceSpec::name);
}

}  // namespace hs

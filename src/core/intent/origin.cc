#include "core/intent/origin.h"

#include <algorithm>
#include <optional>

#include "core/model/members.h"

namespace hs {
namespace {

// Folders that many projects have: such a name says nothing about the project.
constexpr std::string_view kCommonFolders[] = {"api",      "app",       "backend",    "ci",
                                               "compose",  "config",    "container",  "containers",
                                               "current",  "deploy",    "deployment", "deployments",
                                               "dev",      "devops",    "docker",     "docker-compose",
                                               "frontend", "homeostat", "infra",      "infrastructure",
                                               "ops",      "prod",      "production", "project",
                                               "server",   "services",  "src",        "stack",
                                               "staging",  "swarm",     "web",        "www"};

bool IsCommonFolder(std::string_view name) { return std::ranges::count(kCommonFolders, name) > 0; }

// Of /srv/shop/deploy/docker: shop.
std::string_view ProjectFolderOf(std::string_view directory) {
  while (!directory.empty()) {
    const std::size_t slash = directory.rfind('/');
    std::string_view name = directory.substr(slash + 1);  // all of it without a slash
    if (name.starts_with('.')) name.remove_prefix(1);
    if (!IsCommonFolder(name)) return name;
    directory = directory.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
  return {};
}

// Nothing where git does not tell. Two remotes may be forks or mirrors of one repository.
std::optional<bool> IsSameRepository(const Origin& a, const Origin& b) {
  if (!a.remote.empty() && a.remote == b.remote) return a.path == b.path;
  if (a.root_commit.empty() || b.root_commit.empty()) return std::nullopt;
  return a.root_commit == b.root_commit && a.path == b.path;
}

const ServiceSpec* Namesake(const StackSpec& stack, const ServiceSpec& spec) {
  const auto found = std::ranges::find(stack.services, spec.name, &ServiceSpec::name);
  return found == stack.services.end() ? nullptr : &*found;
}

// Two projects that are to run side by side differ in a port or a route.
bool HasTheSameEntrances(const ServiceSpec& a, const ServiceSpec& b) {
  return a.ports == b.ports && a.http == b.http;
}

// Whether every deployed service is there again, with at most another tag of its image.
bool HasAllOf(const StackSpec& stack, const StackSpec& deployed) {
  const auto image = [](const ServiceSpec& spec) {
    return spec.container && !spec.container->image.empty() ? ImageOf(*spec.container) : 0;
  };
  return std::ranges::all_of(deployed.services, [&](const ServiceSpec& before) {
    const ServiceSpec* after = Namesake(stack, before);
    if (after == nullptr || image(*after) != image(before) || !HasTheSameEntrances(*after, before))
      return false;
    // Another tag brings other variables and maybe another command.
    const bool retagged =
        before.container && after->container && before.container->digest != after->container->digest;
    return retagged || (after->environment == before.environment && after->command == before.command);
  });
}

// At least half of the services go, and others come.
bool Replaces(const StackSpec& stack, const StackSpec& deployed) {
  const auto stays = [&](const ServiceSpec& spec) { return Namesake(stack, spec) != nullptr; };
  const auto common = static_cast<std::size_t>(std::ranges::count_if(deployed.services, stays));
  return 2 * common <= deployed.services.size() && common < stack.services.size();
}

bool IsSameProject(const StackSpec& deployed, const Origin& deployed_from, const StackSpec& stack,
                   const Origin& from) {
  if (const auto same = IsSameRepository(deployed_from, from)) return *same;
  if (deployed_from.directory == from.directory) return true;
  const bool common = IsCommonFolder(stack.name);
  if (deployed_from.directory.empty()) return !common || !Replaces(stack, deployed);
  if (common && ProjectFolderOf(deployed_from.directory) != ProjectFolderOf(from.directory))
    return HasAllOf(stack, deployed);
  const auto is_reached_alike = [&](const ServiceSpec& before) {
    const ServiceSpec* after = Namesake(stack, before);
    return after == nullptr || HasTheSameEntrances(*after, before);
  };
  return !Replaces(stack, deployed) && (common || std::ranges::all_of(deployed.services, is_reached_alike));
}

}  // namespace

Result<void> CheckSameProject(const StackSpec& deployed, const Origin& deployed_from, const StackSpec& stack,
                              const Origin& from) {
  if (IsSameProject(deployed, deployed_from, stack, from)) return {};
  std::string services;
  for (const ServiceSpec& spec : deployed.services) services += (services.empty() ? "" : ", ") + spec.name;
  const std::string where = deployed_from.directory.empty() ? "" : " from " + deployed_from.directory;
  return BadInput(
      "this file has no name:, so it is called " + stack.name + " after its folder. The stack " + stack.name +
      " that is deployed" + where + " (" + services +
      ") seems to be another project: it would be replaced, and this one would get its volumes. "
      "Nothing was changed. Give this project its own name with --name NAME or name: in the file. "
      "If both are the same project, deploy with --name " +
      stack.name);
}

}  // namespace hs

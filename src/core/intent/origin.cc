#include "core/intent/origin.h"

#include <algorithm>
#include <optional>

#include "core/model/members.h"

namespace hs {
namespace {

// Folders that many projects have: such a name says nothing about the project.
constexpr std::string_view kCommonFolders[] = {
    "app",         "ci",   "compose",    "config",  "container", "containers",     "deploy", "deployment",
    "deployments", "dev",  "devops",     "docker",  "infra",     "docker-compose", "ops",    "infrastructure",
    "homeostat",   "prod", "production", "project", "server",    "services",       "src",    "stack",
    "staging",     "swarm"};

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

// Two projects that are to run side by side differ in a service, an image, a port or a route.
bool HasAllOf(const StackSpec& stack, const StackSpec& deployed) {
  const auto image = [](const ServiceSpec& spec) {
    return spec.container && !spec.container->image.empty() ? ImageOf(*spec.container) : 0;
  };
  return std::ranges::all_of(deployed.services, [&](const ServiceSpec& before) {
    const ServiceSpec* after = Namesake(stack, before);
    return after != nullptr && image(*after) == image(before) && after->ports == before.ports &&
           after->http == before.http;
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
  if (!IsCommonFolder(stack.name)) return deployed_from.directory.empty() || !Replaces(stack, deployed);
  const bool same_folder = ProjectFolderOf(deployed_from.directory) == ProjectFolderOf(from.directory);
  if (deployed_from.directory.empty() || same_folder) return !Replaces(stack, deployed);
  return HasAllOf(stack, deployed);
}

}  // namespace

std::string ToText(const Origin& origin) {
  return origin.directory + "\n" + origin.root_commit + "\n" + origin.remote + "\n" + origin.path;
}

Origin OriginFromText(std::string_view text) {
  Origin origin;
  for (std::string* field : {&origin.directory, &origin.root_commit, &origin.remote, &origin.path}) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    *field = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return origin;
}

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

#include "core/intent/own_names.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/model/mounts.h"
#include "core/model/numbered.h"

namespace hs {
namespace {

constexpr std::size_t kLabelMax = 63;

std::string OwnName(const std::string& stack, const std::string& service,
                    const std::set<std::string>& taken) {
  for (int n = 1;; ++n) {
    const std::string end = n == 1 ? "" : "-" + std::to_string(n);
    std::string name = (stack + "-" + service).substr(0, kLabelMax - end.size()) + end;
    if (!taken.contains(name)) return name;
  }
}

}  // namespace

StackSpec WithOwnNames(const Documents& documents, StackSpec stack) {
  std::set<std::string> others;              // names that other stacks have
  std::map<std::string, std::string> given;  // what ours are called, by their names at home
  for (const DesiredService& service : DesiredServices(documents)) {
    if (service.stack != stack.name) {
      others.insert({service.spec.name, StoredNameOf(service.spec)});
    } else if (IsNumberOfSet(service.spec)) {
      given.emplace(service.spec.set.name_in_file, service.spec.set.name);
    } else {
      given.emplace(NameInFile(service.spec), service.spec.name);
    }
  }
  std::set<std::string> taken = others;
  for (const ServiceSpec& spec : stack.services) taken.insert(spec.name);
  std::map<std::string, std::string> renamed;
  for (ServiceSpec& spec : stack.services) {
    const std::string home = NameInFile(spec);
    const auto before = given.find(home);
    std::string name = before == given.end() ? spec.name : before->second;
    const auto is_its_number = [&](const std::string& other) {
      return other.starts_with(name) && FitsSlot((name + "-").append(kSlotTemplate), other);
    };
    if (others.contains(name) ||
        (before == given.end() && IsNumbered(spec) && std::ranges::any_of(others, is_its_number)))
      name = OwnName(stack.name, home, taken);
    if (name == spec.name) continue;
    taken.insert(name);
    renamed.emplace(spec.name, name);
    spec.short_name = home == name ? "" : home;
    spec.name = std::move(name);
  }
  if (renamed.empty()) return stack;
  const auto follow = [&renamed](std::string& name) {
    if (const auto to = renamed.find(name); to != renamed.end()) name = to->second;
  };
  for (ServiceSpec& spec : stack.services) {
    for (Dependency& dependency : spec.depends_on) follow(dependency.service);
    if (!spec.network_mode.starts_with(kNetworkOf)) continue;
    std::string of = spec.network_mode.substr(kNetworkOf.size());
    follow(of);
    spec.network_mode = std::string(kNetworkOf) + of;
  }
  std::ranges::sort(stack.services, {}, &ServiceSpec::name);
  return stack;
}

}  // namespace hs

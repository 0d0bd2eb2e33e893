#include "core/intent/numbers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/intent/keys.h"

namespace hs {

std::vector<ServiceSpec> WithNumbers(const Documents& documents, const StackSpec& stack) {
  if (std::ranges::none_of(stack.services, IsNumbered)) return stack.services;
  std::vector<ServiceSpec> services;
  std::map<std::string, std::vector<std::string>> sets;
  for (const ServiceSpec& stored : stack.services) {
    if (!IsNumbered(stored)) {
      services.push_back(stored);
      continue;
    }
    const auto document = documents.find(ScaleKey(stored.name));
    const auto* scale =
        document == documents.end() ? nullptr : std::get_if<ScaleOverride>(&document->second.body);
    for (ServiceSpec& number : NumbersOf(stored, scale == nullptr ? stored.replicas : scale->replicas)) {
      sets[stored.name].push_back(number.name);
      services.push_back(std::move(number));
    }
  }
  for (ServiceSpec& spec : services) {
    for (const Dependency& dependency : std::exchange(spec.depends_on, {})) {
      const auto set = sets.find(dependency.service);
      if (set == sets.end()) {
        spec.depends_on.push_back(dependency);
        continue;
      }
      for (const std::string& name : set->second) spec.depends_on.emplace_back(dependency).service = name;
    }
  }
  return services;
}

}  // namespace hs

#include "core/worker/stop_order.h"

#include <utility>
#include <vector>

#include "core/model/mounts.h"

namespace hs {

void StopOrder::Add(const ServiceSpec& spec) {
  for (const Dependency& dependency : spec.depends_on) direct_[spec.name].insert(dependency.service);
  if (std::string owner = NetworkOwnerOf(spec); !owner.empty()) direct_[spec.name].insert(std::move(owner));
}

std::set<std::string> StopOrder::DependenciesOf(const std::string& service) const {
  std::set<std::string> all;
  std::vector<std::string> open{service};
  while (!open.empty()) {
    const auto direct = direct_.find(open.back());
    open.pop_back();
    if (direct == direct_.end()) continue;
    for (const std::string& name : direct->second) {
      if (all.insert(name).second) open.push_back(name);
    }
  }
  return all;
}

std::set<std::string> StopOrder::NeededBy(const std::set<std::string>& running) const {
  std::set<std::string> needed;
  for (const std::string& caller : running) {
    for (const std::string& name : DependenciesOf(caller)) {
      if (!needed.contains(name) && !DependenciesOf(name).contains(caller)) needed.insert(name);
    }
  }
  return needed;
}

}  // namespace hs

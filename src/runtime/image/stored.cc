#include "runtime/image/stored.h"

#include <algorithm>
#include <map>

#include "core/jobs/job.h"
#include "core/model/architecture.h"

namespace hs {
namespace {

using ImageVariables = std::vector<std::pair<std::string, std::string>>;

// `variant` with what changed from `before` to `after`.
ImageVariables WithChanges(const ImageVariables& variant, const ImageVariables& before,
                           const ImageVariables& after) {
  std::map<std::string, std::string> all(variant.begin(), variant.end());
  for (const auto& variable : before) {
    if (!std::ranges::binary_search(after, variable)) all.erase(variable.first);
  }
  for (const auto& variable : after) {
    if (!std::ranges::binary_search(before, variable)) all[variable.first] = variable.second;
  }
  return {all.begin(), all.end()};
}

}  // namespace

const ServiceSpec* FindStoredImage(const std::vector<ServiceSpec>& kept, const ServiceSpec& service) {
  if (!service.container || !service.container->digest) return nullptr;
  const auto home = [](const ServiceSpec& spec) {
    return spec.short_name.empty() ? spec.name : spec.short_name;
  };
  const auto likeness = [&](const ServiceSpec& spec) {
    return (spec.container->image == service.container->image ? 2 : 0) +
           (home(spec) == home(service) ? 1 : 0);
  };
  const ServiceSpec* found = nullptr;
  for (const ServiceSpec& spec : kept) {
    if (!spec.container || spec.container->digest != service.container->digest) continue;
    if (found == nullptr || likeness(spec) > likeness(*found)) found = &spec;
  }
  return found;
}

bool AsksForStoredImage(const ServiceSpec& stored, const ImageSource& source, const ServiceSpec& service) {
  return source.reference == stored.container->image && !source.build && !source.pull_always &&
         source.platform.empty() && source.entrypoint && source.health_given &&
         service.command.size() > JobWords(service.command) &&
         std::ranges::count(service.constraints, kArchitectureOfBox, &Constraint::label) == 0;
}

void TakeStoredImage(const ServiceSpec& stored, ServiceSpec& service) {
  service.container->layers = stored.container->layers;
  for (ImageLayers& variant : service.container->layers) {
    if (service.command != stored.command) variant.command.clear();
    if (!variant.environment.empty())
      variant.environment = WithChanges(variant.environment, stored.environment, service.environment);
  }
}

void DropWhatImageSaid(const ImageConfig& former, ImageSource& source, ServiceSpec& service) {
  std::erase_if(service.environment,
                [&](const auto& variable) { return std::ranges::count(former.environment, variable) > 0; });
  if (service.working_dir == former.working_dir) service.working_dir.clear();
  if (service.user == former.user) service.user.clear();
  if (service.stop_signal == former.stop_signal) {
    service.stop_signal = ServiceSpec{}.stop_signal;
    source.stop_signal_given = false;
  }
  // Without a check of the image, a service has the automatic one.
  HealthCheck health = service.health;
  if (!former.health && health.kind == HealthKind::kNone) health.kind = HealthKind::kTcp;
  if (health == former.health.value_or(HealthCheck{})) source.health_given = false;
  if (!source.entrypoint || !source.entrypoint->empty() || !source.command) return;
  std::vector<std::string>& words = *source.command;
  const auto [behind, rest] = std::ranges::mismatch(words, former.entrypoint);
  if (rest != former.entrypoint.end()) return;
  words.erase(words.begin(), behind);
  source.entrypoint.reset();
  if (words == former.command) source.command.reset();
}

}  // namespace hs

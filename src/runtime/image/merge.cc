#include "runtime/image/merge.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/jobs/job.h"
#include "runtime/image/image_volumes.h"

namespace hs {
namespace {

// Where a request from outside most likely belongs, when an image exposes several ports.
constexpr std::uint16_t kUsualHttpPorts[] = {80, 8080, 3000, 8000, 5000};

std::uint16_t PortOf(const ServiceSpec& spec, const ImageConfig& image) {
  for (const PublishedPort& port : spec.ports) {
    if (!port.udp && port.target != 0) return port.target;
  }
  if (image.ports.empty()) return 0;
  if (spec.http) {
    for (const std::uint16_t port : kUsualHttpPorts) {
      if (std::ranges::binary_search(image.ports, port)) return port;
    }
  }
  return image.ports.front();
}

// Without a check of anybody's: a service that takes requests is ready when its port is.
HealthCheck AutomaticHealth(const ServiceSpec& spec) {
  HealthCheck health;
  const bool asked = spec.http || std::ranges::any_of(spec.ports, [](const auto& port) { return !port.udp; });
  health.kind = asked && spec.container->port != 0 ? HealthKind::kTcp : HealthKind::kNone;
  return health;
}

// `other`: the same service, completed with a further variant alone. Returns the compose key in which it differs and must
// not; empty: it was added.
std::string AddVariant(const ServiceSpec& other, bool may_differ, ServiceSpec& spec) {
  if (other.user != spec.user) return "user";
  if (other.working_dir != spec.working_dir) return "working_dir";
  if (other.stop_signal != spec.stop_signal) return "stop_signal";
  if (other.container->port != spec.container->port) return "expose";
  if (other.health != spec.health) return "healthcheck";
  ImageLayers variant = other.container->layers.front();
  if (other.command != spec.command) {
    if (!may_differ) return "entrypoint";
    variant.command = other.command;
  }
  if (other.environment != spec.environment) {
    // An empty list would stand for the environment of `spec`.
    if (!may_differ || other.environment.empty()) return "environment";
    variant.environment = other.environment;
  }
  spec.container->layers.push_back(std::move(variant));
  std::ranges::sort(spec.container->layers, {}, &ImageLayers::architecture);
  return "";
}

// The fields of `spec` become those of `base`, which is one of the variants.
Result<MergedVariants> MergeOnto(const FetchedImage& base, const ImageSource& source,
                                 const std::vector<FetchedImage>& variants, bool may_differ,
                                 ServiceSpec& spec) {
  const ServiceSpec written = spec;
  const auto complete = [&](const FetchedImage& variant, ServiceSpec& service) {
    service.container->digest = variant.digest;
    service.container->layers = {variant.layers};
    return MergeImage(source, variant.config, service);
  };
  auto warnings = complete(base, spec);
  if (!warnings) return std::unexpected(warnings.error());
  MergedVariants merged{.warnings = *std::move(warnings), .volumes = {}, .left_out = {}};
  std::set<std::string> volumes(base.config.volumes.begin(), base.config.volumes.end());
  for (const FetchedImage& variant : variants) {
    if (&variant == &base) continue;
    ServiceSpec other = written;
    const std::string key = complete(variant, other) ? AddVariant(other, may_differ, spec) : "command";
    if (key.empty()) {
      volumes.insert(variant.config.volumes.begin(), variant.config.volumes.end());
    } else {
      merged.left_out.emplace(variant.layers.architecture, key);
    }
  }
  merged.volumes.assign(volumes.begin(), volumes.end());
  return merged;
}

}  // namespace

Result<std::vector<std::string>> MergeImage(const ImageSource& source, const ImageConfig& image,
                                            ServiceSpec& spec) {
  const std::size_t job_words = JobWords(spec.command);
  const std::vector<std::string> job(spec.command.begin(),
                                     spec.command.begin() + static_cast<std::ptrdiff_t>(job_words));
  // Another entrypoint takes the image's command with it: that was written for its own.
  spec.command = source.entrypoint.value_or(image.entrypoint);
  const std::vector<std::string> arguments = source.command      ? *source.command
                                             : source.entrypoint ? std::vector<std::string>{}
                                                                 : image.command;
  spec.command.insert(spec.command.end(), arguments.begin(), arguments.end());
  if (spec.command.empty()) return BadInput("the image has no command: give it one with `command:`");
  spec.command.insert(spec.command.begin(), job.begin(), job.end());

  std::map<std::string, std::string> environment(image.environment.begin(), image.environment.end());
  for (const auto& [name, value] : spec.environment) environment[name] = value;
  spec.environment.assign(environment.begin(), environment.end());
  if (spec.working_dir.empty()) spec.working_dir = image.working_dir;
  if (spec.user.empty()) spec.user = image.user;
  if (!source.stop_signal_given && !image.stop_signal.empty()) spec.stop_signal = image.stop_signal;
  if (spec.container->port == 0) spec.container->port = PortOf(spec, image);
  if (!source.health_given) spec.health = image.health.value_or(AutomaticHealth(spec));

  std::vector<std::string> warnings;
  if (KeepsImageVolumes(spec)) return warnings;
  for (const std::string& volume : UnmountedVolumes(spec, image.volumes))
    warnings.push_back(NotKeptWarning(volume));
  return warnings;
}

Result<MergedVariants> MergeVariants(const ImageSource& source, const std::vector<FetchedImage>& variants,
                                     const std::set<std::string>& deployed, bool may_differ,
                                     ServiceSpec& spec) {
  const ServiceSpec written = spec;
  auto merged = MergeOnto(variants.front(), source, variants, may_differ, spec);
  if (!merged || deployed.contains(variants.front().layers.architecture)) return merged;
  for (const FetchedImage& variant : variants) {
    const std::string& architecture = variant.layers.architecture;
    if (!deployed.contains(architecture) || !merged->left_out.contains(architecture)) continue;
    spec = written;
    return MergeOnto(variant, source, variants, may_differ, spec);
  }
  return merged;
}

}  // namespace hs

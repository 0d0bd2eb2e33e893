#include "runtime/image/merge.h"

#include <algorithm>
#include <map>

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
  if (spec.command.empty()) return BadInput("the image says no command: give it one with `command:`");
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

}  // namespace hs

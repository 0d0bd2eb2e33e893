#include "core/model/format.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "base/check.h"
#include "base/hash.h"
#include "base/ids.h"
#include "core/model/fields.h"
#include "core/model/hosts.h"
#include "core/model/notes.h"
#include "core/model/pool.h"
#include "core/model/recovery.h"
#include "core/model/rerun.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr std::array<std::string_view, kFormatLatest> kVersions{"0.1.0", "0.2.0", "0.3.0",
                                                                "0.4.0", "0.5.0", "0.6.0"};

using Numbers = std::array<int, 3>;

// 0.2.0, and whatever follows it.
std::optional<Numbers> Parse(std::string_view version) {
  Numbers numbers{};
  for (int& number : numbers) {
    if (&number != numbers.data()) {
      if (!version.starts_with('.')) return std::nullopt;
      version.remove_prefix(1);
    }
    const auto [end, failure] = std::from_chars(version.data(), version.data() + version.size(), number);
    if (failure != std::errc()) return std::nullopt;
    version.remove_prefix(static_cast<std::size_t>(end - version.data()));
  }
  return numbers;
}

// What of it version 0.1 does not know, as people write it; empty: nothing.
std::string FirstLaterField(const ServiceSpec& spec) {
  const auto fields = LaterFields(spec);
  if (!fields.empty()) return fields.front().name == "container" ? "an image" : fields.front().name;
  for (const PublishedPort& port : spec.ports) {
    if (!LaterFields(port).empty()) return "ports with options other than a port number";
  }
  return {};
}

// What of it version 0.2 does not know, as people write it; empty: nothing.
std::string FirstFieldOfFormat3(const ServiceSpec& spec) {
  if (spec.survive != 0) return "x-survive";
  if (spec.singleton == Singleton::kFence) return "x-singleton: fence";
  if (spec.bus || spec.bus_events) return "x-bus";
  if (spec.scale && spec.scale->target == ScaleTarget::kSubject)
    return "x-scale with a NATS subject as target";
  if (spec.scale && spec.scale->safety != 0) return "x-scale.safety";
  if (spec.dnsrr) return "endpoint_mode: dnsrr";
  if (spec.http_protocol != HttpProtocol::kHttp1) return "x-http.protocol";
  if (std::ranges::any_of(AllRoutes(spec.http, spec.more_routes), IsWildcard, &HttpRoute::host))
    return "a wildcard host";
  if (!spec.sticky.empty()) return "x-http.sticky";
  if (!spec.tls.dns.empty() || !spec.tls.dns_keys.empty()) return "certificates by DNS";
  if (std::ranges::any_of(spec.networks, &NetworkUse::ipv6)) return "enable_ipv6";
  if (std::ranges::any_of(spec.copies, [](const BackupPlan& plan) { return plan.test_every != 0s; }))
    return "scheduled tests of backups";
  if (std::ranges::any_of(spec.networks, [](const NetworkUse& use) { return use.mtu != 0; }))
    return "a network with an MTU";
  if (std::ranges::any_of(spec.mounts,
                          [](const Mount& mount) { return mount.propagation != Propagation::kPrivate; }))
    return "mount propagation";
  if (!spec.container) return {};
  if (spec.container->host_cgroup) return "cgroup: host";
  const auto differs = [](const ImageLayers& image) {
    return !image.command.empty() || !image.environment.empty();
  };
  return std::ranges::any_of(spec.container->layers, differs)
             ? "an image whose command or environment differs by architecture"
             : "";
}

// What of it version 0.3 does not know, as people write it; empty: nothing.
std::string FirstFieldOfFormat4(const ServiceSpec& spec) {
  if (MaySleep(spec)) return "x-scale.min: 0";
  if (spec.outliers != OutlierPolicy{}) return "x-outliers";
  if (spec.numbering != Numbering::kNone) return "{{.Task.Slot}}";
  if (!spec.ipv4_address.empty()) return "ipv4_address";
  for (const RouteRule& rule : spec.route_rules) {
    if (rule.timeout != 0s) return "x-http.timeout";
    if (rule.rate_limit != RateLimit{}) return "x-http.rate_limit";
    if (rule.pattern_redirect != PatternRedirect{}) return "x-http.redirect with a pattern";
    if (!rule.headers.empty()) return "x-http.headers";
  }
  const auto dumps = [](const BackupPlan& plan) { return !plan.dump.empty(); };
  return std::ranges::any_of(spec.copies, dumps) ? "x-copies.dump" : "";
}

// Returns the first setting that version 0.4 does not know, as people write it; empty: none.
std::string FirstFieldOfFormat5(const ServiceSpec& spec) {
  for (const BackupPlan& plan : spec.copies) {
    if (UsesRestic(plan)) return "backups with restic";
    if (plan.test_never) return "x-copies.test: never";
    if (plan.keeps_running) return "x-copies.stop: false";
    if (plan.periods != KeptPeriods{}) return "x-copies.keep with periods";
  }
  return {};
}

// Returns the first setting that version 0.5 does not know, as people write it; empty: none.
std::string FirstFieldOfFormat6(const ServiceSpec& spec) {
  for (const RouteRule& rule : spec.route_rules) {
    if (!rule.deny.empty()) return "x-http.deny";
    if (rule.port != 0) return "routes to several ports";
    if (rule.access_log) return "x-http.access_log";
    if (!rule.error_page.empty()) return "x-http.error_page";
  }
  if (spec.compress) return "x-http.compress";
  if (!spec.health.host.empty()) return "x-health.host";
  if (std::ranges::any_of(spec.mounts, [](const Mount& mount) { return !mount.variable.empty(); }))
    return "a secret as a variable";
  return spec.cron && spec.cron->timeout != 0s ? "x-cron.timeout" : "";
}

std::string FirstUse(const DocumentBody& body, std::string (*field_of)(const ServiceSpec&)) {
  const auto* stack = std::get_if<StackSpec>(&body);
  if (stack == nullptr) return {};
  for (const ServiceSpec& spec : stack->services) {
    if (const std::string field = field_of(spec); !field.empty()) return spec.name + " uses " + field;
  }
  return {};
}

}  // namespace

std::string_view VersionOf(Format format) {
  HS_CHECK(format >= kFormatFirst && format <= kFormatLatest);
  return kVersions[format - 1];
}

Format FormatOfVersion(std::string_view version) {
  const auto numbers = Parse(version);
  Format format = kFormatLatest;
  while (numbers && format > kFormatFirst && *numbers < *Parse(VersionOf(format))) --format;
  return format;
}

bool PrecedesRelease(std::string_view version, std::string_view release) {
  const auto numbers = Parse(version);
  return numbers && numbers < Parse(release);
}

std::string LaterSubject(std::string_view kind, std::string_view name) {
  constexpr std::size_t kSubjectMax = 63;
  std::string subject = std::string(kind) + "." + std::string(name);
  if (subject.size() <= kSubjectMax) return subject;
  const std::uint64_t print = Hash64(name);
  std::uint8_t bytes[8];
  for (int i = 0; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(print >> (56 - 8 * i));
  const std::string mark = "." + HexOf(bytes, 8);
  return subject.substr(0, kSubjectMax - mark.size()) + mark;
}

Format FormatOf(const DocumentBody& body) {
  Format format = kFormatLatest;
  while (format > kFormatFirst && WhatNeeds(body, format).empty()) --format;
  return format;
}

std::string WhatNeeds(const DocumentBody& body, Format format) {
  if (const auto* pool = std::get_if<SecretDoc>(&body);
      pool != nullptr && format == kFormatFourth && IsPoolSpec(*pool))
    return "the cluster has a pool";
  if (const auto* run = std::get_if<RunDoc>(&body); run != nullptr && format == kFormatFifth && IsRerun(*run))
    return run->service + " ran again after a restore";
  if (const auto* note = std::get_if<SecretDoc>(&body);
      note != nullptr && format == kFormatLatest && note->name == DrillNote().name)
    return "the cluster is a drill";
  if (const auto* note = std::get_if<SecretDoc>(&body);
      note != nullptr && format == kFormatLatest && !ServiceInMaintenance(note->name).empty())
    return std::string(ServiceInMaintenance(note->name)) + " is in maintenance";
  if (format == kFormatLatest) return FirstUse(body, FirstFieldOfFormat6);
  if (format == kFormatFifth) return FirstUse(body, FirstFieldOfFormat5);
  if (format == kFormatFourth) return FirstUse(body, FirstFieldOfFormat4);
  if (format == kFormatThird) {
    const auto* note = std::get_if<SecretDoc>(&body);
    if (note != nullptr && IsAboutLiveMirror(*note)) return "a volume is mirrored";
    return FirstUse(body, FirstFieldOfFormat3);
  }
  if (format != kFormatSecond) return {};
  if (const auto* volume = std::get_if<VolumeDoc>(&body)) return "the volume " + volume->name + " is used";
  if (const auto* done = std::get_if<DoneDoc>(&body)) return done->service + " runs to completion";
  if (const auto* fallback = std::get_if<FallbackDoc>(&body))
    return fallback->service + " runs an earlier version";
  if (const auto* secret = std::get_if<SecretDoc>(&body)) return "the secret " + secret->name + " is kept";
  if (const auto* run = std::get_if<RunDoc>(&body)) return run->service + " runs by a schedule";
  if (const auto* access = std::get_if<AccessDoc>(&body)) return "the token " + access->id + " has a role";
  return FirstUse(body, FirstLaterField);
}

}  // namespace hs

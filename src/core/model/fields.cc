#include "core/model/fields.h"

#include <algorithm>
#include <concepts>
#include <limits>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "core/model/given_address.h"
#include "core/model/mounts.h"
#include "core/model/numbered.h"
#include "core/model/route_rules.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

// ------------------------------------------------------------------------------------------------ the forms
//
// One for each type: `visit(name, field)` for all that it has. A field of an enum has the words of its values.

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, Ulimit>
void Describe(T& it, Visit&& visit) {
  visit("name", it.name);
  visit("soft", it.soft);
  visit("hard", it.hard);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, InnerPort>
void Describe(T& it, Visit&& visit) {
  visit("port", it.port);
  visit("target", it.target);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, ImageLayers>
void Describe(T& it, Visit&& visit) {
  visit("architecture", it.architecture);
  visit("layers", it.layers);
  visit("command", it.command);
  visit("environment", it.environment);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, Mount>
void Describe(T& it, Visit&& visit) {
  visit("kind", it.kind);
  visit("source", it.source);
  visit("content", it.content);
  visit("file", it.file);
  visit("target", it.target);
  visit("read_only", it.read_only);
  visit("no_copy", it.no_copy);
  visit("size_bytes", it.size_bytes);
  visit("mode", it.mode);
  visit("owner", it.owner);
  visit("type", it.type);
  visit("device", it.device);
  visit("options", it.options);
  visit("secret", it.secret);
  visit("propagation", it.propagation);
  visit("variable", it.variable);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, Device>
void Describe(T& it, Visit&& visit) {
  visit("host", it.host);
  visit("target", it.target);
  visit("access", it.access);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, ContainerSpec>
void Describe(T& it, Visit&& visit) {
  visit("image", it.image);
  visit("digest", it.digest);
  visit("layers", it.layers);
  visit("port", it.port);
  visit("cap_add", it.cap_add);
  visit("cap_drop", it.cap_drop);
  visit("privileged", it.privileged);
  visit("read_only", it.read_only);
  visit("init", it.init);
  visit("tty", it.tty);
  visit("no_new_privileges", it.no_new_privileges);
  visit("seccomp_off", it.seccomp_off);
  visit("host_pid", it.host_pid);
  visit("host_ipc", it.host_ipc);
  visit("devices", it.devices);
  visit("sysctls", it.sysctls);
  visit("shm_bytes", it.shm_bytes);
  visit("hostname", it.hostname);
  visit("hosts", it.hosts);
  visit("dns", it.dns);
  visit("dns_search", it.dns_search);
  visit("dns_options", it.dns_options);
  visit("groups", it.groups);
  visit("host_cgroup", it.host_cgroup);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, NetworkUse>
void Describe(T& it, Visit&& visit) {
  visit("name", it.name);
  visit("aliases", it.aliases);
  visit("internal", it.internal);
  visit("mtu", it.mtu);
  visit("ipv6", it.ipv6);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, Limits>
void Describe(T& it, Visit&& visit) {
  visit("cpu_millicores", it.cpu_millicores);
  visit("memory_bytes", it.memory_bytes);
  visit("pids", it.pids);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, Dependency>
void Describe(T& it, Visit&& visit) {
  visit("service", it.service);
  visit("condition", it.condition);
  visit("optional", it.optional);
  visit("restart", it.restart);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, RestartPolicy>
void Describe(T& it, Visit&& visit) {
  visit("when", it.when);
  visit("max_attempts", it.max_attempts);
  visit("delay_ms", it.delay);
  visit("window_ms", it.window);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, UpdatePolicy>
void Describe(T& it, Visit&& visit) {
  visit("order", it.order);
  visit("parallelism", it.parallelism);
  visit("delay_ms", it.delay);
  visit("monitor_ms", it.monitor);
  visit("on_failure", it.on_failure);
  visit("failures_permille", it.failures_permille);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, PublishedPort>
void Describe(T& it, Visit&& visit) {
  visit("target", it.target);
  visit("address", it.address);
  visit("udp", it.udp);
  visit("on_host", it.on_host);
  visit("header", it.header);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, HttpRoute>
void Describe(T& it, Visit&& visit) {
  visit("host", it.host);
  visit("path", it.path);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, RateLimit>
void Describe(T& it, Visit&& visit) {
  visit("requests", it.requests);
  visit("period_ms", it.period);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, PatternRedirect>
void Describe(T& it, Visit&& visit) {
  visit("match", it.match);
  visit("to", it.to);
  visit("permanent", it.permanent);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, RouteRule>
void Describe(T& it, Visit&& visit) {
  visit("route", it.route);
  visit("users", it.users);
  visit("from", it.from);
  visit("strip", it.strip);
  visit("ask", it.ask);
  visit("ask_headers", it.ask_headers);
  visit("redirect", it.redirect);
  visit("timeout_ms", it.timeout);
  visit("rate_limit", it.rate_limit);
  visit("pattern_redirect", it.pattern_redirect);
  visit("headers", it.headers);
  visit("deny", it.deny);
  visit("port", it.port);
  visit("access_log", it.access_log);
  visit("error_page", it.error_page);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, RouteTls>
void Describe(T& it, Visit&& visit) {
  visit("certificate", it.certificate);
  visit("hsts_seconds", it.hsts_seconds);
  visit("dns", it.dns);
  visit("dns_keys", it.dns_keys);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, CronSpec>
void Describe(T& it, Visit&& visit) {
  visit("schedule", it.schedule);
  visit("zone", it.zone);
  visit("zone_rule", it.zone_rule);
  visit("overlap", it.overlap);
  visit("timeout_ms", it.timeout);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, BackupPlan>
void Describe(T& it, Visit&& visit) {
  visit("volume", it.volume);
  visit("every_ms", it.every);
  visit("keep", it.keep);
  visit("boxes", it.boxes);
  visit("by", it.by);
  visit("back", it.back);
  visit("outside", it.outside);
  visit("keys", it.keys);
  visit("after_ms", it.after);
  visit("test_every_ms", it.test_every);
  visit("dump", it.dump);
  visit("test_never", it.test_never);
  visit("keeps_running", it.keeps_running);
  visit("keep_hourly", it.periods.hourly);
  visit("keep_daily", it.periods.daily);
  visit("keep_weekly", it.periods.weekly);
  visit("keep_monthly", it.periods.monthly);
  visit("keep_yearly", it.periods.yearly);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, OutlierPolicy>
void Describe(T& it, Visit&& visit) {
  visit("off", it.off);
  visit("doubt_ppm", it.doubt_ppm);
  visit("errors_permille", it.errors_permille);
  visit("slower", it.slower);
  visit("warmup_ms", it.warmup);
  visit("keep", it.keep);
}

template <typename T, typename Visit>
void DescribeProcess(T& it, Visit&& visit) {
  visit("ulimits", it.ulimits);
  visit("container", it.container);
  visit("mounts", it.mounts);
  visit("networks", it.networks);
  visit("network_mode", it.network_mode);
  visit("limits", it.limits);
  visit("restart", it.restart);
  visit("generation", it.generation);
  visit("follows", it.follows);
  visit("run", it.run);
  visit("survive", it.survive);
  visit("bus", it.bus);
  visit("bus_events", it.bus_events);
  visit("ipv4_address", it.ipv4_address);
  visit("health_host", it.health.host);
}

template <typename T, typename Visit>
requires std::same_as<std::remove_const_t<T>, ServiceSpec>
void Describe(T& it, Visit&& visit) {
  DescribeProcess(it, visit);
  visit("short_name", it.short_name);
  visit("depends_on", it.depends_on);
  visit("global", it.global);
  visit("update", it.update);
  visit("rollback", it.rollback);
  visit("tls", it.tls);
  visit("more_routes", it.more_routes);
  visit("cron", it.cron);
  visit("copies", it.copies);
  visit("route_rules", it.route_rules);
  visit("inner_ports", it.inner_ports);
  visit("dnsrr", it.dnsrr);
  visit("http_protocol", it.http_protocol);
  visit("sticky", it.sticky);
  visit("outliers", it.outliers);
  visit("numbering", it.numbering);
  visit("compress", it.compress);
  if (it.scale) visit("scale_safety", it.scale->safety);
  if (it.scale) visit("scale_idle", it.scale->idle);
}

template <typename Enum>
struct Words;
template <>
struct Words<MountKind> {
  static constexpr std::string_view kAll[] = {"volume", "path", "content", "memory", "secret", "network"};
};
template <>
struct Words<Propagation> {
  static constexpr std::string_view kAll[] = {"private", "slave", "shared", "rslave", "rshared"};
};
template <>
struct Words<DependencyCondition> {
  static constexpr std::string_view kAll[] = {"started", "healthy", "completed"};
};
template <>
struct Words<RestartWhen> {
  static constexpr std::string_view kAll[] = {"always", "on-failure", "never"};
};
template <>
struct Words<HttpProtocol> {
  static constexpr std::string_view kAll[] = {"http1", "h2c"};
};
template <>
struct Words<Numbering> {
  static constexpr std::string_view kAll[] = {"none", "from-one", "from-zero"};
};
template <>
struct Words<Overlap> {
  static constexpr std::string_view kAll[] = {"skip", "replace"};
};
template <>
struct Words<UpdateOrder> {
  static constexpr std::string_view kAll[] = {"automatic", "start-first", "stop-first"};
};
template <>
struct Words<UpdateFailure> {
  static constexpr std::string_view kAll[] = {"pause", "rollback", "continue"};
};

// ------------------------------------------------------------------------------------------------ reading out

template <typename T>
struct IsList : std::false_type {};
template <typename T>
struct IsList<std::vector<T>> : std::true_type {};
template <typename T>
struct IsOptional : std::false_type {};
template <typename T>
struct IsOptional<std::optional<T>> : std::true_type {};
using Pair = std::pair<std::string, std::string>;

template <typename T>
std::vector<Field> Tell(const T& form);

template <typename T>
Field TellOne(std::string_view name, const T& value) {
  Field field{.name = std::string(name)};
  if constexpr (std::is_same_v<T, bool>) {
    field.kind = FieldKind::kFlag;
    field.number = value ? 1 : 0;
  } else if constexpr (std::is_enum_v<T>) {
    field.kind = FieldKind::kText;
    field.text = Words<T>::kAll[static_cast<std::size_t>(value)];
  } else if constexpr (std::is_integral_v<T>) {
    field.number = value;
  } else if constexpr (std::is_same_v<T, Duration>) {
    field.number = static_cast<std::uint64_t>(ToMs(value));
  } else if constexpr (std::is_same_v<T, std::string>) {
    field.kind = FieldKind::kText;
    field.text = value;
  } else if constexpr (std::is_same_v<T, Digest>) {
    field.kind = FieldKind::kText;
    field.text = value ? value.Hex() : "";
  } else if constexpr (std::is_same_v<T, Pair>) {
    field.kind = FieldKind::kList;
    field.fields = {TellOne("", value.first), TellOne("", value.second)};
  } else if constexpr (IsList<T>::value) {
    field.kind = FieldKind::kList;
    for (const auto& entry : value) field.fields.push_back(TellOne("", entry));
  } else if constexpr (IsOptional<T>::value) {
    field.kind = FieldKind::kObject;
    field.fields = Tell(*value);
  } else {
    field.kind = FieldKind::kObject;
    field.fields = Tell(value);
  }
  return field;
}

// Leaves out zeros: they are the defaults.
struct Teller {
  std::vector<Field>& fields;
  template <typename T>
  void operator()(std::string_view name, const T& value) {
    if constexpr (std::is_same_v<T, std::string>) {
      if (value.empty()) return;
    }
    if (!(value == T{})) fields.push_back(TellOne(name, value));
  }
};

template <typename T>
std::vector<Field> Tell(const T& form) {
  std::vector<Field> fields;
  Describe(form, Teller{fields});
  return fields;
}

// ------------------------------------------------------------------------------------------------ writing down

class Taker {
 public:
  Taker(const std::vector<Field>& fields, std::string path, std::string& error)
      : fields_(fields), path_(std::move(path)), error_(error) {}

  template <typename T>
  void operator()(std::string_view name, T& value) {
    known_.push_back(name);
    const auto field = std::ranges::find(fields_, name, &Field::name);
    if (field != fields_.end()) Take(*field, path_ + std::string(name), value);
  }
  void EndOfForm() {
    for (const Field& field : fields_) {
      if (std::ranges::find(known_, field.name) == known_.end())
        Wrong(path_ + field.name, "is an unknown key");
    }
  }

 private:
  void Wrong(const std::string& path, const std::string& what) {
    if (error_.empty()) error_ = path + " " + what;
  }

  template <typename T>
  void Take(const Field& field, const std::string& path, T& value) {
    if constexpr (std::is_same_v<T, bool>) {
      if (field.kind != FieldKind::kFlag) return Wrong(path, "must be true or false");
      value = field.number != 0;
    } else if constexpr (std::is_enum_v<T>) {
      const auto* const word = std::ranges::find(Words<T>::kAll, field.text);
      if (field.kind != FieldKind::kText || word == std::end(Words<T>::kAll)) {
        std::string words;
        for (const std::string_view known : Words<T>::kAll)
          words += (words.empty() ? "" : ", ") + std::string(known);
        return Wrong(path, "must be one of " + words);
      }
      value = static_cast<T>(word - std::begin(Words<T>::kAll));
    } else if constexpr (std::is_integral_v<T>) {
      constexpr T kMax = std::numeric_limits<T>::max();
      if (field.kind != FieldKind::kNumber || field.number > kMax)
        return Wrong(path,
                     "must be a whole number" + (sizeof(T) < 8 ? " up to " + std::to_string(kMax) : ""));
      value = static_cast<T>(field.number);
    } else if constexpr (std::is_same_v<T, Duration>) {
      constexpr std::uint64_t kMax = std::uint64_t{365} * 24 * 3600 * 1000;
      if (field.kind != FieldKind::kNumber || field.number > kMax)
        return Wrong(path, "must be milliseconds, at most a year");
      value = std::chrono::milliseconds(field.number);
    } else if constexpr (std::is_same_v<T, std::string>) {
      if (field.kind != FieldKind::kText) return Wrong(path, "must be a string");
      if (field.text.find('\0') != std::string::npos) return Wrong(path, "must not contain a NUL character");
      value = field.text;
    } else if constexpr (std::is_same_v<T, Digest>) {
      const auto digest = Digest::FromHex(field.text);
      if (!digest) return Wrong(path, "must be 64 hexadecimal digits");
      value = *digest;
    } else if constexpr (std::is_same_v<T, Pair>) {
      if (field.fields.size() != 2) return Wrong(path, "must be [name, value]");
      Take(field.fields[0], path, value.first);
      Take(field.fields[1], path, value.second);
    } else if constexpr (IsList<T>::value) {
      if (field.kind != FieldKind::kList) return Wrong(path, "must be an array");
      value.clear();
      for (const Field& entry : field.fields) {
        const std::string place = path + "[" + std::to_string(value.size()) + "]";
        Take(entry, place, value.emplace_back());
      }
    } else if constexpr (IsOptional<T>::value) {
      Take(field, path, value.emplace());
    } else {
      if (field.kind != FieldKind::kObject) return Wrong(path, "must be an object");
      Taker inner(field.fields, path + ".", error_);
      Describe(value, inner);
      inner.EndOfForm();
    }
  }

  const std::vector<Field>& fields_;
  std::string path_;
  std::string& error_;
  std::vector<std::string_view> known_;
};

// ------------------------------------------------------------------------------------------------ what must hold

// fuse.sshfs, ntfs-3g
bool IsOfAType(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
         c == '-';
}

Result<void> Check(const ServiceSpec& spec) {
  const auto wrong = [](const std::string& what) {
    return std::unexpected(Error{Reaction::kFixInput, what});
  };
  for (const Ulimit& ulimit : spec.ulimits) {
    if (ulimit.soft > ulimit.hard)
      return wrong("ulimits: the soft limit of " + ulimit.name + " is above the hard one");
  }
  for (const Mount& mount : spec.mounts) {
    if (!mount.target.starts_with('/'))
      return wrong("mounts: the target '" + mount.target + "' must begin with /");
    if (mount.target.find("/../") != std::string::npos || mount.target.ends_with("/.."))
      return wrong("mounts: the target '" + mount.target + "' must not contain '..'");
    if (mount.file.starts_with('/') || ("/" + mount.file + "/").find("/../") != std::string::npos)
      return wrong("mounts: the file '" + mount.file + "' must be a relative path without '..'");
    if (mount.kind == MountKind::kHostPath && !mount.source.starts_with('/'))
      return wrong("mounts: the path '" + mount.source + "' must begin with /");
    if ((mount.kind == MountKind::kNetwork) != !mount.type.empty())
      return wrong("mounts: " + mount.target +
                   " must have a type if it is a network mount, and must have none otherwise");
    if (mount.device.starts_with('-') || mount.type.starts_with('-') ||
        !std::ranges::all_of(mount.type, IsOfAType))
      return wrong("mounts: '" + mount.type + "' and '" + mount.device + "' cannot be mounted");
    if (!mount.variable.empty() && (mount.kind != MountKind::kSecret || !IsSecretVariable(mount.variable)))
      return wrong("mounts: '" + mount.variable + "' cannot be the variable of " + mount.target);
  }
  const auto of_image = [](const Mount& mount) {
    return mount.kind != MountKind::kVolume && mount.kind != MountKind::kContent &&
           mount.kind != MountKind::kSecret;
  };
  if (!spec.container && std::ranges::any_of(spec.mounts, of_image))
    return wrong("mounts: a plain process can mount only volumes, configs and secrets");
  if (spec.outliers.doubt_ppm > 100'000 || spec.outliers.errors_permille > 1000 || spec.outliers.slower == 1)
    return wrong(
        "outliers: doubt_ppm must be at most 100000, errors_permille at most 1000, and slower at least 2");
  if (const std::string why = WhyNoGivenAddress(spec); !why.empty()) return wrong("ipv4_address: " + why);
  if (const std::string why = WhyNotNumbered(spec); !why.empty()) return wrong("numbering: " + why);
  if (spec.global && spec.scale) return wrong("global: cannot be combined with scale");
  if (const std::string why = WhyCannotSleep(spec); !why.empty()) return wrong("scale: " + why);
  if (spec.scale && spec.scale->safety > kSafetyMax)
    return wrong("scale_safety: must be from " + std::to_string(kSafetyMin) + " to " +
                 std::to_string(kSafetyMax));
  for (const HttpRoute& route : spec.more_routes) {
    if (!spec.http || !route.path.starts_with('/') || route.path.find_first_of(" \n") != std::string::npos)
      return wrong(
          "more_routes: '" + route.host + route.path +
          "' requires `http` to be set, and a path that begins with / and has no spaces or newlines");
  }
  for (const RouteRule& rule : spec.route_rules) {
    const std::vector<HttpRoute> routes = AllRoutes(spec.http, spec.more_routes);
    if (std::ranges::find(routes, rule.route) == routes.end())
      return wrong("route_rules: '" + rule.route.host + rule.route.path + "' is not a route of the service");
    if (const std::string why = WhyNoRule(rule); !why.empty()) return wrong("route_rules: " + why);
    if (rule.port != 0 && (!spec.container || spec.container->port == 0))
      return wrong("route_rules: only a container that has a port can have a route to another port");
  }
  if (!std::ranges::all_of(spec.health.host, [](char c) { return IsOfAType(c) || c == ':'; }))
    return wrong("health_host: '" + spec.health.host + "' is not a host name");
  if (!std::ranges::all_of(spec.sticky, IsOfAType))
    return wrong("sticky: the cookie name may contain only letters, digits, '.', '_' and '-'");
  if (!std::ranges::all_of(spec.tls.dns, IsOfAType) || spec.tls.dns.starts_with('-'))
    return wrong("tls.dns: '" + spec.tls.dns + "' is not a valid DNS provider name");
  for (const InnerPort& port : spec.inner_ports)
    if (!spec.container || port.port == 0 || port.target == 0)
      return wrong(
          "inner_ports: the service must run a container, and each entry needs a nonzero `port` (which other "
          "services connect to) and `target` (which the container listens on)");
  if (spec.cron && (spec.scale || spec.replicas != 1))
    return wrong("cron: a scheduled service must have exactly one replica, and no scale");
  return {};
}

template <typename T>
Result<void> SetAll(const std::vector<Field>& fields, T& it) {
  std::string error;
  Taker taker(fields, "", error);
  Describe(it, taker);
  taker.EndOfForm();
  if (!error.empty()) return std::unexpected(Error{Reaction::kFixInput, error});
  return {};
}

}  // namespace

std::vector<Field> ProcessFields(const ServiceSpec& spec) {
  std::vector<Field> fields;
  DescribeProcess(spec, Teller{fields});
  return fields;
}

std::vector<Field> LaterFields(const ServiceSpec& spec) { return Tell(spec); }

std::vector<Field> LaterFields(const PublishedPort& port) { return Tell(port); }

Result<void> SetLaterFields(const std::vector<Field>& fields, ServiceSpec& spec) {
  if (auto set = SetAll(fields, spec); !set) return set;
  return Check(spec);
}

Result<void> SetLaterFields(const std::vector<Field>& fields, PublishedPort& port) {
  return SetAll(fields, port);
}

}  // namespace hs

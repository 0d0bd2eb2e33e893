#include "api/stacks/stack_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/stacks/stack_file_parts.h"
#include "core/jobs/job.h"
#include "core/model/migration.h"
#include "core/model/mounts.h"

namespace hs {
namespace stack_file {
namespace {

constexpr const char* kPreamble =
    "# As deployed, including the images' defaults: command, variables, user, health check.\n# x-stored "
    "refers to files and images in the cluster. Each (hidden) stands for the deployed password.\n";

std::string NameInFile(const StackSpec& stack, const std::string& name) {
  const auto found = std::ranges::find(stack.services, name, &ServiceSpec::name);
  return found == stack.services.end() ? name : NameInFile(*found);
}

std::string Thousandths(std::uint32_t value) { return value == 0 ? "" : fmt::format("{}", value / 1000.0); }

json::object Pairs(const std::vector<std::pair<std::string, std::string>>& pairs) {
  json::object out;
  for (const auto& [name, value] : pairs) out[name] = JsonText(value);
  return out;
}

// The options that stand before the command of a job: --max-workers=4.
json::object JobEntry(const std::vector<std::string>& command, std::size_t words) {
  json::object out;
  for (std::size_t i = 1; i + 1 < words; ++i) {
    const std::string& word = command[i];
    const std::size_t equals = std::min(word.find('='), word.size());
    std::string key = word.substr(0, equals).erase(0, 2);
    std::ranges::replace(key, '-', '_');
    if (equals == word.size()) {
      out[key] = true;
    } else if (key == "line") {
      out.emplace("lines", json::array{})
          .first->value()
          .as_array()
          .push_back(JsonText(word.substr(equals + 1)));
    } else {
      out[key] = JsonText(word.substr(equals + 1));
    }
  }
  return out;
}

void WriteProgram(const ServiceSpec& spec, json::object& out) {
  const std::size_t job_words = JobWords(spec.command);
  if (spec.container) {
    PutText(out, "image", spec.container->image);
    out["entrypoint"] = json::array{};
  }
  out["command"] =
      JsonTexts({spec.command.begin() + static_cast<std::ptrdiff_t>(job_words), spec.command.end()});
  if (job_words > 0) out["x-job"] = JobEntry(spec.command, job_words);
  Put(out, "environment", Pairs(spec.environment));
  PutText(out, "working_dir", spec.working_dir);
  PutText(out, "user", spec.user);
  if (spec.stop_signal != ServiceSpec{}.stop_signal) PutText(out, "stop_signal", spec.stop_signal);
  PutSpan(out, "stop_grace_period", spec.stop_grace, ServiceSpec{}.stop_grace);
}

void WriteHealth(const ServiceSpec& spec, json::object& out) {
  const HealthCheck& health = spec.health;
  if (!spec.container && !spec.cron && health == HealthCheck{}) return;
  const bool ours = health.kind == HealthKind::kHttp || health.kind == HealthKind::kTcp;
  json::object entry;
  if (health.kind == HealthKind::kHttp) PutText(entry, "http", health.path);
  PutText(entry, "host", health.host);
  Put(entry, "tcp", health.kind == HealthKind::kTcp);
  if (!ours && !health.command.empty()) {
    std::vector<std::string> test = health.command;
    test.insert(test.begin(), "CMD");
    entry["test"] = JsonTexts(test);
  }
  Put(entry, "disable", health.kind == HealthKind::kNone);
  const Duration usual = spec.container && !ours ? Duration(30s) : HealthCheck{}.interval;
  PutSpan(entry, "interval", health.interval, usual);
  PutSpan(entry, "timeout", health.timeout, usual);
  PutSpan(entry, "start_period", health.start_period);
  if (health.retries != HealthCheck{}.retries) entry["retries"] = health.retries;
  out[ours ? "x-health" : "healthcheck"] = std::move(entry);
}

// `hostname` is a name of the service on its networks too, unless it was filled in from a template or taken.
bool HostnameIsKnown(const ServiceSpec& spec) {
  const std::string& name = spec.container->hostname;
  return name == NameInFile(spec) || name.contains("{{") ||
         std::ranges::all_of(
             spec.networks, [&](const NetworkUse& use) { return std::ranges::count(use.aliases, name) > 0; });
}

void WriteContainer(const StackSpec& stack, const ServiceSpec& spec, json::object& stored,
                    json::object& out) {
  const ContainerSpec& container = *spec.container;
  if (container.digest) stored["image"] = JsonText(container.digest.Hex());
  const std::string owner = NetworkOwnerOf(spec);
  PutText(out, "network_mode",
          owner.empty() ? spec.network_mode : Text(kNetworkOf) + NameInFile(stack, owner));
  PutText(HostnameIsKnown(spec) ? out : stored, "hostname", container.hostname);
  json::array hosts, devices, security;
  for (const auto& [name, address] : container.hosts) hosts.push_back(JsonText(name + "=" + address));
  for (const Device& device : container.devices) {
    json::object entry;
    PutText(entry, "source", device.host);
    PutText(entry, "target", device.target);
    PutText(entry, "permissions", device.access);
    devices.push_back(entry.size() == 1 ? json::value(JsonText(device.host)) : json::value(entry));
  }
  if (container.no_new_privileges) security.emplace_back("no-new-privileges");
  if (container.seccomp_off) security.emplace_back("seccomp:unconfined");
  Put(out, "extra_hosts", std::move(hosts));
  Put(out, "dns", JsonTexts(container.dns));
  Put(out, "dns_search", JsonTexts(container.dns_search));
  Put(out, "dns_opt", JsonTexts(container.dns_options));
  Put(out, "devices", std::move(devices));
  Put(out, "security_opt", std::move(security));
  Put(out, "cap_add", JsonTexts(container.cap_add));
  Put(out, "cap_drop", JsonTexts(container.cap_drop));
  Put(out, "group_add", JsonTexts(container.groups));
  Put(out, "privileged", container.privileged);
  Put(out, "read_only", container.read_only);
  Put(out, "init", container.init);
  Put(out, "tty", container.tty);
  if (container.host_pid) out["pid"] = "host";
  if (container.host_ipc) out["ipc"] = "host";
  if (container.host_cgroup) out["cgroup"] = "host";
  Put(out, "sysctls", Pairs(container.sysctls));
  Put(out, "shm_size", Bytes(container.shm_bytes));
}

void WriteLimits(const ServiceSpec& spec, json::object& out) {
  PutText(out, "cpus", Thousandths(spec.limits.cpu_millicores));
  Put(out, "mem_limit", Bytes(spec.limits.memory_bytes));
  Put(out, "pids_limit", spec.limits.pids);
  json::object ulimits;
  for (const Ulimit& ulimit : spec.ulimits) {  // kUnlimited is -1
    ulimits[ulimit.name] = json::object{{"soft", static_cast<std::int64_t>(ulimit.soft)},
                                        {"hard", static_cast<std::int64_t>(ulimit.hard)}};
  }
  Put(out, "ulimits", std::move(ulimits));
}

void WriteDependencies(const StackSpec& stack, const ServiceSpec& spec, json::object& out) {
  constexpr const char* kConditions[] = {"service_started", "service_healthy",
                                         "service_completed_successfully"};
  json::object all;
  for (const Dependency& dependency : spec.depends_on) {
    json::object entry;
    entry["condition"] = kConditions[static_cast<std::size_t>(dependency.condition)];
    if (dependency.optional) entry["required"] = false;
    Put(entry, "restart", dependency.restart);
    all[NameInFile(stack, dependency.service)] = std::move(entry);
  }
  Put(out, "depends_on", std::move(all));
}

json::object UpdateEntry(const UpdatePolicy& update) {
  constexpr const char* kOrders[] = {"", "start-first", "stop-first"};
  constexpr const char* kActions[] = {"", "rollback", "continue"};
  json::object out;
  PutText(out, "order", kOrders[static_cast<std::size_t>(update.order)]);
  Put(out, "parallelism", update.parallelism);
  PutSpan(out, "delay", update.delay);
  PutSpan(out, "monitor", update.monitor);
  PutText(out, "failure_action", kActions[static_cast<std::size_t>(update.on_failure)]);
  PutText(out, "max_failure_ratio", Thousandths(update.failures_permille));
  return out;
}

void WriteDeploy(const StackSpec& stack, const ServiceSpec& spec, json::object& out) {
  constexpr const char* kWhen[] = {"always", "on-failure", "no"};
  constexpr const char* kCondition[] = {"any", "on-failure", "none"};
  json::object deploy, restart, reserved, resources, placement;
  if (spec.global) deploy["mode"] = "global";
  if (spec.dnsrr) deploy["endpoint_mode"] = "dnsrr";
  if (spec.replicas != (spec.scale ? std::max(spec.scale->min, 1U) : 1)) deploy["replicas"] = spec.replicas;
  Put(restart, "max_attempts", spec.restart.max_attempts);
  const bool is_migration = IsMigration(spec, stack.services);
  if (!is_migration || !spec.container || spec.restart != kStatedRetries)
    PutSpan(restart, "delay", spec.restart.delay);
  PutSpan(restart, "window", spec.restart.window);
  if (!restart.empty()) {
    restart["condition"] = kCondition[static_cast<std::size_t>(spec.restart.when)];
  } else if (is_migration ? !HasUnstatedRestart(spec) : spec.container || spec.restart != RestartPolicy{}) {
    out["restart"] = kWhen[static_cast<std::size_t>(spec.restart.when)];
  }
  Put(deploy, "restart_policy", std::move(restart));
  PutText(reserved, "cpus", Thousandths(spec.reserve.cpu_millicores));
  Put(reserved, "memory", Bytes(spec.reserve.memory_bytes));
  Put(resources, "reservations", std::move(reserved));
  Put(deploy, "resources", std::move(resources));
  json::array constraints;
  for (const Constraint& one : spec.constraints)
    constraints.push_back(JsonText(one.label + (one.equal ? " == " : " != ") + one.value));
  Put(placement, "constraints", std::move(constraints));
  Put(deploy, "placement", std::move(placement));
  Put(deploy, "update_config", UpdateEntry(spec.update));
  Put(deploy, "rollback_config", UpdateEntry(spec.rollback));
  Put(out, "deploy", std::move(deploy));
}

json::object ScaleEntry(const ScaleSpec& scale) {
  json::object out{{"min", scale.min}, {"max", scale.max}}, target;
  Put(out, "strict", scale.strict);
  PutSpan(out, "idle", scale.idle);
  if (scale.safety != 0) out["safety"] = scale.safety;
  const std::string value = fmt::format("{}", scale.value);  // the shortest text of the same number
  if (scale.target == ScaleTarget::kMetric) {
    PutText(target, "metric", scale.metric);
    PutText(target, "value", value);
    if (scale.metric_path != ScaleSpec{}.metric_path) PutText(target, "path", scale.metric_path);
  } else if (scale.target == ScaleTarget::kSubject) {
    PutText(target, "subject", scale.metric);
    PutText(target, "value", value);
  } else if (scale.target != ScaleTarget::kAutomatic) {
    PutText(target, ToString(scale.target), value);
  }
  Put(out, "target", std::move(target));
  return out;
}

json::value OutliersEntry(const OutlierPolicy& policy) {
  if (policy.off) return "off";
  json::object out;
  if (policy.doubt_ppm != 0) PutText(out, "confidence", fmt::format("{}%", (1e6 - policy.doubt_ppm) / 1e4));
  if (policy.errors_permille != 0) PutText(out, "errors", fmt::format("{}%", policy.errors_permille / 10.0));
  if (policy.slower != 0) out["slower"] = policy.slower;
  PutSpan(out, "warmup", policy.warmup);
  if (policy.keep) out["replace"] = false;
  return out;
}

void WriteOwnKeys(const ServiceSpec& spec, json::object& out) {
  if (spec.scale) out["x-scale"] = ScaleEntry(*spec.scale);
  if (spec.priority != kPriorityDefault) out["x-priority"] = spec.priority;
  if (spec.survive != 0) out["x-survive"] = spec.survive;
  if (spec.bus)
    out["x-bus"] = spec.bus_events ? json::value(json::object{{"events", true}}) : json::value(true);
  if (spec.outliers != OutlierPolicy{}) out["x-outliers"] = OutliersEntry(spec.outliers);
  if (spec.numbering != Numbering::kNone)
    out["x-first-slot"] = spec.numbering == Numbering::kFromZero ? 0 : 1;
  if (!spec.movable) out["x-move"] = "never";
  if (spec.singleton != Singleton::kNone) out["x-singleton"] = ToString(spec.singleton);
  if (!spec.cron) return;
  json::object cron;
  PutText(cron, "schedule", spec.cron->schedule);
  PutText(cron, "time_zone",
          spec.cron->zone.empty() ? "UTC" : spec.cron->zone);  // else the variable TZ counts
  if (spec.cron->overlap == Overlap::kReplace) cron["overlap"] = "replace";
  PutSpan(cron, "timeout", spec.cron->timeout);
  out["x-cron"] = std::move(cron);
}

// The first service that writes a volume makes its copies, so the one that does now stands before the others.
std::vector<const ServiceSpec*> InFileOrder(const StackSpec& stack) {
  std::map<std::string, const ServiceSpec*> copiers;  // that are not written yet, by volume
  std::vector<const ServiceSpec*> rest, ordered;
  for (const ServiceSpec& spec : stack.services) {
    rest.push_back(&spec);
    for (const BackupPlan& plan : spec.copies) copiers[plan.volume] = &spec;
  }
  const auto may_come = [&](const ServiceSpec* spec) {
    return std::ranges::none_of(spec->mounts, [&](const Mount& mount) {
      const auto copier = copiers.find(mount.source);
      return !mount.read_only && copier != copiers.end() && copier->second != spec;
    });
  };
  while (!rest.empty()) {
    auto next = std::ranges::find_if(rest, may_come);
    if (next == rest.end()) next = rest.begin();
    for (const BackupPlan& plan : (*next)->copies) copiers.erase(plan.volume);
    ordered.push_back(*next);
    rest.erase(next);
  }
  return ordered;
}

std::string FileText(const StackSpec& stack) {
  Declared declared{Declarations(stack.name), Declarations(stack.name), Declarations(stack.name)};
  const bool images =
      std::ranges::any_of(stack.services, [](const ServiceSpec& spec) { return spec.container.has_value(); });
  json::object services;
  for (const ServiceSpec* spec : InFileOrder(stack)) {
    json::object out, stored;
    WriteProgram(*spec, out);
    WriteEntrances(*spec, images, declared, out);
    WriteMounts(*spec, declared, out);
    WriteHealth(*spec, out);
    WriteDependencies(stack, *spec, out);
    if (spec->container) WriteContainer(stack, *spec, stored, out);
    WriteLimits(*spec, out);
    WriteDeploy(stack, *spec, out);
    WriteOwnKeys(*spec, out);
    if (spec->bundle) stored["bundle"] = JsonText(spec->bundle.Hex());
    Put(out, "x-stored", std::move(stored));
    services[NameInFile(*spec)] = std::move(out);
  }
  json::object& networks = declared.networks.all();
  if (const json::value* usual = networks.if_contains("default");
      usual != nullptr && usual->as_object().empty())
    networks.stable_erase("default");
  json::object file;
  PutText(file, "name", stack.name);
  Put(file, "services", std::move(services));
  Put(file, "networks", networks);
  Put(file, "volumes", declared.volumes.all());
  Put(file, "secrets", declared.secrets.all());
  return kPreamble + Yaml(file);
}

}  // namespace
}  // namespace stack_file

std::string StackFileText(const StackSpec& stack) { return stack_file::FileText(stack); }

}  // namespace hs

#include "runtime/container/config.h"

#include <fmt/format.h>
#include <sys/utsname.h>

#include <algorithm>
#include <set>

#include "api/json.h"
#include "base/text.h"
#include "core/model/architecture.h"
#include "core/volumes/mount_changes.h"
#include "core/volumes/paths.h"
#include "core/volumes/shared_mounts.h"
#include "runtime/container/seccomp.h"

namespace hs {
namespace {

constexpr std::uint64_t kShmDefault = 64 << 20;
constexpr std::uint64_t kCpuPeriodUs = 100'000;

// Each at its number: capability.h of Linux.
constexpr std::string_view kAllCapabilities[] = {"CAP_CHOWN",
                                                 "CAP_DAC_OVERRIDE",
                                                 "CAP_DAC_READ_SEARCH",
                                                 "CAP_FOWNER",
                                                 "CAP_FSETID",
                                                 "CAP_KILL",
                                                 "CAP_SETGID",
                                                 "CAP_SETUID",
                                                 "CAP_SETPCAP",
                                                 "CAP_LINUX_IMMUTABLE",
                                                 "CAP_NET_BIND_SERVICE",
                                                 "CAP_NET_BROADCAST",
                                                 "CAP_NET_ADMIN",
                                                 "CAP_NET_RAW",
                                                 "CAP_IPC_LOCK",
                                                 "CAP_IPC_OWNER",
                                                 "CAP_SYS_MODULE",
                                                 "CAP_SYS_RAWIO",
                                                 "CAP_SYS_CHROOT",
                                                 "CAP_SYS_PTRACE",
                                                 "CAP_SYS_PACCT",
                                                 "CAP_SYS_ADMIN",
                                                 "CAP_SYS_BOOT",
                                                 "CAP_SYS_NICE",
                                                 "CAP_SYS_RESOURCE",
                                                 "CAP_SYS_TIME",
                                                 "CAP_SYS_TTY_CONFIG",
                                                 "CAP_MKNOD",
                                                 "CAP_LEASE",
                                                 "CAP_AUDIT_WRITE",
                                                 "CAP_AUDIT_CONTROL",
                                                 "CAP_SETFCAP",
                                                 "CAP_MAC_OVERRIDE",
                                                 "CAP_MAC_ADMIN",
                                                 "CAP_SYSLOG",
                                                 "CAP_WAKE_ALARM",
                                                 "CAP_BLOCK_SUSPEND",
                                                 "CAP_AUDIT_READ",
                                                 "CAP_PERFMON",
                                                 "CAP_BPF",
                                                 "CAP_CHECKPOINT_RESTORE"};
constexpr std::string_view kDefaultCapabilities[] = {
    "CAP_AUDIT_WRITE", "CAP_CHOWN",   "CAP_DAC_OVERRIDE",     "CAP_FOWNER",    "CAP_FSETID",
    "CAP_KILL",        "CAP_MKNOD",   "CAP_NET_BIND_SERVICE", "CAP_NET_RAW",   "CAP_SETFCAP",
    "CAP_SETGID",      "CAP_SETPCAP", "CAP_SETUID",           "CAP_SYS_CHROOT"};

// net_admin, NET_ADMIN and CAP_NET_ADMIN are the same.
std::string CapabilityName(std::string name) {
  name = Upper(name);
  return name == "ALL" || name.starts_with("CAP_") ? name : "CAP_" + name;
}

// What is added goes before what is dropped, as Docker has it, but for ALL.
std::set<std::string> Capabilities(const ContainerSpec& spec, std::uint64_t available) {
  const auto all = [&] {
    std::set<std::string> names;
    for (std::size_t i = 0; i < std::size(kAllCapabilities); ++i) {
      if ((available >> i & 1) != 0) names.emplace(kAllCapabilities[i]);
    }
    return names;
  };
  if (spec.privileged) return all();
  std::set<std::string> added;
  std::set<std::string> dropped;
  for (const std::string& name : spec.cap_add) added.insert(CapabilityName(name));
  for (const std::string& name : spec.cap_drop) dropped.insert(CapabilityName(name));
  std::set<std::string> result;
  if (added.erase("ALL") > 0) {
    result = all();
  } else if (!dropped.contains("ALL")) {
    result.insert(std::begin(kDefaultCapabilities), std::end(kDefaultCapabilities));
  }
  for (const std::string& name : dropped) result.erase(name);
  result.insert(added.begin(), added.end());
  return result;
}

json::object MountOf(std::string_view target, std::string_view type, std::string_view source,
                     const std::vector<std::string>& options) {
  return {{"destination", JsonText(target)},
          {"type", JsonText(type)},
          {"source", JsonText(source)},
          {"options", JsonTexts(options)}};
}

const char* PropagationAt(const ServiceSpec& spec, const std::string& target) {
  const auto mount = std::ranges::find(spec.mounts, target, &Mount::target);
  if (mount == spec.mounts.end()) return "rprivate";
  if (mount->propagation == Propagation::kSlave) return "slave";
  if (mount->propagation == Propagation::kShared) return "shared";
  if (mount->propagation == Propagation::kRecursiveShared) return "rshared";
  return mount->propagation == Propagation::kRecursiveSlave ? "rslave" : "rprivate";
}

// Moves each tmpfs behind the last mount above it, which would hide it.
json::array WithTmpfsOnTop(json::array mounts) {
  const auto target = [](const json::value& mount) { return Text(mount.at("destination").as_string()); };
  for (std::size_t at = 0; at < mounts.size();) {
    std::size_t last = at;
    for (std::size_t later = at + 1;
         later < mounts.size() && mounts[at].at("source") == "tmpfs" && target(mounts[at]) != "/dev";
         ++later) {
      if (!PathWithin(target(mounts[later]), target(mounts[at])).value_or("").empty()) last = later;
    }
    std::rotate(mounts.begin() + at, mounts.begin() + at + 1, mounts.begin() + last + 1);
    if (last == at) ++at;
  }
  return mounts;
}

json::array MountsOf(const ServiceSpec& spec, const ContainerPlace& place) {
  const ContainerSpec& container = *spec.container;
  const std::string access = container.privileged ? "rw" : "ro";
  json::array mounts;
  mounts.push_back(MountOf("/proc", "proc", "proc", {"nosuid", "noexec", "nodev"}));
  mounts.push_back(MountOf("/dev", "tmpfs", "tmpfs", {"nosuid", "strictatime", "mode=755", "size=65536k"}));
  mounts.push_back(MountOf("/dev/pts", "devpts", "devpts",
                           {"nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"}));
  mounts.push_back(MountOf("/sys", "sysfs", "sysfs", {"nosuid", "noexec", "nodev", access}));
  mounts.push_back(MountOf("/sys/fs/cgroup", "cgroup", "cgroup", {"nosuid", "noexec", "nodev", access}));
  if (container.host_ipc) {
    mounts.push_back(MountOf("/dev/mqueue", "bind", "/dev/mqueue", {"rbind"}));
    mounts.push_back(MountOf("/dev/shm", "bind", "/dev/shm", {"rbind"}));
  } else {
    const std::uint64_t shm = container.shm_bytes != 0 ? container.shm_bytes : kShmDefault;
    mounts.push_back(MountOf("/dev/mqueue", "mqueue", "mqueue", {"nosuid", "noexec", "nodev"}));
    mounts.push_back(MountOf("/dev/shm", "tmpfs", "shm",
                             {"nosuid", "noexec", "nodev", "mode=1777", fmt::format("size={}", shm)}));
  }
  for (const Mount& mount : spec.mounts) {
    if (mount.kind != MountKind::kMemory || IsImageScratch(mount)) continue;
    std::vector<std::string> options{"nosuid", "nodev",
                                     fmt::format("mode={:o}", mount.mode != 0 ? mount.mode : 01777)};
    if (mount.size_bytes != 0) options.push_back(fmt::format("size={}", mount.size_bytes));
    if (const std::size_t colon = mount.owner.find(':'); colon != std::string::npos) {
      options.push_back("uid=" + mount.owner.substr(0, colon));
      options.push_back("gid=" + mount.owner.substr(colon + 1));
    }
    if (mount.read_only) options.emplace_back("ro");
    mounts.push_back(MountOf(mount.target, "tmpfs", "tmpfs", options));
  }
  json::array shared;  // they come last: a later mount below one would reach the box
  for (const Bind& bind : place.binds) {
    const std::string propagation = PropagationAt(spec, bind.target);
    (propagation.ends_with("shared") ? shared : mounts)
        .push_back(
            MountOf(bind.target, "bind", bind.source, {"rbind", propagation, bind.read_only ? "ro" : "rw"}));
  }
  for (const CdiMount& mount : place.given.mounts)
    mounts.push_back(
        MountOf(mount.target, mount.type.empty() ? "bind" : mount.type, mount.host, mount.options));
  mounts.insert(mounts.end(), shared.begin(), shared.end());
  return mounts;
}

json::object HooksOf(const CdiEdits& given) {
  json::object hooks;
  for (const CdiHook& hook : given.hooks) {
    json::object one{
        {"path", JsonText(hook.path)}, {"args", JsonTexts(hook.args)}, {"env", JsonTexts(hook.env)}};
    if (hook.timeout_s != 0) one["timeout"] = hook.timeout_s;
    json::value& moment = hooks[hook.moment];
    if (!moment.is_array()) moment = json::array();
    moment.as_array().push_back(std::move(one));
  }
  return hooks;
}

// What comes with devices goes before what the service says.
std::vector<std::string> EnvironmentOf(const ContainerPlace& place) {
  std::vector<std::string> environment = place.environment;
  for (const std::string& variable : place.given.env) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    std::erase_if(environment, [&](const std::string& other) { return other.starts_with(name); });
    environment.push_back(variable);
  }
  return environment;
}

json::object ResourcesOf(const ServiceSpec& spec, const ContainerPlace& place) {
  json::array devices;
  devices.push_back(json::object{{"allow", spec.container->privileged}, {"access", "rwm"}});
  if (!spec.container->privileged) {
    for (const DeviceNode& device : place.devices)
      devices.push_back(json::object{{"allow", true},
                                     {"type", std::string(1, device.type)},
                                     {"major", device.major},
                                     {"minor", device.minor},
                                     {"access", JsonText(device.access)}});
  }
  json::object resources{{"devices", std::move(devices)}};
  if (spec.limits.memory_bytes != 0) {
    // Without swap: a container that is above its limit is ended, it does not slow the box down.
    resources["memory"] =
        json::object{{"limit", spec.limits.memory_bytes}, {"swap", spec.limits.memory_bytes}};
  }
  if (spec.limits.cpu_millicores != 0) {
    resources["cpu"] = json::object{
        {"period", kCpuPeriodUs},
        {"quota", std::max<std::uint64_t>(1000, spec.limits.cpu_millicores * kCpuPeriodUs / 1000)}};
  }
  if (spec.limits.pids != 0) resources["pids"] = json::object{{"limit", spec.limits.pids}};
  return resources;
}

json::array Rlimits(const ServiceSpec& spec, const ContainerPlace& place) {
  json::array limits;
  bool files = false;
  for (const Ulimit& ulimit : spec.ulimits) {
    std::string name = Upper("RLIMIT_" + ulimit.name);
    files = files || name == "RLIMIT_NOFILE";
    limits.push_back(json::object{{"type", JsonText(name)}, {"soft", ulimit.soft}, {"hard", ulimit.hard}});
  }
  if (!files && place.open_files != 0) {
    limits.push_back(
        json::object{{"type", "RLIMIT_NOFILE"}, {"soft", place.open_files}, {"hard", place.open_files_max}});
  }
  return limits;
}

json::object ProcessOf(const ServiceSpec& spec, const ContainerPlace& place) {
  const ContainerSpec& container = *spec.container;
  json::array capabilities;
  for (const std::string& name : Capabilities(container, place.capabilities))
    capabilities.push_back(JsonText(name));
  json::object user{{"uid", place.user.uid}, {"gid", place.user.gid}};
  if (!place.user.groups.empty()) {
    json::array groups;
    for (const gid_t group : place.user.groups) groups.push_back(group);
    user["additionalGids"] = std::move(groups);
  }
  std::vector<std::string> command = spec.command;
  if (container.init) command.insert(command.begin(), {kInitPath, "--init"});
  json::object process{
      {"terminal", place.terminal},
      {"user", std::move(user)},
      {"args", JsonTexts(command)},
      {"env", JsonTexts(EnvironmentOf(place))},
      {"cwd", JsonText(spec.working_dir.empty() ? "/" : spec.working_dir)},
      {"capabilities",
       json::object{{"bounding", capabilities}, {"effective", capabilities}, {"permitted", capabilities}}},
      {"oomScoreAdj", 800},  // as the shim sets it; `runc exec` would pass on the agent's
      {"noNewPrivileges", container.no_new_privileges}};
  if (json::array limits = Rlimits(spec, place); !limits.empty()) process["rlimits"] = std::move(limits);
  return process;
}

json::array Namespaces(const ContainerSpec& container, const ContainerPlace& place) {
  json::array namespaces{json::object{{"type", "mount"}}, json::object{{"type", "uts"}}};
  if (!container.host_pid) namespaces.push_back(json::object{{"type", "pid"}});
  if (!container.host_cgroup) namespaces.push_back(json::object{{"type", "cgroup"}});
  if (!container.host_ipc) namespaces.push_back(json::object{{"type", "ipc"}});
  if (!place.network_namespace.empty())
    namespaces.push_back(json::object{{"type", "network"}, {"path", JsonText(place.network_namespace)}});
  return namespaces;
}

json::object Sysctls(const ContainerSpec& container, const ContainerPlace& place) {
  json::object sysctls;
  if (!place.network_namespace.empty()) {
    // Any user may listen on port 80 and send a ping: nothing outside of the container is reached by that.
    sysctls["net.ipv4.ip_unprivileged_port_start"] = "0";
    sysctls["net.ipv4.ping_group_range"] = "0 2147483647";
  }
  for (const auto& [name, value] : container.sysctls) sysctls[name] = JsonText(value);
  return sysctls;
}

}  // namespace

std::string OwnArchitecture() {
  utsname names;
  if (uname(&names) != 0) return {};
  return ArchitectureNamed(names.machine);
}

std::string RuntimeConfig(const ServiceSpec& spec, const ContainerPlace& place) {
  const ContainerSpec& container = *spec.container;
  json::array devices;
  for (const DeviceNode& device : place.devices) {
    devices.push_back(json::object{{"path", JsonText(device.target)},
                                   {"type", std::string(1, device.type)},
                                   {"major", device.major},
                                   {"minor", device.minor},
                                   {"fileMode", device.mode},
                                   {"uid", device.uid},
                                   {"gid", device.gid}});
  }
  json::object system{{"namespaces", Namespaces(container, place)},
                      {"cgroupsPath", JsonText(place.cgroup)},
                      {"resources", ResourcesOf(spec, place)},
                      {"devices", std::move(devices)},
                      {"sysctl", Sysctls(container, place)}};
  // The default of runc is rslave, which would cut every mount off from its peers on the box.
  if (std::ranges::any_of(spec.mounts, IsSharedMount)) system["rootfsPropagation"] = "slave";
  if (!container.privileged) {
    system["maskedPaths"] = {"/proc/acpi",
                             "/proc/asound",
                             "/proc/kcore",
                             "/proc/keys",
                             "/proc/latency_stats",
                             "/proc/sched_debug",
                             "/proc/scsi",
                             "/proc/timer_list",
                             "/proc/timer_stats",
                             "/sys/firmware",
                             "/sys/devices/virtual/powercap"};
    system["readonlyPaths"] = {"/proc/bus", "/proc/fs", "/proc/irq", "/proc/sys", "/proc/sysrq-trigger"};
    if (!container.seccomp_off)
      system["seccomp"] = SeccompFor(Capabilities(container, place.capabilities), OwnArchitecture());
  }
  return json::serialize(
      json::object{{"ociVersion", "1.0.2"},
                   {"process", ProcessOf(spec, place)},
                   {"root", json::object{{"path", JsonText(place.root)}, {"readonly", container.read_only}}},
                   {"hostname", JsonText(place.hostname)},
                   {"mounts", WithTmpfsOnTop(MountsOf(spec, place))},
                   {"hooks", HooksOf(place.given)},
                   {"linux", std::move(system)}});
}

}  // namespace hs

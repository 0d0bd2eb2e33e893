#include "runtime/process/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/jobs/job.h"
#include "runtime/container/groups.h"
#include "runtime/container/secrets.h"
#include "runtime/container/ulimits.h"

namespace hs {
namespace {

std::filesystem::path DataOf(const LaunchPlace& place) { return place.dir.parent_path().parent_path(); }

// HOME and the like, as systemd and cron set them. What the service says goes before.
void AddUser(const ServiceSpec& spec, uid_t uid, std::vector<std::string>& environment) {
  std::array<char, 4096> room;
  passwd entry{};
  passwd* found = nullptr;
  if (getpwuid_r(uid, &entry, room.data(), room.size(), &found) != 0 || found == nullptr) return;
  const std::pair<const char*, const char*> variables[] = {
      {"HOME", entry.pw_dir}, {"USER", entry.pw_name}, {"LOGNAME", entry.pw_name}};
  for (const auto& [name, value] : variables) {
    const auto given = [name](const auto& own) { return own.first == name; };
    if (std::ranges::none_of(spec.environment, given))
      environment.push_back(fmt::format("{}={}", name, value));
  }
}

std::vector<std::string> ShimEnvironment(const ServiceSpec& spec, const LaunchPlace& place) {
  std::vector<std::string> environment = EnvironmentOf(spec, place.facts);
  const uid_t uid = place.run_as.uid;
  AddUser(spec, uid == static_cast<uid_t>(-1) ? geteuid() : uid, environment);
  if (place.open_files > 0)  // first: it goes before what the service may call so
    environment.insert(environment.begin(), fmt::format("HOMEOSTAT_FILES={}", place.open_files));
  environment.insert(environment.begin(), ShimVariable(spec.ulimits));
  // Nobody else can hide anything. What drives a job is a program of ours, and asks homeostat-data.
  if (geteuid() == 0 && JobWords(spec.command) == 0) {
    environment.insert(environment.begin(), "HOMEOSTAT_HIDE=" + DataOf(place).string());
    if (!place.secrets.empty()) {
      // Only what is there can be hidden, and secrets may come later.
      (void)!mkdir(place.secrets.c_str(), 0700);
      environment.insert(environment.begin(), "HOMEOSTAT_EMPTY=" + place.secrets.string());
    }
  }
  return environment;
}

SpawnRequest RequestOf(std::vector<std::string> argv, const std::vector<std::string>& command,
                       const ServiceSpec& spec, const LaunchPlace& place) {
  argv.push_back(place.run_as.words);
  argv.push_back(place.cgroup.empty() ? "-" : (place.cgroup / "cgroup.procs").string());
  for (std::string& word : CommandOf(command, spec, place.facts)) argv.push_back(std::move(word));
  SpawnRequest request;
  request.argv = std::move(argv);
  request.environment = ShimEnvironment(spec, place);
  return request;
}

Result<void> AddSecrets(const ServiceSpec& spec, const LaunchPlace& place, SpawnRequest& request) {
  const auto secrets = SecretVariables(spec, place.secrets / fmt::format("{:016x}", place.facts.id.value));
  if (!secrets) return std::unexpected(secrets.error());
  SetVariables(request, *secrets);
  return {};
}

}  // namespace

Result<ShimStart> StartShim(SpawnRequest request, Fd lock) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0)
    return Fail(Reaction::kRetryLater, fmt::format("pipe: {}", strerror(errno)));
  Fd reading(ends[0]);
  const Fd writing(ends[1]);
  request.fd3 = writing.get();
  request.fd4 = lock.get();
  request.group = ProcessGroup::kSession;
  const Result<pid_t> pid = SpawnProgram(request);
  if (!pid) return std::unexpected(pid.error());
  return ShimStart{*pid, std::move(reading)};
}

Result<SpawnRequest> ReplicaRequest(const ServiceSpec& spec, const LaunchPlace& place,
                                    const std::filesystem::path& names, const std::string& binds) {
  std::vector<std::string> command = spec.command;
  if (JobWords(command) > 0)  // app/cli/jobs/drive_verb.cc
    command = {place.shim.parent_path() / "homeostat", "--data", DataOf(place), "drive"};
  SpawnRequest request = RequestOf({place.shim, place.dir, WorkingDirOf(spec)}, command, spec, place);
  if (auto added = AddSecrets(spec, place, request); !added) return std::unexpected(added.error());
  if (!names.empty())
    request.environment.insert(request.environment.begin(), "HOMEOSTAT_NAMES=" + names.string());
  if (!binds.empty()) request.environment.insert(request.environment.begin(), "HOMEOSTAT_BINDS=" + binds);
  if (spec.limits == Limits{}) return request;
  const Result<std::string> groups = MakeGroups(place.group, spec.limits);
  if (!groups) return std::unexpected(groups.error());
  if (!groups->empty())
    request.environment.insert(request.environment.begin(), "HOMEOSTAT_GROUPS=" + *groups);
  return request;
}

SpawnRequest BesideRequest(const char* how, const ServiceSpec& spec, const LaunchPlace& place,
                           const std::vector<std::string>& command) {
  std::string dir = WorkingDirOf(spec);
  if (!dir.starts_with('/')) dir = place.dir / dir;
  SpawnRequest request = RequestOf({place.shim, how, dir}, command, spec, place);
  (void)AddSecrets(spec, place, request);  // The replica's start has read them.
  // The replica's mounts include the resolv.conf that leads to the names of services.
  const std::string mounts = fmt::format("/proc/{}/ns/mnt", place.holder);
  std::error_code unknown;
  const bool own_names = !spec.networks.empty() &&
                         !std::filesystem::equivalent(mounts, "/proc/self/ns/mnt", unknown) && !unknown;
  if (!spec.mounts.empty() || own_names)  // first: it goes before what the service may call so
    request.environment.insert(request.environment.begin(), "HOMEOSTAT_JOIN=" + mounts);
  return request;
}

ServiceSpec StartingIn(ServiceSpec spec, const std::string& directory) {
  if (directory.empty()) return spec;
  const std::filesystem::path own = spec.container && spec.working_dir.empty() ? "/" : spec.working_dir;
  spec.working_dir = own / directory;
  return spec;
}

void SetVariables(SpawnRequest& request, const std::vector<std::string>& variables) {
  for (const std::string& variable : variables) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    std::erase_if(request.environment, [&](const std::string& entry) { return entry.starts_with(name); });
    request.environment.push_back(variable);
  }
}

}  // namespace hs

#include "runtime/container/containers.h"

#include <errno.h>
#include <fmt/format.h>
#include <limits.h>
#include <linux/capability.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>

#include "core/model/architecture.h"
#include "core/model/mounts.h"
#include "runtime/container/devices.h"
#include "runtime/container/groups.h"
#include "runtime/container/network_mounts.h"
#include "runtime/container/ulimits.h"
#include "runtime/container/users.h"
#include "runtime/container/volumes.h"
#include "runtime/os/files.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kOverlayMax = 4095;  // a page, with its end: mount(2)
constexpr std::string_view kPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

// Ignores PATH: every agent of a box must find the same program.
std::string FindSystemProgram(const char* name) {
  for (const char* dir :
       {"/usr/bin/", "/usr/sbin/", "/usr/local/bin/", "/usr/local/sbin/", "/sbin/", "/bin/"}) {
    const std::string path = std::string(dir) + name;
    if (access(path.c_str(), X_OK) == 0) return path;
  }
  return {};
}

bool Has(const std::vector<std::string>& environment, std::string_view name) {
  return std::ranges::any_of(environment, [&](const std::string& entry) {
    return entry.starts_with(name) && entry.size() > name.size() && entry[name.size()] == '=';
  });
}

// A box that is a container itself, or a small virtual machine, may lack some.
std::uint64_t OwnCapabilities() {
  std::uint64_t own = 0;
  for (unsigned long i = 0; i < 64; ++i) {
    if (prctl(PR_CAPBSET_READ, i, 0, 0, 0) == 1) own |= std::uint64_t{1} << i;
  }
  return own;
}

std::string HostnameOf(const ContainerSpec& spec, const ReplicaIdentity& identity,
                       const TemplateValues& names) {
  const std::string& usual = identity.hostname.empty() ? names.at(std::string(kTaskName)) : identity.hostname;
  const std::string name = spec.hostname.empty() ? usual : FillTemplates(spec.hostname, names);
  return name.substr(0, HOST_NAME_MAX - 1);
}

// On the box's own network.
std::string HostsOf(const ContainerSpec& spec, const std::string& hostname) {
  std::string hosts = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n";
  hosts += fmt::format("127.0.1.1 {}\n", hostname);
  for (const auto& [name, address] : spec.hosts) hosts += fmt::format("{} {}\n", address, name);
  return hosts;
}

// Writes the file into `folder`, which is on no disk, and makes `link` lead there.
Result<void> WriteInMemory(const fs::path& folder, const fs::path& link, const std::string& text) {
  if (auto written = ReplaceFile(folder / link.filename(), text, 0600); !written) return written;
  std::error_code error;
  fs::remove(link, error);
  fs::create_symlink(folder / link.filename(), link, error);
  if (error) return SystemError(link, error.value());
  return {};
}

}  // namespace

ContainerRunner::ContainerRunner(ContainerOptions options)
    : options_(std::move(options)),
      layers_(options_.data_dir / "layers", options_.unpack_layer),
      runc_(FindSystemProgram("runc")) {}

std::string ContainerRunner::WhyNot() const {
  if (geteuid() != 0)
    return fmt::format("images need an agent that runs as root, but this agent runs as user {}", geteuid());
  if (runc_.empty()) return "images need runc on this box: apt install runc";
  struct statfs info;
  if (statfs(options_.data_dir.c_str(), &info) == 0 && info.f_type == OVERLAYFS_SUPER_MAGIC) {
    return fmt::format(
        "images cannot run from {}, which is on an overlay file system, as is usual inside a container: "
        "start the agent with --data on a disk or a volume",
        options_.data_dir.string());
  }
  return {};
}

std::vector<Digest> ContainerRunner::LayersOf(const ServiceSpec& spec) {
  const auto& images = spec.container->layers;
  const auto own = std::ranges::find(images, OwnArchitecture(), &ImageLayers::architecture);
  return own == images.end() ? std::vector<Digest>{} : own->layers;
}

// Relative to the directory of layers, from where the shim mounts it.
std::string ContainerRunner::OverlayOf(ReplicaId id, const std::vector<std::string>& folders) const {
  std::string lower;
  for (const std::string& folder : folders) lower += (lower.empty() ? "" : ":") + folder;
  const std::string dir = fmt::format("../replicas/{:016x}", id.value);
  return fmt::format("lowerdir={0},upperdir={1}/upper,workdir={1}/overlay,userxattr", lower, dir);
}

Result<PreparedContainer> ContainerRunner::Prepare(const fs::path& dir, ReplicaId id, const ServiceSpec& spec,
                                                   const std::vector<SecretDoc>& secrets) {
  if (const std::string why = WhyNot(); !why.empty()) return Fail(Reaction::kRefuse, why);
  const ContainerSpec& container = *spec.container;
  const std::vector<Digest> layers = LayersOf(spec);
  if (std::ranges::count(container.layers, OwnArchitecture(), &ImageLayers::architecture) == 0)
    return BadInput(fmt::format("image {} does not match this box's architecture, which is {}",
                                container.image, OwnArchitecture()));
  if (auto ensured = layers_.Ensure(layers); !ensured)
    return Fail(ensured.error().reaction,
                fmt::format("image {}: {}", container.image, ensured.error().message));
  const auto folders = layers_.FoldersOf(layers);
  if (!folders) return std::unexpected(folders.error());

  std::error_code error;
  fs::remove_all(dir / "runc", error);  // of an earlier run
  for (const char* name : {"upper", "overlay", "root"}) {
    if (!error) fs::create_directories(dir / name, error);
  }
  if (!error) fs::permissions(dir / "upper", static_cast<fs::perms>(0755), error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", dir.string(), error.message()));

  PreparedContainer prepared;
  prepared.overlay = OverlayOf(id, *folders);
  if (prepared.overlay.size() > kOverlayMax) return BadInput("the image has too many layers");
  std::vector<fs::path> from_top{dir / "upper"};
  for (const std::string& folder : *folders) from_top.push_back(layers_.directory() / folder);
  auto user = UserOf(from_top, spec.user, container.groups);
  if (!user) return std::unexpected(user.error());
  prepared.place.user = *std::move(user);
  if (auto given = GiveDevices(container, prepared.place); !given) return std::unexpected(given.error());
  if (std::ranges::any_of(spec.mounts, IsOfTheBox) && !options_.allow_host_paths)
    return BadInput(
        "it mounts a path or device of the box, and this box was started without --allow-host-paths");
  auto mounts = MountOrders(spec, secrets, options_.open_secret, HasMountHelper);
  if (!mounts) return std::unexpected(mounts.error());
  prepared.mounts = *std::move(mounts);
  const VolumePlace volumes{options_.data_dir, dir, options_.unpack,
                            [&](const std::string& target, const fs::path& into) {
                              return CopyFromImage(prepared.overlay, target, into);
                            },
                            filling_};
  auto binds = BindsOf(spec, volumes);
  if (!binds) return std::unexpected(binds.error());
  prepared.place.binds = *std::move(binds);
  const auto sealed = SecretBinds(spec, secrets, options_.open_secret, SecretsFolder(options_.node, id));
  if (!sealed) return std::unexpected(sealed.error());
  prepared.place.binds.insert(prepared.place.binds.end(), sealed->begin(), sealed->end());
  prepared.place.hostname = HostnameOf(container, spec.identity, NamesIn(spec, id));
  if (options_.attach) {
    auto network = options_.attach(id, spec, prepared.place.hostname);
    if (!network) return std::unexpected(network.error());
    prepared.network = *std::move(network);
  }
  return prepared;
}

TemplateValues ContainerRunner::NamesIn(const ServiceSpec& spec, ReplicaId id) const {
  return {{std::string(kNodeHostname), options_.node_name},
          {std::string(kNodeId), options_.node.Hex()},
          {std::string(kTaskName), ReplicaName(spec.name, id)},
          {std::string(kTaskId), fmt::format("{:016x}", id.value)}};
}

ContainerNetwork ContainerRunner::NamesOf(ReplicaId id, const ServiceSpec& spec) const {
  if (!options_.attach || spec.networks.empty()) return {};
  return options_.attach(id, spec, "").value_or(ContainerNetwork{});
}

Result<void> ContainerRunner::CopyFromImage(const std::string& overlay, const std::string& target,
                                            const fs::path& into) const {
  return RunChecked({options_.shim, "--copy", layers_.directory(), overlay, target, into});
}

Result<ContainerRunner::Launch> ContainerRunner::LaunchOf(const fs::path& dir, ReplicaId id,
                                                          const ServiceSpec& spec,
                                                          PreparedContainer prepared) const {
  const ContainerSpec& container = *spec.container;
  const std::string replica = ReplicaName(spec.name, id);
  ContainerPlace& place = prepared.place;
  // runc refuses a root whose path has a link, and the data directory may be one.
  std::error_code unresolved;
  place.root = fs::canonical(dir / "root", unresolved);
  if (unresolved) return SystemError(dir / "root", unresolved.value());
  place.capabilities = OwnCapabilities();
  place.cgroup = GroupOf(options_.node, id);
  place.network_namespace = prepared.network.netns;
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    place.open_files = options_.open_files != 0 ? options_.open_files : files.rlim_cur;
    place.open_files_max = std::max<std::uint64_t>(files.rlim_max, place.open_files);
  }
  const TemplateValues names = NamesIn(spec, id);
  ServiceSpec own = AsVariant(spec, OwnArchitecture());
  for (const auto& [name, value] : own.environment)
    place.environment.push_back(name + "=" + FillTemplates(value, names));
  const auto secrets = SecretVariables(spec, SecretsFolder(options_.node, id));
  if (!secrets) return std::unexpected(secrets.error());
  for (const std::string& variable : *secrets) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    std::erase_if(place.environment, [&](const std::string& entry) { return entry.starts_with(name); });
    place.environment.push_back(variable);
  }
  if (!Has(place.environment, "PATH")) place.environment.emplace_back(kPath);
  if (!Has(place.environment, "HOME")) place.environment.push_back("HOME=" + place.user.home);
  if (!Has(place.environment, "HOSTNAME")) place.environment.push_back("HOSTNAME=" + place.hostname);
  place.environment.push_back("HOMEOSTAT_SERVICE=" + spec.name);
  place.environment.push_back("HOMEOSTAT_REPLICA=" + replica);
  place.environment.push_back("HOMEOSTAT_NODE=" + options_.node_name);

  std::vector<Bind> binds;
  const auto bind = [&](const char* name, const fs::path& given,
                        const std::string& otherwise) -> Result<void> {
    binds.push_back({given.empty() ? dir / name : given, std::string("/etc/") + name, false});
    return given.empty() ? ReplaceFile(dir / name, otherwise, 0666) : Result<void>();
  };
  auto written = bind("hostname", "", place.hostname + "\n");
  if (written) written = bind("hosts", prepared.network.hosts, HostsOf(container, place.hostname));
  if (written)
    written = bind("resolv.conf", prepared.network.resolv_conf, ReadFile("/etc/resolv.conf").value_or(""));
  if (!written) return std::unexpected(written.error());
  if (container.init) binds.push_back({options_.shim, kInitPath, true});
  place.binds.insert(place.binds.begin(), binds.begin(), binds.end());  // a mount of the service hides them
  own.ulimits = WithinReach(spec.ulimits, (place.capabilities >> CAP_SYS_RESOURCE & 1) != 0);
  written = secrets->empty() ? ReplaceFile(dir / "config.json", RuntimeConfig(own, place), 0666)
                             : WriteInMemory(SecretsFolder(options_.node, id), dir / "config.json",
                                             RuntimeConfig(own, place));
  if (!written) return std::unexpected(written.error());

  Launch launch;
  const std::string name = fmt::format("{:016x}", id.value);
  launch.argv = {options_.shim,
                 dir,
                 layers_.directory(),
                 "-",
                 "-",
                 runc_,
                 "--root",
                 dir / "runc",
                 "--log",
                 "/dev/null",
                 "run",
                 "--detach",
                 "--bundle",
                 dir,
                 "--pid-file",
                 dir / "init.pid",
                 name};
  launch.environment = {std::string(kPath), "HOMEOSTAT_REPLICA=" + replica,
                        "HOMEOSTAT_OVERLAY=" + prepared.overlay};
  if (!prepared.mounts.empty()) launch.environment.push_back("HOMEOSTAT_MOUNTS=" + prepared.mounts);
  if (const std::string shared = SharedOrders(spec); !shared.empty())
    launch.environment.push_back("HOMEOSTAT_SHARED=" + shared);
  if (container.tty) launch.environment.emplace_back("HOMEOSTAT_STDIN=open");
  return launch;
}

Result<std::string> ContainerRunner::UserIn(const fs::path& dir, const ServiceSpec& spec,
                                            const std::string& user) const {
  if (user.empty()) return user;
  const auto folders = layers_.FoldersOf(LayersOf(spec));
  if (!folders) return std::unexpected(folders.error());
  std::vector<fs::path> from_top{dir / "upper"};
  for (const std::string& folder : *folders) from_top.push_back(layers_.directory() / folder);
  const auto found = UserOf(from_top, user, {});
  if (!found) return std::unexpected(found.error());
  return fmt::format("{}:{}", found->uid, found->gid);
}

std::vector<std::string> ContainerRunner::ExecWords(const fs::path& dir, ReplicaId id,
                                                    const std::vector<std::string>& command,
                                                    const std::string& user, bool terminal) const {
  std::vector<std::string> words{runc_, "--root", dir / "runc", "--log", "/dev/null", "exec"};
  if (terminal) words.insert(words.end(), {"--tty", "--env", kTerminalKind});
  if (!user.empty()) words.insert(words.end(), {"--user", user});
  words.push_back(fmt::format("{:016x}", id.value));
  words.insert(words.end(), command.begin(), command.end());
  return words;
}

fs::path ContainerRunner::CgroupOf(ReplicaId id) const { return UnifiedGroup(GroupOf(options_.node, id)); }

void ContainerRunner::Clear(ReplicaId id) const {
  RemoveGroups(GroupOf(options_.node, id));
  std::error_code ignored;
  fs::remove_all(SecretsFolder(options_.node, id), ignored);
}

}  // namespace hs

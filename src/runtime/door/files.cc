#include "runtime/door/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/capability.h>
#include <netinet/in.h>
#include <pwd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>

#include "base/text.h"
#include "runtime/door/rendered.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/os/unix_socket.h"
#include "runtime/transport/sockets.h"

namespace hs {

namespace {

std::string PortsPath(const DoorConfig& config) { return config.dir + "/ports"; }

DoorPorts ReadPorts(const DoorConfig& config) {
  std::istringstream words(ReadFile(PortsPath(config)).value_or(""));
  std::uint32_t http = 0, tcp = 0;
  if (!(words >> http >> tcp) || http == 0 || tcp == 0 || http > 65535 || tcp > 65535) return {};
  return {static_cast<std::uint16_t>(http), static_cast<std::uint16_t>(tcp)};
}

bool AreFree(const DoorConfig& config, const DoorPorts& ports) {
  return WhyNotBindable({config.inbound_ip, ports.http}).empty() &&
         WhyNotBindable({config.inbound_ip, ports.tcp}).empty();
}

// Whether it is a HAProxy with this configuration, by its command line, which a zombie does not have. Who
// only reads the file, as an editor does, is none.
bool Runs(pid_t pid, const DoorConfig& config) {
  const std::string command = ReadFile(fmt::format("/proc/{}/cmdline", pid)).value_or("");
  const std::filesystem::path program = command.substr(0, command.find('\0'));
  return program.filename() == std::filesystem::path(config.binary).filename() &&
         command.find(fmt::format("{0}-f{0}{1}{0}", '\0', ConfigPath(config))) != std::string::npos;
}

}  // namespace

Result<void> MakeFolder(const std::string& path) {
  if (mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return {};
  return BadInput(fmt::format("cannot make {}: {}", path, std::strerror(errno)));
}

Result<void> MakeWorkersFolder(const DoorConfig& config) {
  Result<void> made = MakeFolder(config.dir);
  if (!made || config.worker.uid == 0) return made;
  // A reload takes sockets over as they are, also from a HAProxy whose workers were root.
  std::error_code ended;
  for (const auto& entry : std::filesystem::directory_iterator(config.dir, ended)) {
    if (entry.is_socket(ended) && entry.path() != MasterSocketPath(config))
      (void)!lchown(entry.path().c_str(), config.worker.uid, config.worker.gid);
  }
  if (chown(config.dir.c_str(), 0, config.worker.gid) == 0 && chmod(config.dir.c_str(), 0710) == 0) return {};
  return BadInput(fmt::format("cannot make {} accessible to HAProxy: {}", config.dir, std::strerror(errno)));
}

WorkerUser FindWorkerUser() {
  std::istringstream status(ReadFile("/proc/self/status").value_or(""));
  std::uint64_t able = 0;
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("CapEff:")) able = std::strtoull(line.c_str() + 7, nullptr, 16);
  }
  constexpr std::uint64_t kNeeded = 1 << CAP_SETUID | 1 << CAP_SETGID | 1 << CAP_SYS_CHROOT | 1 << CAP_CHOWN;
  if (geteuid() != 0 || (able & kNeeded) != kNeeded) return {};
  for (const char* name : {"haproxy", "nobody"}) {
    const passwd* user = getpwnam(name);
    if (user != nullptr && user->pw_uid != 0) return {user->pw_uid, user->pw_gid};
  }
  return {};
}

std::string WhyNotBindable(const Endpoint& endpoint, bool beside_haproxy) {
  const bool v4 = endpoint.ip.IsV4();
  const Fd socket_fd{socket(v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  if (socket_fd.get() < 0) return std::strerror(errno);
  const int on = 1;
  setsockopt(socket_fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (beside_haproxy) setsockopt(socket_fd.get(), SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  if (!v4) setsockopt(socket_fd.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  sockaddr_storage storage{};
  socklen_t size = 0;
  if (v4) {
    auto* address = reinterpret_cast<sockaddr_in*>(&storage);
    address->sin_family = AF_INET;
    address->sin_port = htons(endpoint.port);
    std::memcpy(&address->sin_addr, endpoint.ip.bytes.data() + 12, 4);
    size = sizeof(sockaddr_in);
  } else {
    auto* address = reinterpret_cast<sockaddr_in6*>(&storage);
    address->sin6_family = AF_INET6;
    address->sin6_port = htons(endpoint.port);
    std::memcpy(&address->sin6_addr, endpoint.ip.bytes.data(), 16);
    size = sizeof(sockaddr_in6);
  }
  if (bind(socket_fd.get(), reinterpret_cast<sockaddr*>(&storage), size) == 0 &&
      listen(socket_fd.get(), 1) == 0)
    return "";
  return errno == EADDRINUSE ? "another program is using the port" : std::strerror(errno);
}

bool IsListening(const std::string& socket_path) {
  return static_cast<bool>(ConnectUnix(socket_path, SOCK_NONBLOCK));
}

pid_t RunningMaster(const DoorConfig& config) {
  pid_t pid = 0;
  std::istringstream text(ReadFile(PidPath(config)).value_or(""));
  if (!(text >> pid) || pid <= 0) return 0;
  return Runs(pid, config) ? pid : 0;  // the number may have gone to another process
}

std::vector<pid_t> ProcessesOf(const DoorConfig& config) {
  std::vector<pid_t> found;
  std::error_code ended;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", ended)) {
    const std::string name = entry.path().filename().string();
    pid_t pid = 0;
    if (!ReadInteger(name, pid)) continue;
    if (Runs(pid, config)) found.push_back(pid);
  }
  return found;
}

Result<DoorPorts> ChoosePorts(const DoorConfig& config) {
  const DoorPorts last = ReadPorts(config);
  if (last.http != 0) {
    const std::set<Endpoint> bound = BindsOf(ReadFile(ConfigPath(config)).value_or(""));
    const bool ours = RunningMaster(config) != 0 && bound.contains({config.inbound_ip, last.http});
    if (ours || AreFree(config, last)) return last;
  }
  constexpr int kTries = 1000;
  DoorPorts ports;
  std::uint32_t port = config.inbound_first;
  for (int i = 0; i < kTries && port <= 65535; ++i, ++port) {
    const Endpoint endpoint{config.inbound_ip, static_cast<std::uint16_t>(port)};
    if (endpoint == config.door || !WhyNotBindable(endpoint).empty()) continue;
    if (ports.http == 0) {
      ports.http = endpoint.port;
    } else {
      ports.tcp = endpoint.port;
      const Result<void> written =
          ReplaceFile(PortsPath(config), fmt::format("{} {}\n", ports.http, ports.tcp));
      if (!written) return std::unexpected(written.error());
      return ports;
    }
  }
  const Endpoint first{config.inbound_ip, config.inbound_first};
  return BadInput(
      fmt::format("the reverse proxy needs two free ports for traffic from other boxes, but no pair was "
                  "found at or above {}: {}",
                  first.ToString(), WhyNotBindable(first)));
}

std::uint32_t ConnectionsWithinLimit(std::uint32_t wish) {
  constexpr std::uint64_t kOwnFiles = 256;  // listeners, sockets to the master
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_max == RLIM_INFINITY) return wish;
  const std::uint64_t room =
      limit.rlim_max > 2 * kOwnFiles ? (limit.rlim_max - kOwnFiles) / 2 : kOwnFiles / 2;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(wish, room));
}

std::set<Endpoint> PortsOfOthers(const std::vector<DoorBind>& binds, const std::set<Endpoint>& ours,
                                 std::vector<Condition>& problems) {
  std::set<Endpoint> taken;
  for (const DoorBind& bind : binds) {
    if (const auto other = OtherFamily(bind.endpoint);
        other && !ours.contains(*other) && !WhyNotBindable(*other).empty())
      taken.insert(*other);
    if (ours.contains(bind.endpoint) || taken.contains(bind.endpoint)) continue;
    std::string reason = WhyNotBindable(bind.endpoint);
    if (reason.empty()) continue;
    taken.insert(bind.endpoint);
    if (const std::string holder = HolderOf(bind.endpoint).ToString(); !holder.empty())
      reason = holder + " is using the port";
    problems.push_back(
        {fmt::format("{} cannot listen on {}: {}", bind.owner, bind.endpoint.ToString(), reason),
         bind.reason});
  }
  return taken;
}

}  // namespace hs

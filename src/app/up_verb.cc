#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <sstream>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "app/cli/context.h"
#include "app/cli/settings_file.h"
#include "app/cli/words.h"
#include "app/own_verbs.h"
#include "core/model/route_rules.h"
#include "runtime/agent/agent.h"
#include "runtime/agent/log.h"
#include "runtime/container/folder_disk.h"
#include "runtime/doctor/examine.h"
#include "runtime/network/range.h"
#include "runtime/process/file_limit.h"
#include "runtime/process/run_as.h"
#include "wire/compose/scalars.h"
#include "wire/names.h"

namespace hs {
namespace {

// In KB. HTTP/2 needs buffers of 16 KB.
Result<std::uint32_t> ParseDoorHeaders(const std::string& text) {
  const std::uint64_t bytes = compose::ParseBytes(text).value_or(0);
  if (bytes < 16 << 10 || bytes > 256 << 10)
    return BadInput(fmt::format("'{}' is not valid: give a size from 16k to 256k", text));
  return static_cast<std::uint32_t>((bytes + 1023) >> 10);
}

Result<std::string> ParseDoorHealth(const std::string& text) {
  if (text.size() > 1 && text.starts_with('/') && IsWord(text.substr(1), "/._~-", 200)) return text;
  return BadInput(
      fmt::format("'{}' is not valid: give a path such as /door-health, of letters, digits and /._~-", text));
}

struct UpWords {
  std::string config;
  std::string data;
  std::string listen;
  std::string advertise;
  std::vector<std::string> doors;
  std::uint32_t door_threads = 0;
  std::string door_headers;
  std::string door_health;
  std::string acme;
  std::vector<std::string> proxies;
  std::vector<std::string> proxy_protocol;
  std::string container_range;
  std::string s3;
  std::string data_quota;
  std::string name;
  std::string join;
  std::string join_file;
  bool dial_out = false;
  bool allow_host_paths = false;
  bool log_json = false;
  std::string syslog;
  std::string syslog_ca;
  std::string work_user;
  bool no_discovery = false;
  std::vector<std::string> labels;
  std::vector<std::string> tunables;
};

constexpr std::uint32_t kDoorThreadsMax = 64;  // of HAProxy

// Every problem at once: nobody likes to fix one flag after the other.
class Checker {
 public:
  void Read(const std::string& config, CLI::App& up) { problems_ = ReadSettings(config, up, places_); }
  template <typename T>
  std::optional<T> Take(const std::string& flag, Result<T> result) {
    if (result) return *result;
    Complain(flag, result.error().message);
    return std::nullopt;
  }
  // `index`: which of the values that a repeated flag has.
  void Complain(const std::string& flag, const std::string& problem, std::size_t index = 0) {
    problems_.push_back(places_.Of(flag, index) + ": " + problem);
  }
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  FlagPlaces places_;
  std::vector<std::string> problems_;
};

// What other nodes take (wire/convert_member.cc): they would not hear a word from a node that says more.
constexpr std::size_t kNameMax = 253;
constexpr std::size_t kLabelsMax = 64;
// News about this node, its name and labels with it, has to fit into one datagram.
constexpr std::size_t kLabelBytesMax = 512;

void TakeLabels(const UpWords& words, AgentOptions& options, Checker& checker) {
  for (std::size_t i = 0; i < words.labels.size(); ++i) {
    const std::string& label = words.labels[i];
    const std::size_t equals = label.find('=');
    if (equals == std::string::npos || equals == 0) {
      checker.Complain("--label", "'" + label + "' is not KEY=VALUE", i);
      continue;
    }
    const std::string key = label.substr(0, equals), value = label.substr(equals + 1);
    if (!IsWord(key, "._-/", kNameMax) || !IsLine(value, kNameMax)) {
      checker.Complain(
          "--label",
          "'" + label +
              "': a key may contain only letters, digits and ._-/, and a value must be one line of text",
          i);
      continue;
    }
    options.labels[key] = value;
  }
  std::size_t bytes = 0;
  for (const auto& [key, value] : options.labels) bytes += key.size() + value.size() + 6;
  if (options.labels.size() > kLabelsMax || bytes > kLabelBytesMax) {
    checker.Complain("--label", "at most " + std::to_string(kLabelsMax) +
                                    " labels are allowed, with a total size of about " +
                                    std::to_string(kLabelBytesMax) + " bytes");
  }
}

// The ports for HTTPS say by themselves what they are for.
void TakeDoors(const UpWords& words, AgentOptions& options, Checker& checker) {
  if (!words.doors.empty() &&
      std::ranges::all_of(words.doors, [](const auto& door) { return door == "none"; })) {
    options.door = Endpoint{};
    return;
  }
  for (std::size_t i = 0; i < words.doors.size(); ++i) {
    const std::string& text = words.doors[i];
    if (text.empty()) continue;
    const Result<Endpoint> door =
        Endpoint::Parse(text.starts_with(':') ? "0.0.0.0" + text : text, kDefaultDoorPort);
    if (!door) {
      checker.Complain("--door", door.error().message, i);
      continue;
    }
    const bool secure = door->port == 443 || door->port == kDefaultTlsDoorPort;
    std::optional<Endpoint>& place = secure ? options.tls_door : options.door;
    if (place && *place != *door)
      checker.Complain("--door",
                       std::string("only one address is allowed for ") + (secure ? "HTTPS" : "HTTP") +
                           ", and one was already given: " + place->ToString(),
                       i);
    place = *door;
  }
}

// ADDRESS or ADDRESS/BITS, several with commas between.
void TakeProxies(const char* flag, const std::vector<std::string>& written,
                 std::vector<std::string>& networks, Checker& checker) {
  for (std::size_t i = 0; i < written.size(); ++i) {
    std::istringstream parts(written[i]);
    for (std::string part; std::getline(parts, part, ',');) {
      if (IsNetwork(part)) {
        networks.push_back(part);
      } else {
        checker.Complain(flag, "'" + part + "' is neither an address nor a network like 10.0.0.0/8", i);
      }
    }
  }
}

void TakeData(const UpWords& words, AgentOptions& options, Checker& checker) {
  if (!words.s3.empty()) options.s3 = checker.Take("--s3", Endpoint::Parse(words.s3));
  if (words.data_quota.empty()) return;
  const auto quota = checker.Take("--data-quota", compose::ParseBytes(words.data_quota));
  options.data_quota = quota.value_or(0);
}

void TakeSyslog(const UpWords& words, AgentOptions& options, Checker& checker) {
  if (!words.syslog.empty()) options.syslog = checker.Take("--syslog", ParseSyslogReceiver(words.syslog));
  if (words.syslog_ca.empty()) return;
  if (!words.syslog.starts_with("tls://"))
    return checker.Complain("--syslog-ca", "it needs --syslog tls://HOST[:PORT]");
  // A file that cannot be read stops only the forwarding, which reports it.
  if (options.syslog) options.syslog->ca_file = std::filesystem::absolute(words.syslog_ca);
}

// Command lines can be read by everybody on the box (ps), so a token may come by other ways.
void TakeJoin(const UpWords& words, AgentOptions& options, Checker& checker) {
  const auto first_line = [](std::istream& from) {
    std::string line;
    std::getline(from, line);
    return line;
  };
  // Nothing that this process starts gets it.
  const char* variable = std::getenv("HOMEOSTAT_JOIN");
  const std::string given = variable == nullptr ? "" : variable;
  ::unsetenv("HOMEOSTAT_JOIN");
  if (!words.join_file.empty()) {
    if (!words.join.empty())
      return checker.Complain("--join-file", "--join is given too; use only one of them");
    std::ifstream file(words.join_file);
    options.join = first_line(file);
    // A box that has joined needs none, and people remove the file then.
    const bool joined = std::filesystem::exists(std::filesystem::path(options.data_dir) / "identity");
    if (options.join.empty() && !joined)
      checker.Complain("--join-file", words.join_file + " cannot be read, or its first line is empty");
  } else if (words.join == "-") {
    options.join = first_line(std::cin);
    if (options.join.empty()) checker.Complain("--join", "no token was given on the standard input");
  } else {
    options.join = words.join.empty() ? given : words.join;
  }
}

void TakeTunables(const UpWords& words, AgentOptions& options, Checker& checker) {
  for (std::size_t i = 0; i < words.tunables.size(); ++i) {
    const std::string& setting = words.tunables[i];
    const std::size_t equals = setting.find('=');
    const auto set = SetTunable(options.tunables, setting.substr(0, equals),
                                equals == std::string::npos ? "" : setting.substr(equals + 1));
    if (!set) checker.Complain("--set", set.error().message, i);
  }
  for (const std::string& broken : CheckTunables(options.tunables)) checker.Complain("--set", broken);
}

std::string DataDirOf(const UpWords& words) {
  return std::filesystem::absolute(words.data.empty() ? DefaultDataDir(ProcessEnvironment(), ::geteuid() == 0)
                                                      : words.data);
}

AgentOptions Check(const UpWords& words, Checker& checker) {
  AgentOptions options;
  options.data_dir = DataDirOf(words);
  if (!words.listen.empty()) {
    if (const auto listen = checker.Take("--listen", Endpoint::Parse(words.listen, kDefaultPort)))
      options.listen = *listen;
  }
  if (!words.advertise.empty()) {
    options.advertise = checker.Take("--advertise", Endpoint::Parse(words.advertise, options.listen.port));
    if (options.advertise && options.advertise->ip.IsUnspecified()) {
      checker.Complain("--advertise",
                       "other nodes cannot reach " + words.advertise + "; name an address of this box");
    }
  }
  TakeDoors(words, options, checker);
  if (!words.acme.empty()) options.acme_server = words.acme;
  const bool same_ip =
      options.door && (options.door->ip == options.listen.ip || options.door->ip.IsUnspecified() ||
                       options.listen.ip.IsUnspecified());
  if (same_ip && options.door->port == options.listen.port)
    checker.Complain("--door", "port " + std::to_string(options.door->port) +
                                   " is already used by --listen; choose another port");
  options.name = words.name;
  if (!words.name.empty() && !IsWord(words.name, "._-:", kNameMax))
    checker.Complain(
        "--name", "'" + words.name + "' is not a valid name: it may contain only letters, digits and ._-:");
  TakeJoin(words, options, checker);
  options.dial_out = words.dial_out;
  options.discovery = !words.no_discovery;
  options.allow_host_paths = words.allow_host_paths;
  options.work_user = words.work_user;
  checker.Take("--work-user", ResolveUser(words.work_user));
  options.program_dir = std::filesystem::read_symlink("/proc/self/exe").parent_path();
  options.door_threads = words.door_threads;
  if (words.door_threads > kDoorThreadsMax)
    checker.Complain("--door-threads", fmt::format("at most {}", kDoorThreadsMax));
  if (!words.door_headers.empty())
    options.door_headers_kb = checker.Take("--door-headers", ParseDoorHeaders(words.door_headers));
  if (!words.door_health.empty())
    options.door_health = checker.Take("--door-health", ParseDoorHealth(words.door_health)).value_or("");
  TakeProxies("--trust-proxy", words.proxies, options.trusted_proxies, checker);
  TakeProxies("--proxy-protocol", words.proxy_protocol, options.proxy_protocol, checker);
  options.container_range = words.container_range;
  if (!words.container_range.empty())
    checker.Take("--container-range", ParseContainerRange(words.container_range));
  TakeData(words, options, checker);
  TakeSyslog(words, options, checker);
  TakeLabels(words, options, checker);
  TakeTunables(words, options, checker);
  return options;
}

std::string TunablesHelp() {
  std::string help =
      "Tunables, for --set NAME=VALUE, each with its default, range, scope ('cluster' must be equal on all "
      "nodes) and meaning:\n";
  for (const TunableRow& row : TunableTable()) {
    const char* scope = row.scope == TunableScope::kCluster ? "cluster" : "node";
    help += fmt::format("  {:<24} {:>10} {:<3} {}..{}, {}: {}\n", row.name, row.Get(Tunables{}), row.unit,
                        row.min, row.max, scope, row.meaning);
  }
  return help;
}

// Tells a service manager not to start the node again (RestartPreventExitStatus in packaging/homeostat.service.in).
constexpr int kRemovedExit = 78;  // EX_CONFIG of sysexits(3)

// To whoever started this program and waits until it is up: the protocol of sd_notify(3). Without
// NOTIFY_SOCKET nobody does.
void NotifyReady() {
  const char* path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr) return;
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const std::string name(path);
  if (name.size() < 2 || name.size() >= sizeof address.sun_path) return;
  name.copy(address.sun_path, name.size());
  if (name.front() == '@') address.sun_path[0] = '\0';  // an abstract one
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  constexpr std::string_view kReady = "READY=1";
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  if (::sendto(fd, kReady.data(), kReady.size(), MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&address),
               length) < 0)
    PrintError("homeostat: the service manager could not be told that this node is up\n");
  ::close(fd);
}

// On the empty folder below a missing mount, the agent would form a new cluster. An installed box keeps the mount point
// beside its configuration file.
void AwaitDataDisk(const std::string& data_dir, const std::string& config) {
  const std::string memory = std::filesystem::is_regular_file(config) ? config + ".disk" : "";
  for (std::string told;; std::this_thread::sleep_for(500ms)) {
    const Result<void> mounted = CheckDiskMounted(data_dir, memory, "identity");
    if (mounted) return;
    if (std::exchange(told, mounted.error().message) != mounted.error().message) Log("{}", told);
  }
}

// Logs what `doctor` finds wrong, beside the running agent.
std::jthread StartDoctor(const AgentOptions& options) {
  const doctor::Setup setup{options.data_dir, options.listen,
                            options.door.value_or(Endpoint{options.listen.ip, kDefaultDoorPort}),
                            options.dial_out, options.discovery};
  return std::jthread([setup](const std::stop_token& stop) {
    doctor::ExamineAtStart(setup, stop, [](const doctor::Finding& finding) {
      Log("doctor: {}. {}", finding.problem, finding.remedy);
    });
  });
}

}  // namespace

void AddUpVerb(CLI::App& app, int& exit_code) {
  auto words = std::make_shared<UpWords>();
  auto* up = app.add_subcommand("up", "run a node on this box, in the foreground");
  auto* config =
      up->add_option("--config", words->config,
                     "read flags from this file, a line NAME = VALUE for each; without it, no file is read");
  up->add_option("--data", words->data, "directory for persistent data (default /var/lib/homeostat)");
  up->add_option("--listen", words->listen,
                 "IP:PORT for all traffic between nodes and for the API (default 0.0.0.0:7700)");
  up->add_option("--advertise", words->advertise,
                 "IP:PORT that others use to reach this box (default: detected)");
  up->add_option("--door", words->doors,
                 "IP:PORT where client requests enter (default: the listen address, port 8080), or none; a "
                 "second one with port 443 or 8443 is for HTTPS (default: 443 beside 80, 8443 beside 8080)")
      ->allow_extra_args(false);
  up->add_option("--door-threads", words->door_threads,
                 "how many CPU cores the door may use (default: half of the box's, 8 at most)");
  up->add_option("--door-headers", words->door_headers,
                 "the maximum header size of a request or response, 16k to 256k (default: 64k)");
  up->add_option("--door-health", words->door_health,
                 "a PATH for a load balancer's health check, which the door answers with 200, and with 503 "
                 "while the box drains or shuts down");
  up->add_option("--acme", words->acme,
                 "URL of the certificate authority's directory for `tls: auto` (default: Let's Encrypt)");
  up->add_option("--trust-proxy", words->proxies,
                 "ADDRESS or NETWORK of proxies in front of the door: their X-Forwarded-For and similar "
                 "headers are passed on; those of other clients are dropped (repeatable)")
      ->allow_extra_args(false);
  up->add_option(
        "--proxy-protocol", words->proxy_protocol,
        "ADDRESS or NETWORK of load balancers that begin each connection with a PROXY header (repeatable)")
      ->allow_extra_args(false);
  up->add_option("--container-range", words->container_range,
                 "NETWORK from which this box takes a /16 for its containers (default: a private one that it "
                 "has no route to)");
  up->add_option(
      "--s3", words->s3,
      "IP:PORT where S3 clients reach the objects of `homeostat data` over plain HTTP (default: nowhere)");
  up->add_option("--data-quota", words->data_quota,
                 "the disk space that the object store may use, like 100g (default: no quota); the store "
                 "always leaves a tenth of the disk free, or 10 GB if that is less");
  up->add_option("--name", words->name, "the node's name (default: the advertised address)");
  up->add_option("--label", words->labels,
                 "KEY=VALUE, a node label for placement; replicas are spread across the values of the labels "
                 "zone, rack and host (repeatable)")
      ->allow_extra_args(false);
  auto* join =
      up->add_option("--join", words->join,
                     "join token, or - to read it from the standard input; or IP:PORT of any member, "
                     "for a box that was a member before (default: HOMEOSTAT_JOIN)");
  up->add_option("--join-file", words->join_file, "read the join token from this file");
  up->add_flag("--dial-out", words->dial_out,
               "for a box that accepts no inbound connections (NAT, a firewall): it is reached over "
               "connections that it keeps open to up to three other boxes");
  up->add_flag("--no-discovery", words->no_discovery,
               "turn off discovery of members on the local network (UDP multicast, port 7701)");
  up->add_flag("--allow-host-paths", words->allow_host_paths,
               "allow services to mount paths of this box; anyone who may deploy can then access its files");
  up->add_option("--work-user", words->work_user,
                 "NAME or UID:GID of the user that runs non-container services without a `user:` setting "
                 "(default: the agent's user)");
  up->add_flag("--log-json", words->log_json, "write logs as one JSON object per line");
  up->add_option("--syslog", words->syslog,
                 "forward the output of this box's replicas to a syslog receiver: tcp://HOST[:PORT] or "
                 "tls://HOST[:PORT]");
  up->add_option(
      "--syslog-ca", words->syslog_ca,
      "PEM file with the CA of the syslog receiver's certificate (default: the CAs that this box trusts)");
  up->add_option("--set", words->tunables, "NAME=VALUE of a tunable (repeatable)")->allow_extra_args(false);
  up->footer(TunablesHelp());
  up->callback([words, up, config, join, &exit_code] {
    Checker checker;
    if (config->count() > 0) checker.Read(words->config, *up);
    LogAsJson(words->log_json);
    if (checker.problems().empty()) AwaitDataDisk(DataDirOf(*words), words->config);
    AgentOptions options = Check(*words, checker);
    if (join->count() > 0 && words->join.empty())
      checker.Complain("--join", "it is empty; leave it out to form a new cluster");
    if (!checker.problems().empty()) {
      for (const std::string& problem : checker.problems())
        PrintError(fmt::format("homeostat: {}\n", problem));
      exit_code = 1;
      return;
    }
    options.replica_files = RaiseFileLimit();
    std::jthread checks;
    options.on_ready = [&checks, &options] {
      NotifyReady();
      if (!checks.joinable()) checks = StartDoctor(options);
    };
    bool removed = false;
    options.on_removed = [&removed] { removed = true; };
    if (const auto outcome = RunAgent(options); !outcome) {
      PrintError(fmt::format("homeostat: {}\n", outcome.error().message));
      exit_code = removed && std::getenv("NOTIFY_SOCKET") != nullptr ? kRemovedExit : 1;
    }
  });
}

}  // namespace hs

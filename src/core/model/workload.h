// Defines the specifications of services and stacks, and the status of their replicas.
//
// Plain values: no behaviour beyond comparison and naming.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/reason.h"
#include "base/time.h"
#include "core/model/answers.h"
#include "core/model/container.h"
#include "core/model/failures.h"

namespace hs {

enum class HealthKind : std::uint8_t { kNone, kHttp, kTcp, kCommand };

struct HealthCheck {
  HealthKind kind = HealthKind::kTcp;
  std::string path;  // the URL path of a kHttp check
  // The arguments of a kCommand check, which runs in the replica's environment.
  std::vector<std::string> command;
  Duration interval = 2s;
  Duration timeout = 2s;
  Duration start_period = 0s;  // Failures this soon after the start do not count.
  std::uint32_t retries = 3;   // consecutive failures that make a healthy replica unhealthy
  std::string host{};  // The Host header of a kHttp check; empty: the replica's address. It needs format 6.
  friend bool operator==(const HealthCheck&, const HealthCheck&) = default;
};

struct HttpRoute {
  std::string host;        // empty: any host
  std::string path = "/";  // Matches as a prefix.
  friend auto operator<=>(const HttpRoute&, const HttpRoute&) = default;
};

// Returns `first` followed by `more`.
inline std::vector<HttpRoute> AllRoutes(const std::optional<HttpRoute>& first,
                                        const std::vector<HttpRoute>& more) {
  std::vector<HttpRoute> all;
  if (first) all.push_back(*first);
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

// This value of RouteTls::certificate means that the certificate is obtained from an authority by ACME.
inline constexpr std::string_view kCertificateAuto = "auto";
// The HTTPS settings for the hosts of a service's routes.
struct RouteTls {
  // Either kCertificateAuto, or the name of a secret with certificate and key in PEM. Empty means plain HTTP
  // only.
  std::string certificate;
  std::uint32_t hsts_seconds = 0;  // the max-age of the HSTS header; 0: no header
  // The following fields need document format 3 (format.h).
  std::string dns;       // the DNS provider for ACME challenges; if empty, the door answers them
  std::string dns_keys;  // the secret with the DNS provider's settings, as lines of NAME=VALUE
  friend bool operator==(const RouteTls&, const RouteTls&) = default;
};

// The HTTP version that the reverse proxies use towards a service's replicas.
enum class HttpProtocol : std::uint8_t { kHttp1 = 0, kH2c = 1 };

// Limits each client address to `requests` requests in any `period`. Each box's proxy counts separately.
struct RateLimit {
  std::uint32_t requests = 0;  // 0: no limit
  Duration period{};
  friend bool operator==(const RateLimit&, const RateLimit&) = default;
};

// Redirects requests whose full URL, including scheme, host and query, matches a regular expression.
struct PatternRedirect {
  std::string match;  // empty: no redirect
  std::string to;     // The replacement for the matched text. $1 to $9 stand for the expression's groups.
  bool permanent = false;
  friend bool operator==(const PatternRedirect&, const PatternRedirect&) = default;
};

// The rules that the reverse proxies apply to one route's requests, such as logins, redirects and rate
// limits.
struct RouteRule {
  HttpRoute route;  // the service's route to which the rule applies
  // The basic-auth users, as NAME:HASH (model/route_rules.h). If the list is empty, no login is required.
  std::vector<std::string> users;
  // The client addresses and networks allowed, such as 10.0.0.0/8. An empty list allows all.
  std::vector<std::string> from;
  std::string strip;  // The prefix to remove from the path, or empty if there is none.
  std::string ask;  // The URL of a forward-auth service that admits each request, or empty if there is none.
  std::vector<std::string> ask_headers;  // the forward-auth response headers that the service gets
  std::string redirect;  // The redirect target, to which the path is appended, or empty if there is none.
  // The following fields need document format 4 (format.h).
  Duration timeout{};  // how long a replica may be silent during a request; 0: kAnswerTimeout
  RateLimit rate_limit{};
  PatternRedirect pattern_redirect{};
  // Response headers to set, sorted. An empty value removes the header.
  std::vector<std::pair<std::string, std::string>> headers{};
  // The following fields need document format 6.
  std::vector<std::string> deny{};  // The client addresses and networks refused, even if `from` has them.
  std::uint16_t port = 0;           // the container's port for this route; 0: ContainerSpec::port
  bool access_log = false;
  std::string error_page{};  // the HTML for the door's own 502, 503 and 504; empty: a line of text
  friend bool operator==(const RouteRule&, const RouteRule&) = default;
};

struct PublishedPort {
  std::uint16_t port = 0;  // the port on which the door listens
  bool http = false;       // Set by `app_protocol: http`. Otherwise the port's bytes are forwarded unchanged.
  // The following fields need document format 2 (format.h).
  std::uint16_t target = 0;  // the container's port; 0: the port assigned to the replica
  std::string address;       // the box's address to listen on; empty: the door's address
  bool udp = false;
  // With `mode: host`, the port leads directly to the replica on each box that has one.
  bool on_host = false;
  bool header = false;  // connections begin with a PROXY header, which names the client
  friend auto operator<=>(const PublishedPort&, const PublishedPort&) = default;
};

// A port mapping for calls between services: connections to `port` reach the container's port `target`.
struct InnerPort {
  std::uint16_t port = 0;  // the port that callers dial
  std::uint16_t target = 0;
  friend auto operator<=>(const InnerPort&, const InnerPort&) = default;
};

struct Constraint {
  std::string label;  // node.labels.KEY, node.hostname or node.id, as Compose writes them
  std::string value;
  bool equal = true;  // If false, the label must differ from `value`.
  friend auto operator<=>(const Constraint&, const Constraint&) = default;
};

struct Resources {
  std::uint32_t cpu_millicores = 0;  // 0: nothing reserved
  std::uint64_t memory_bytes = 0;
  friend bool operator==(const Resources&, const Resources&) = default;
};

// The signal by which a service is autoscaled.
enum class ScaleTarget : std::uint8_t {
  // The autoscaler learns a replica's capacity, and keeps the response time near its value without load.
  kAutomatic = 0,
  kInFlight = 1,  // The target is a number of requests in flight for each replica.
  kCpu = 2,       // The target is a fraction of each replica's CPU reservation, or else of one core.
  kMetric = 3,    // `value` is the target of the app's own metric for each replica.
  // The target is a number of bus messages a second for each replica. It needs document format 3.
  kSubject = 4,
};

// The bounds and the default of x-scale's `safety`.
inline constexpr std::uint32_t kSafetyMin = 1;
inline constexpr std::uint32_t kSafetyDefault = 50;
inline constexpr std::uint32_t kSafetyMax = 100;

// The autoscaling settings (x-scale). A service without them has a fixed number of replicas.
struct ScaleSpec {
  // With 0, an idle service sleeps (core/model/sleep.h), which needs document format 4.
  std::uint32_t min = 1;
  std::uint32_t max = 1;  // a hard limit; at least `min`
  // In a network partition, each side stays within its share of `max`, even if that is below `min`.
  bool strict = false;
  ScaleTarget target = ScaleTarget::kAutomatic;
  double value = 0;                      // the set point of `target`; above 0 unless kAutomatic
  std::string metric;                    // the Prometheus metric for kMetric, or the subject for kSubject
  std::string metric_path = "/metrics";  // the URL path that is scraped for kMetric
  // Ranges from kSafetyMin (cheapest) to kSafetyMax (safest), or is 0 if not given. It needs document format
  // 3.
  std::uint32_t safety = 0;
  // With `min` 0, the idle time before the service sleeps. 0: kSleepIdleDefault. It needs format 4.
  Duration idle{};
  friend bool operator==(const ScaleSpec&, const ScaleSpec&) = default;
};

// Only a service with x-scale.min 0 has a state other than kAwake.
enum class SleepState : std::uint8_t {
  kAwake = 0,
  kAsleep = 1,
  kQueued = 2,  // The service should wake, and waits for its turn or for capacity.
  kFailed = 3,  // The service fails to start, so requests do not wait for it.
};

// x-singleton: how a service of one replica behaves in a network partition.
enum class Singleton : std::uint8_t {
  kNone = 0,     // Not set; behaves as kRunBoth.
  kRunBoth = 1,  // Each side runs a replica, and one remains after the partition.
  kPause = 2,    // Only a side with more than half of the boxes runs the service.
  kFence = 3,    // Only the holder of a lease in etcd runs the service. It needs document format 3.
};

inline constexpr std::uint64_t kUnlimited = ~std::uint64_t{0};

// A limit of the kernel on each process of a replica (setrlimit(2)).
struct Ulimit {
  std::string name;  // the name in Compose, such as nofile or nproc
  std::uint64_t soft = 0;
  std::uint64_t hard = 0;  // The hard limit, which is at least the soft limit.
  friend bool operator==(const Ulimit&, const Ulimit&) = default;
};

inline constexpr std::uint32_t kPriorityMax = 1000;
inline constexpr std::uint32_t kPriorityDefault = 500;

// A network that a service is on. Services without a common one do not reach each other.
struct NetworkUse {
  std::string name;                  // unique in the cluster: STACK_NAME, or an external network's name
  std::vector<std::string> aliases;  // Additional DNS names of the service on this network.
  bool internal = false;             // Containers on this network cannot reach hosts outside the cluster.
  // 0 selects the MTU of the box's default route. Other values need document format 3.
  std::uint16_t mtu = 0;
  bool ipv6 = false;  // Containers reach the outside by IPv6 too. It needs document format 3.
  friend bool operator==(const NetworkUse&, const NetworkUse&) = default;
};

// The resource limits that the kernel enforces on a replica. 0 means no limit.
struct Limits {
  std::uint32_t cpu_millicores = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t pids = 0;
  friend bool operator==(const Limits&, const Limits&) = default;
};

enum class DependencyCondition : std::uint8_t { kStarted = 0, kHealthy = 1, kCompleted = 2 };

struct Dependency {
  std::string service;  // The dependency's name, which is unique in the cluster.
  DependencyCondition condition = DependencyCondition::kStarted;
  bool optional = false;  // Set by `required: false` in the compose file.
  bool restart = false;   // The service restarts whenever this dependency does.
  friend bool operator==(const Dependency&, const Dependency&) = default;
};

enum class RestartWhen : std::uint8_t { kAlways = 0, kOnFailure = 1, kNo = 2 };

struct RestartPolicy {
  RestartWhen when = RestartWhen::kAlways;
  std::uint32_t max_attempts = 0;  // 0: unlimited
  Duration delay = 0s;
  Duration window = 0s;  // how long a replica must run for its start to count as successful
  friend bool operator==(const RestartPolicy&, const RestartPolicy&) = default;
};

enum class UpdateOrder : std::uint8_t { kAutomatic = 0, kStartFirst = 1, kStopFirst = 2 };
enum class UpdateFailure : std::uint8_t { kPause = 0, kRollback = 1, kContinue = 2 };

struct UpdatePolicy {
  // kAutomatic starts the new replica first, unless two replicas must not overlap.
  UpdateOrder order = UpdateOrder::kAutomatic;
  std::uint32_t parallelism = 0;  // The number of replicas updated at a time. 0 means 1.
  Duration delay = 0s;  // The pause between a new replica becoming healthy and the start of the next replica.
  Duration monitor = 0s;  // how long a new replica must stay healthy to count as updated
  UpdateFailure on_failure = UpdateFailure::kPause;
  std::uint32_t failures_permille = 0;  // the share of the wanted replicas that may fail
  friend bool operator==(const UpdatePolicy&, const UpdatePolicy&) = default;
};

// What happens when a run is due and the one before has not ended.
enum class Overlap : std::uint8_t {
  kSkip = 0,     // the run that is due is left out
  kReplace = 1,  // the previous run is stopped
};

// The schedule (x-cron) of a service that runs to completion at each scheduled time.
struct CronSpec {
  std::string schedule;   // in crontab(5) syntax: five fields, or @daily and the like
  std::string zone;       // the time zone, such as Europe/Berlin; empty: UTC
  std::string zone_rule;  // `zone` as a POSIX TZ string, with its daylight saving rules
  Overlap overlap = Overlap::kSkip;
  // A run that lasts longer is stopped, and counts as failed. 0: no limit. It needs document format 6.
  Duration timeout{};
  friend bool operator==(const CronSpec&, const CronSpec&) = default;
};

// Backup retention by calendar periods in UTC. For each of the last N hours, days and so on that have
// backups, the newest backup is kept.
struct KeptPeriods {
  std::uint32_t hourly = 0;
  std::uint32_t daily = 0;
  std::uint32_t weekly = 0;
  std::uint32_t monthly = 0;
  std::uint32_t yearly = 0;
  friend bool operator==(const KeptPeriods&, const KeptPeriods&) = default;
};

// The backup settings (x-copies) of a volume. Backups are stored as objects.
struct BackupPlan {
  std::string volume;       // The volume's name, which is unique in the cluster.
  Duration every = 0s;      // the interval between backups; above 0
  std::uint32_t keep = 0;   // how many backups are kept; 0: kBackupsKept
  std::uint32_t boxes = 0;  // The number of boxes that store each backup. 0 means 2.
  // The command that runs in the replica and writes a dump to standard output. If it is empty, the files are
  // archived while the service is stopped.
  std::vector<std::string> by;
  // The command that runs in the replica and replaces its data with the dump on standard input.
  std::vector<std::string> back;
  // The off-site destination: s3://BUCKET/PREFIX, a folder of the box, or restic:REPOSITORY (format 5). Empty: none.
  std::string outside;
  std::string keys;  // the secret with the credentials for `outside`
  // How long the volume's box must be gone before the newest backup is restored elsewhere. 0: kReturnAfter.
  Duration after = 0s;
  // The interval between backup tests. 0 selects the default schedule, and other values need document format
  // 3.
  Duration test_every = 0s;
  // A database kind, such as postgres, whose built-in dump and restore commands are used. It needs document
  // format 4.
  std::string dump;
  bool test_never = false;  // Set by `test: never`, which turns off backup tests. It needs document format 5.
  // Set by `stop: false`, which backs up the files while the service runs. It needs document format 5.
  bool keeps_running = false;
  KeptPeriods periods = {};  // The retention by calendar periods. It needs document format 5.
  friend bool operator==(const BackupPlan&, const BackupPlan&) = default;
};
inline constexpr std::uint32_t kBackupsKept = 7;
inline constexpr std::string_view kResticPrefix = "restic:";
// Returns whether the backups go to a restic repository. The cluster then stores none itself.
inline bool UsesRestic(const BackupPlan& plan) { return plan.outside.starts_with(kResticPrefix); }
// The default time that a volume's box must be absent before a backup is restored on another box
// (BackupPlan::after). It is long enough for a reboot, since a box that returns has newer data than any
// backup.
inline constexpr Duration kReturnAfter = 5min;

// Says whether the replicas are numbered for {{.Task.Slot}}, and whether they count from 0 or 1
// (core/intent/numbers.h).
enum class Numbering : std::uint8_t { kNone = 0, kFromOne = 1, kFromZero = 2 };

// Identifies the numbered service (db) to which a slot (db-1) belongs.
struct NumberedSet {
  // The numbered service's cluster-wide name. It is empty unless this spec is one of its numbered replicas.
  std::string name;
  std::string name_in_file;
  // The service's networks, with the aliases that resolve to all its numbered replicas.
  std::vector<NetworkUse> networks;
  friend bool operator==(const NumberedSet&, const NumberedSet&) = default;
};

// The host name and address that a replica inherits from its predecessor (core/intent/identities.h).
struct ReplicaIdentity {
  std::string hostname;  // Applies unless the compose file sets a hostname. Empty means the replica's name.
  // The IPv4 address in host byte order. If it is 0, the replica's box chooses an address.
  std::uint32_t address = 0;
  friend bool operator==(const ReplicaIdentity&, const ReplicaIdentity&) = default;
};

struct ServiceSpec {
  std::string name;  // unique in the cluster
  std::vector<std::string> command;
  std::vector<std::pair<std::string, std::string>> environment;  // The list is sorted by name.
  std::string working_dir;                                       // empty: the replica's own directory
  std::string user;  // If empty, the replica runs as the agent's user.
  Digest bundle;     // The archive with the service's files, or zero if there is none.
  std::vector<PublishedPort> ports;
  std::optional<HttpRoute> http;
  HealthCheck health;
  std::string stop_signal = "SIGTERM";
  Duration stop_grace = 10s;
  std::uint32_t replicas = 1;
  Resources reserve;
  std::vector<Constraint> constraints;
  std::optional<ScaleSpec> scale;  // If unset, the count is fixed at `replicas`.
  // From 0 to kPriorityMax. In a shortage, higher priorities keep their replicas.
  std::uint32_t priority = kPriorityDefault;
  bool movable = true;                     // false: a healthy replica is never moved for balance
  Singleton singleton = Singleton::kNone;  // Unless this is kNone, `replicas` is 1 and `scale` is unset.
  // The following fields need document format 2 or later (core/model/format.h). Each is listed in
  // core/model/fields.cc.
  std::vector<Ulimit> ulimits;             // The list is sorted by name.
  std::string short_name;                  // the service's name within its stack; empty: the same as `name`
  std::optional<ContainerSpec> container;  // Unset if the service is a plain process.
  std::vector<Mount> mounts;
  // The service's networks, sorted by name. Without any, it reaches no other service by name.
  std::vector<NetworkUse> networks;
  // One of host, none or service:NAME. If it is empty, the service uses its list of networks.
  std::string network_mode;
  Limits limits;
  std::vector<Dependency> depends_on;
  RestartPolicy restart;
  bool global = false;  // one replica on each box that the constraints allow
  UpdatePolicy update;
  UpdatePolicy rollback;  // Replaces `update` while a failed version is rolled back.
  // A hash of the versions of the dependencies with `restart: true` and, if the service uses the bus, of its
  // bus secret. A change of any of them thus restarts this service. intent/versions.h fills it in.
  std::uint64_t follows = 0;
  RouteTls tls;                  // Applies to all routes.
  std::uint32_t generation = 0;  // counts the restarts that people asked for: a change replaces all replicas
  std::vector<HttpRoute> more_routes;  // the routes in addition to `http`, which must then be set; sorted
  std::optional<CronSpec> cron;
  // With `cron`, this is the current run's due time in Unix milliseconds. intent/versions.h fills it in.
  std::uint64_t run = 0;
  std::vector<BackupPlan> copies;  // The list is sorted by volume.
  // The list is sorted by route, and has at most one rule for each route.
  std::vector<RouteRule> route_rules;
  std::vector<InnerPort> inner_ports;  // The list is sorted by port, and has at most one entry for each port.
  // The following fields need document format 3 (format.h).
  // If 1, the service's volumes are mirrored on a second box (core/model/mirror.h).
  std::uint32_t survive = 0;
  bool bus = false;         // The service may use the message bus, and gets NATS_URL.
  bool bus_events = false;  // With `bus`, the service may subscribe to the cluster's events.
  bool dnsrr = false;       // The service's name resolves to its replicas, not to a virtual IP.
  HttpProtocol http_protocol = HttpProtocol::kHttp1;
  std::string sticky;  // the cookie that keeps a client with one replica; empty: there is none
  // The following fields need document format 4 (format.h).
  OutlierPolicy outliers;
  Numbering numbering = Numbering::kNone;
  std::string ipv4_address{};  // the single replica's fixed address; empty: the cluster chooses
  bool compress = false;  // Responses are compressed for clients that accept it. It needs document format 6.
  // The following fields are computed. They are not stored, and do not affect the version's hash.
  NumberedSet set{};
  // The replica's fixed host name and address. It is filled in only when a replica is started.
  ReplicaIdentity identity{};
  friend bool operator==(const ServiceSpec&, const ServiceSpec&) = default;
};

// Returns the hash that identifies a version. It leaves out what changes no process: the replica count,
// scaling, priority, behaviour in a partition, and routes.
SpecHash HashOf(const ServiceSpec& spec);

// Returns the archives that a box needs to start a replica: the service's files, the image's layers, and
// mounted files. The list is sorted.
std::vector<Digest> CodeOf(const ServiceSpec& spec);

struct StackSpec {
  std::string name;
  std::vector<ServiceSpec> services;  // The list is sorted by name.
  friend bool operator==(const StackSpec&, const StackSpec&) = default;
};

enum class ReplicaState : std::uint8_t {
  kPreparing = 0,  // The replica waits for its files or for a port.
  kStarting = 1,   // process runs, has never been healthy
  kRunning = 2,    // has been healthy since its last start
  kBackoff = 3,    // exited; will be started again
  kDraining = 4,   // gets no new requests, and has not been signalled yet
  kStopping = 5,   // asked to stop
  kDone = 6,       // The replica has completed, or its restart policy forbids another start.
};

enum class Health : std::uint8_t { kUnknown = 0, kHealthy = 1, kUnhealthy = 2 };

enum class MemoryKill : std::uint8_t {
  kAtLimit = 0,   // the kernel killed a process of the replica at its mem_limit
  kEvicted = 1,   // the agent killed the replica, since the box was short of memory
  kByKernel = 2,  // the kernel killed a process of the replica, since the box was out of memory
};

// The out-of-memory kills of one replica since it was placed on its box.
struct MemoryKills {
  std::uint32_t count = 0;
  WallMs last_ms = 0;
  MemoryKill last = MemoryKill::kAtLimit;
  friend bool operator==(const MemoryKills&, const MemoryKills&) = default;
};

struct ReplicaStatus {
  ReplicaId id;
  std::string service;
  SpecHash spec;
  ReplicaState state = ReplicaState::kPreparing;
  Health health = Health::kUnknown;
  Endpoint address;  // where the replica's own node reaches it; port 0 until one is assigned
  std::uint32_t pid = 0;
  std::uint32_t restarts = 0;
  WallMs since_ms = 0;  // when the replica entered `state`
  // Says why the replica is not healthy. For a healthy replica it is empty, unless the replica listens on the
  // wrong port or address.
  std::string last_error;
  ReasonCode error_code = ReasonCode::kNone;
  OutlierStatus outlier{};
  MemoryKills memory_kills = {};
  CrashSeries crashes{};
  HangAction hang = HangAction::kNone;
  // The service version that this replica replaced, and to which it may be rolled back if it fails to start
  // (core/model/way_back.h). It is zero if such an automatic rollback is not possible.
  SpecHash replaced = {};
  // True if this replica failed to start, has no running process, and left the previous version's data
  // unmodified. A rollback to the previous version is then safe.
  bool data_unchanged = false;

  void SetError(std::string error, ReasonCode code = {}) {
    last_error = std::move(error);
    error_code = code;
  }
  friend bool operator==(const ReplicaStatus&, const ReplicaStatus&) = default;
};

// Returns the service's name in its compose file.
inline const std::string& NameInFile(const ServiceSpec& spec) {
  return spec.short_name.empty() ? spec.name : spec.short_name;
}

inline bool HasSucceeded(const ReplicaStatus& status) {
  return status.state == ReplicaState::kDone && status.health == Health::kHealthy;
}
inline bool IsServing(const ReplicaStatus& status) {
  return status.state == ReplicaState::kRunning && status.health == Health::kHealthy;
}
inline bool IsEjected(const ReplicaStatus& status) { return status.outlier.state == OutlierState::kEjected; }
// Returns whether the replica is known not to be healthy. A replica just adopted by a restarted agent is
// neither healthy nor ailing.
bool IsAiling(const ReplicaStatus& status);

// Returns whether a box that is cut off stops the service, so that another box may take over.
inline bool StopsInCut(const ServiceSpec& spec) {
  return spec.singleton == Singleton::kPause || spec.singleton == Singleton::kFence;
}

// Returns the replica's display name, such as web-3fa9c1de.
std::string ReplicaName(const std::string& service, ReplicaId id);
// Returns the service in a replica's display name: web for web-3fa9c1de. The result is empty if `name` has
// another form.
std::string_view ServiceOfReplica(std::string_view name);

const char* ToString(ScaleTarget target);   // Returns "automatic", "in-flight", "cpu", "metric" or "subject".
const char* ToString(Singleton singleton);  // Returns "none", "run-both", "pause" or "fence".
const char* ToString(ReplicaState state);
const char* ToString(Health health);

}  // namespace hs

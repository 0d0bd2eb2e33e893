// HAProxy's configuration as a pure function of the door table.
//
// Intuition: every node runs the same two-storey house. The upper floor is the door: frontends where people's
// requests enter, and one backend b_SERVICE per service with a server per other node and one for this node.
// The lower floor is the inbound listener: other nodes' doors enter there over mutual TLS, this node's door
// over a socket of its own, and in_SERVICE holds this node's own replicas only. So one place knows how much
// each replica has to do: there are the limit, the queue and the classes (docs/internals/CONTROL.md, Overload). Where all
// replicas of a service are here, people's requests go straight to the lower floor.
// t_SERVICE and int_SERVICE are the same for plain TCP, without limits.
//
// Invariants:
//  1. Text from outside (names, hosts, paths) is checked against a small alphabet before it gets into a
//     line; what does not fit is left out and named in Problems().
//  2. Services differ by backends, hence a reload; servers and routes differ only by run-time commands
//     (commands.h). ShapeOf() is what is left when those are taken out: equal shapes need no reload.
//  3. Only ready servers are rendered: a fresh worker knows nothing of the ones that drain or are down.
//
// The service travels between nodes as the TLS ALPN name, not as SNI: HAProxy checks the peer's certificate
// against the SNI it sends, and a node's certificate names the node, not the services it happens to run. Does
// not read files, does not talk to HAProxy.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/reason.h"
#include "core/model/door.h"

namespace hs {

// What HAProxy's workers become: they parse what strangers send. Files are read and ports are opened before that, by root,
// and so are those of a reload. A worker then sees nothing but DoorConfig::dir, and may read no file there.
struct WorkerUser {
  std::uint32_t uid = 0;  // 0: it stays what the agent is
  std::uint32_t gid = 0;
};

struct DoorConfig {
  std::string dir;  // absolute; holds everything below, for root (and the workers' group to enter)
  std::string binary = "haproxy";   // a path, or a name to look up in PATH
  Endpoint door;                    // port 0: no door, only the inbound listeners
  IpAddress inbound_ip;             // where other nodes' doors enter
  std::uint16_t inbound_first = 0;  // first port tried for the inbound listeners: the advertised port + 1
  std::string certificate_pem;      // absolute path: certificate and key in one file
  std::string ca_pem;               // absolute path
  // Larger serves more at once and needs two descriptors and up to 160 KB each when busy.
  std::uint32_t connections_max = 8000;
  std::uint32_t threads = 1;  // larger: more than one core for traffic; about 4 MB each
  // To another box, its handshake included. A box that is cut off is left when its silence is noticed. Where this ends
  // earlier, a door that is short of CPU throws away handshakes half done, begins them again, and serves nobody.
  Duration connect_timeout = 4s;
  Endpoint tls_door;       // port 0: no HTTPS
  std::string sites_mark;  // of the certificates in SitesPath: others, another mark; empty: there are none
  // Addresses and networks (10.0.0.0/8) whose word of the client is passed on.
  std::vector<std::string> trusted_proxies;
  std::vector<std::string> proxy_protocol{};  // those whose connections begin with a PROXY header
  WorkerUser worker{};
  std::string node{};             // this node's id, in hex
  std::uint32_t headers_kb = 64;  // of a request or an answer, at most; larger costs CPU for each request
  IpAddress advertised{};         // this box's address, as other boxes know it
  std::string health_path{};      // for a load balancer's check; empty: none
  std::string confined_range{};  // of this box's containers that have only `internal` networks: 10.80.64.0/18
};

// Ports of the inbound listeners, known before joining since other nodes are told.
struct DoorPorts {
  std::uint16_t http = 0;
  std::uint16_t tcp = 0;
  friend bool operator==(const DoorPorts&, const DoorPorts&) = default;
};

// One place of a published port or of the door itself.
struct DoorBind {
  Endpoint endpoint;
  std::string owner;   // for people: "the door", "service web"
  Reason reason = {};  // of the error when the port cannot be had
  friend auto operator<=>(const DoorBind&, const DoorBind&) = default;
};

// File names inside DoorConfig::dir.
std::string ConfigPath(const DoorConfig& config);
std::string RoutesPath(const DoorConfig& config);
std::string RefusalPath(const DoorConfig& config);
std::string RemovedPath(const DoorConfig& config);
std::string BoxesPath(const DoorConfig& config);
std::string RoomsPath(const DoorConfig& config);
std::string SitesPath(const DoorConfig& config);  // the list of certificates
std::string AcmePath(const DoorConfig& config);   // maps of hosts: see sites.h
std::string SecurePath(const DoorConfig& config);
std::string HstsPath(const DoorConfig& config);
std::string OwnSocketPath(const DoorConfig& config);
std::string MasterSocketPath(const DoorConfig& config);
std::string PidPath(const DoorConfig& config);
std::string RequestLogPath(const DoorConfig& config);  // a Unix datagram socket, see telemetry.h

// A path in DoorConfig::dir as a worker has to name it.
std::string SeenByWorker(const DoorConfig& config, const std::string& path);
// Lines of a global section that make workers what they are; none where they stay what the agent is.
std::string RenderWorker(const DoorConfig& config);
// A line of a global section: TLS handshakes use only curves that are quick. Others take up to 20 times as long, and a
// machine's OpenSSL may prefer these.
std::string RenderCurves();
// A global line for a HAProxy that never uses its HTTP client. Without it, each start, check and reload spends 0.1 s on
// loading the system's CAs for that client.
inline constexpr const char* kUnusedHttpClient = "  httpclient.ssl.verify none\n";

// A door with more services than this saves work for each service: see SharesRules and DoorTelemetry.
inline constexpr std::size_t kManyDoorServices = 32;
// Words of a bind line for a socket that workers connect to, and nobody else.
std::string WorkersOnly(const DoorConfig& config);

// A socket by which HAProxy passes requests to itself: the address of a server, and a bind line without its indentation.
// `name` has at most 7 characters, since the paths of sockets are short.
std::string InnerSocket(const DoorConfig& config, std::string_view name);
std::string InnerBind(const DoorConfig& config, std::string_view name);

// The whole configuration. Binds in `taken` (held by some other program) are left out.
std::string RenderConfig(const DoorTable& table, const DoorConfig& config, const DoorPorts& ports,
                         const std::set<Endpoint>& taken = {});

// Every address of a box has two families, which are bound one by one: the same port of the other one. None for
// a single address.
std::optional<Endpoint> OtherFamily(const Endpoint& endpoint);

// The address as a bind line names it.
std::string BindText(const Endpoint& endpoint);

// The lines for a place that `bound` has, also with the same port of the other family, unless `bound` has that already:
// some other program may have it. `words` follow each address.
std::string BindLines(const Endpoint& endpoint, std::set<Endpoint>& bound, std::string_view words = "");

// For a port whose connections begin with a PROXY header: what follows its binds. The header is sent to a frontend of
// this process, which takes it for the connection's first bytes, so it crosses boxes inside of the connection.
// `further`: the lines of that frontend.
std::string RenderHeader(const DoorConfig& config, const std::string& name, std::string_view further);

// Services whose names can be in a configuration.
std::vector<const DoorService*> Usable(const DoorTable& table);

// What the table asks to bind on the door's address.
std::vector<DoorBind> DoorBinds(const DoorTable& table, const DoorConfig& config);

// Host and longest path prefix -> the service's backend: b_SERVICE, or in_SERVICE where all its replicas are here, with
// @RULE behind it where the route has one (rules.h). Keys are HOST/PREFIX/ with * for any host.
using Routes = std::map<std::string, std::string>;
Routes RoutesOf(const DoorTable& table);
std::string InternalRoute(const std::string& service);  // a key that each service has
std::string RenderRoutes(const Routes& routes);

// Nodes that the inbound listeners turn away: id in hex, as the certificate has it -> why. A map of HAProxy's
// like the routes, so that it changes without a reload.
Routes RemovedOf(const DoorTable& table);

// Addresses from which a request may claim more urgency than usual: of boxes with replicas, since those are
// who asks for other services. A map as well.
Routes BoxesOf(const DoorTable& table);

// How many requests may wait for a service's replicas on this node: service -> number. Moved at run time;
// what is not in it has kRoomAtFirst.
Routes RoomsOf(const DoorTable& table);

// What in the table cannot be served and is left out, in words.
std::vector<Condition> Problems(const DoorTable& table, const DoorConfig& config);

// The raw answer of an inbound listener that could not serve; the asking door tries elsewhere or turns it
// into a 503.
std::string RenderRefusal(
    std::string_view body = "no replica of this service can answer here now: try again\n");

// A word of a configuration line or of a run-time command: blanks, quotes and the like are escaped.
std::string EscapeWord(const std::string& word);

inline constexpr std::size_t kDoorNameMax = 200;  // an ALPN name has at most 255 bytes
// Letters, digits, '.', '_' and '-': nothing that could end a word or a line.
bool IsSafeName(const std::string& name);

}  // namespace hs

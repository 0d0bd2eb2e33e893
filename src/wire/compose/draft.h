// A service while it is being read, and the keys of its parts. Internal to compose/.
//
// Each part of a service (ports, volumes, networks, ...) has a file that reads its keys. It returns a table of keys and
// what to do with each; service_reader.cc joins the tables. All write to one Draft.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "wire/compose/guards.h"
#include "wire/compose/reader.h"

namespace hs::compose {

inline constexpr Duration kDay = 24h;  // no pause or time limit is longer

struct VolumeDeclaration {
  MountKind kind = MountKind::kVolume;  // or another one: what its options make of it
  std::string source;
  std::uint64_t size_bytes = 0;
  // kNetwork, as in Mount.
  std::string type;
  std::string device;
  std::string options;
  std::string login;  // options with passwords
  std::optional<BackupPlan> copies;
  Spot spot;
  bool external = false;
};

struct NetworkDeclaration {
  std::string name;  // `host` and `none` are Docker's own
  bool internal = false;
  std::uint16_t mtu = 0;
  bool ipv6 = false;
  bool of_lan = false;  // with Docker its containers would be on the box's own network
};

// Of `configs` and `secrets`.
struct FileDeclaration {
  std::string name;                 // unique in the cluster
  bool external = false;            // kept by the cluster already
  std::string path;                 // relative to the project's directory
  std::optional<std::string> text;  // instead of a path
  Spot spot;
};

// What a service can refer to. By the names in the file.
struct Project {
  std::string stack;
  std::map<std::string, VolumeDeclaration> volumes;
  std::map<std::string, NetworkDeclaration> networks;
  std::map<std::string, FileDeclaration> configs;
  std::map<std::string, FileDeclaration> secrets;
  std::map<std::string, std::string> services;    // to ServiceSpec::name
  std::map<std::string, std::string> disabled;    // services left out, to a profile that has them
  std::map<std::string, std::string> containers;  // container_name, to the service as written
  Middlewares middlewares;                        // of all services
};

// A folder or file beside the compose file that is mounted.
struct Folder {
  std::size_t mount = 0;  // index in ServiceSpec::mounts
  std::string path;       // relative to the project's directory
  Spot spot;
  bool file = false;
  bool data = false;  // a file that services write, unless they mount it read-only
  std::optional<BackupPlan> copies = {};
};

struct Draft {
  Draft(Reader& the_reader, const Project& the_project) : reader(the_reader), project(the_project) {}

  Reader& reader;
  const Project& project;
  ServiceSpec spec;
  std::string name;        // as written
  bool container = false;  // runs from an image
  ImageSource image;
  std::optional<BundleSource> bundle;
  std::vector<Folder> folders;
  std::vector<std::string> memory_volumes;  // as written, once for each mount of a volume of type tmpfs
  std::vector<ContentSource> contents;
  std::vector<PreloadSource> preloads;
  std::vector<SecretSource> secrets;
  std::vector<std::pair<std::string, std::string>> labels;
  std::vector<std::pair<std::string, Spot>> templates;  // variables with {{ }}; empty: the hostname
  std::map<std::string, std::string> variables;         // of `environment`, in the end also of `env_file`
  std::vector<std::string> unset_variables;             // names alone in `environment` that have no value
  std::optional<Spot> env_file;
  std::vector<std::string> aliases;                        // further names on all its networks
  std::vector<std::string> addresses;                      // that it would have with Docker
  std::vector<std::pair<std::string, std::string>> links;  // service as written, alias
  std::vector<std::pair<std::string, bool>> volumes_from;  // service as written; only to read

  // Where each thing was said that others must not say too, or that is checked at the end.
  std::vector<std::pair<PublishedPort, Spot>> ports;
  std::optional<Spot> http;
  bool x_http = false;            // not from labels
  std::vector<HttpRoute> closed;  // of labels that doors cannot follow
  std::optional<Spot> socket;     // Docker's, which is not there
  std::optional<Spot> health;
  std::optional<Spot> health_host;                         // where x-health asks for the route's host
  std::optional<Spot> nvidia;                              // `runtime`, where it asks for GPUs
  std::vector<std::pair<std::string, Spot>> dependencies;  // ServiceSpec::name of each
  std::optional<Spot> replicas;
  std::optional<Spot> survive;
  std::optional<Spot> ipv4_address;
  bool restart_given = false;
  bool priority_given = false;
  std::uint16_t exposed = 0;   // the first port of `expose`
  std::int64_t cpu_quota = 0;  // microseconds of each period; 0: no limit
  std::int64_t cpu_period = 100'000;

  // A text that may be left out. A variable may leave nothing of it, which is the same for a container.
  std::optional<std::string> Given(const Spot& spot) const;

  // A problem, and nothing, for a name that no service has.
  std::optional<std::string> ServiceNamed(const Spot& spot, const std::string& written) const;
};

template <typename T, typename U>
void Set(const std::optional<T>& from, U& to) {
  if (from) to = static_cast<U>(*from);
}

using KeyTable = std::vector<Reader::Handler>;

KeyTable EnvironmentKeys(Draft& draft);  // environment, env_file
KeyTable PortKeys(Draft& draft);         // ports, expose
KeyTable HealthKeys(Draft& draft);       // healthcheck, x-health
KeyTable LifeKeys(Draft& draft);         // depends_on, restart, deploy, ...
KeyTable NetworkKeys(Draft& draft);      // networks, network_mode, links, dns, ...
KeyTable MountKeys(Draft& draft);        // volumes, tmpfs, configs, secrets: containers only
KeyTable ContainerKeys(Draft& draft);    // image, build, cap_add, ...: containers only
KeyTable DeviceKeys(Draft& draft);       // devices, gpus, runtime: containers only
KeyTable HostKeys(Draft& draft);         // network_mode, hostname, dns, ...: containers only
KeyTable LimitKeys(Draft& draft);        // cpus, mem_limit, ...: containers only

// Once the routes are known.
void FinishHealth(Draft& draft);

// Mail and web servers need their clients' addresses, which a published port hides.
void WarnOfHiddenClients(Draft& draft);

// Numbers for the ports that the file publishes without one. The same file always gets the same.
void GivePorts(Reader& reader, const std::string& stack, std::vector<Draft>& drafts);

// Reads `env_file`, once `environment` is known.
void FinishEnvironment(Draft& draft);

void ReadBuild(Draft& draft, const Spot& spot);

// deploy.resources.
void ReadResources(Draft& draft, const Spot& spot);

// deploy.resources.reservations.devices.
void ReadReservedDevices(Draft& draft, const Spot& spot);
// Once the variables are known.
void FinishDevices(Draft& draft);

// One more; the same once.
void AddRoute(Draft& draft, const Spot& spot, HttpRoute route);
// Of one of its routes. Several for one route count together. False: they contradict one another.
bool AddRule(Draft& draft, RouteRule rule);
// `ports`: the container ports that routes name, in the order of the file. The last one is the service's port.
void SetRoutePorts(Draft& draft, const std::vector<std::pair<HttpRoute, std::uint16_t>>& ports);
// `name`: of the cookie; empty: one that no other service has.
void SetStickyCookie(Draft& draft, const Spot& spot, const std::string& name);
// Once the routes of all services are known: no wider route leads to what is closed.
void CloseRoutes(std::vector<Draft>& drafts);
// A container that says no port, and is asked who may come in, listens where it is asked.
void GiveAskedPorts(std::vector<Draft>& drafts);
// A number, or 0.
std::uint16_t PortIn(const std::string& text);
// Published ports lead around the rules of routes.
void WarnOfOpenPorts(Draft& draft);

// Names the secret of a self-signed certificate after the service's hosts, once its routes are final.
void NameSelfSignedSecret(Draft& draft);

// Warns of a host that is empty or lacks a part, as an empty variable leaves it.
void WarnOfIncompleteHost(Reader& reader, const Spot& spot, const std::string& host);
void ReadHttp(Draft& draft, const Spot& spot);  // x-http

// Traefik's rules for a host and a path become routes of the service, but for those behind a guard (guards.h).
void ReadRouteLabels(Draft& draft, const Spot& spot);
void WarnOfOtherLabels(Reader& reader, const std::vector<KeyValue>& labels);
// What the labels of a service define for all.
void ReadMiddlewares(Reader& reader, const YamlNode& service, Middlewares& middlewares);
// VIRTUAL_HOST, which is for nginx-proxy, is a route too. `spot`: the service.
void ReadRouteVariables(Draft& draft, const Spot& spot);

// An absolute path of a URL, without spaces.
std::optional<std::string> UrlPath(Reader& reader, const Spot& spot);

}  // namespace hs::compose

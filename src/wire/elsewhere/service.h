// A service in containers on its way from another system into a compose file.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hs::elsewhere {

using Pairs = std::vector<std::pair<std::string, std::string>>;

struct Port {
  std::string name;
  int number = 0;
  bool udp = false;
};

// A health check that asks a port.
struct PortCheck {
  int port = 0;       // 0: the first one
  std::string path;   // empty: it only connects
  std::string times;  // further entries, each behind a comma
};

// Values are YAML on one line, unless it is said otherwise.
struct Service {
  std::string name;
  std::string space;     // a namespace, if the other system has them
  std::string workload;  // what it is part of: containers that run side by side
  std::string part;      // its name there
  bool main = true;      // what calls the workload reaches this one
  bool once = false;     // ends before or after the others
  int member = -1;       // with a number, if each replica has a name and volumes of its own
  int numbers = 0;       // above 0: so many replicas with {{.Task.Slot}} from 0, in place of members
  Pairs labels;          // as they are there
  std::vector<std::string> notes;  // what a person has to know or do
  Pairs lines;
  Pairs environment;  // as it is
  std::vector<Port> ports;
  std::vector<Port> ports_beside;  // of the containers that share its network
  int door_port = 0;               // which its routes ask
  std::optional<PortCheck> check;
  std::vector<std::string> aliases;
  std::vector<std::string> published;
  std::map<int, int> inner_ports;  // as others call it, and in the container
  std::vector<std::string> volumes;
  std::vector<std::string> tmpfs;
  std::vector<std::string> configs;
  std::vector<std::string> secrets;
  std::vector<std::string> routes;
  std::vector<std::string> tags;  // labels that it gets, as they are
  Pairs deploy;
};

// What stands below all services.
struct Shared {
  std::map<std::string, std::string> volumes;  // what is below each
  std::map<std::string, std::string> configs;  // texts, as they are
  std::map<std::string, std::string> secrets;  // the same; `kFromCluster`: not known
  std::map<std::string, std::string>
      asked;                       // further secrets, each with the variable of the shell that has it
  std::set<std::string> left_out;  // what belongs to no service
  std::size_t bytes = 0;           // of services and their variables, which may repeat the input

  // The name of a volume or a file: `wanted` as far as names allow, and another one for each `identity`.
  std::string NameFor(const std::string& identity, std::string_view wanted);

 private:
  std::map<std::string, std::string> names_;  // by identity
  std::map<std::string, int> uses_;           // how many wanted a name
};
inline constexpr std::string_view kFromCluster = "\n(external)";

inline constexpr std::size_t kRepeatedBytesMax = 128 << 20;  // for Shared::bytes

// It has no replicas, and a comment says how it gets its schedule back. `cron` is the value of x-cron.
void Suspend(Service& service, const std::string& cron);
// The port that requests and checks go to stands first.
// It is added if it is not there.
void PutFirst(Service& service, int port);
// With several replicas: a container beside the main one, or one that shares a volume with it, binds them all.
void NameAffinityGroup(Service& service);

// The whole file. Of members but the first, only in what they differ from that.
std::string Print(std::string_view origin, const std::string& stack, const std::vector<Service>& services,
                  const Shared& shared);

}  // namespace hs::elsewhere

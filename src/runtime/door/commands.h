// The difference between what HAProxy runs and what the table asks for, as run-time commands.
//
// Intuition: HAProxy is asked what it has (`show servers state`), never remembered, so a new agent, a lost
// command or a worker fresh from a reload all converge by the same comparison.
//
// Rules:
//  1. kDrain: no new requests, the running ones finish.
//  2. kDown: no new requests, and the running ones are cut at once, since nobody will answer them.
//  3. Absent from the table: no new requests, the running ones finish, then the server is deleted.
//  4. A server that is not there and not ready is not added.
// Pure: no sockets.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "core/model/door.h"
#include "runtime/door/config.h"

namespace hs {

// The name of the server in b_SERVICE that stands for all replicas on this node: it leads over a socket of
// HAProxy's own to the same in_SERVICE that other nodes' doors reach, so that one place counts.
inline constexpr const char* kOwnServer = "own";

struct ServerRun {
  // None: the socket of this node's own inbound listener. Without a port: the one that the client asked for.
  Endpoint address;
  bool tls = false;
  std::uint32_t weight = 1;
  ServerState state = ServerState::kReady;
  friend bool operator==(const ServerRun&, const ServerRun&) = default;
};

// Backend name -> server name -> server.
using Backends = std::map<std::string, std::map<std::string, ServerRun>>;

Backends BackendsOf(const DoorTable& table);

// The words after the name of a server, both in the configuration and in `add server`.
class DoorServerWriter {
 public:
  // `config` outlives it.
  DoorServerWriter(const DoorTable& table, const DoorConfig& config);
  std::string operator()(const std::string& backend, const std::string& name, const ServerRun& server) const;
  // With its servers. Trailers and streams in both directions need HTTP/2 on every hop.
  bool SpeaksHttp2(const std::string& backend) const { return http2_.contains(backend); }

 private:
  const DoorConfig& config_;
  std::set<std::string> http2_;
};

bool HasH2c(const std::vector<const DoorService*>& services);

// Of backends that only put a header before connections (RenderHeader): their servers never change.
inline constexpr std::string_view kHeaderBackend = "header_";

// Reads the answer to `show servers state`, file format 1. A line that cannot be read is an error.
Result<Backends> ParseServersState(const std::string& text);

// The words after the name of a server.
using ServerWriter =
    std::function<std::string(const std::string& backend, const std::string& name, const ServerRun& server)>;

// One line each. Backends that are not in `have` are left alone: they come with a reload.
struct ServerCommands {
  std::vector<std::string> come;  // who is new or back
  std::vector<std::string> go;    // to be sent when routes lead to them no more
};
ServerCommands ServerCommandsOf(const Backends& have, const Backends& want, const ServerWriter& words);

// All of them, in order.
std::vector<std::string> RuntimeCommands(const Backends& have, const Backends& want,
                                         const ServerWriter& words);
std::vector<std::string> RuntimeCommands(const Backends& have, const Backends& want,
                                         const DoorConfig& config);

// The same for two tables, as if HAProxy ran exactly `have`.
std::vector<std::string> RuntimeCommands(const DoorTable& have, const DoorTable& want,
                                         const DoorConfig& config);

// Of one of HAProxy's maps, which its file names.
std::vector<std::string> MapCommands(const Routes& have, const Routes& want, const std::string& file);

// Reads the answer to `show map FILE`: lines of "0x... KEY VALUE".
Routes ParseMap(const std::string& text);

// Whether HAProxy's answer to a command that changes something says that it was done.
bool IsAccepted(const std::string& command, const std::string& answer);

}  // namespace hs

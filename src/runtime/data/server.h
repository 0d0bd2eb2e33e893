// Checks callers and hands their requests to the page that answers.
//
//   data.sock    people on this box (only their user opens it), and the command line
//   agent.sock   the agent: its word on the cluster, and TLS connections that came to its port for this program
//   S3           a port of its own, while the agent names one
//
// Each connection has a thread; above kConnectionsMax, and kConnectionsPerIpMax of one address, the newest is closed. Nodes are proven by their certificate, people
// over the network by an API token.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>

#include "runtime/data/data_audit.h"
#include "runtime/data/object_store.h"
#include "runtime/data/s3_keys.h"
#include "runtime/os/fd.h"

namespace hs {

inline constexpr int kConnectionsMax = 1024;
inline constexpr int kConnectionsPerIpMax = 256;
inline constexpr Duration kRestAfter = 10s;

// What a person may do: the roles of tokens (docs/SECURITY.md). Each may also do what those before it may.
enum class DataRight : std::uint8_t { kNone, kRead, kDeploy, kAdmin };

// The caller of a request.
struct DataCaller {
  NodeId node;  // zero: a person
  DataRight may = DataRight::kNone;
  std::string name;  // of its token
};

// Reading objects and looking at jobs; changing either; keys for S3 clients, with which all objects can be changed.
DataRight NeededFor(std::string_view method, std::string_view path);

inline bool MayTouchBackups(const DataCaller& caller) {
  return caller.node || caller.may == DataRight::kAdmin;
}
Error BackupsRefused(const DataCaller& caller);

class DataServer {
 public:
  // `serve_s3` answers a connection of the S3 door until it ends.
  DataServer(std::string dir, ObjectStore& objects, S3Keys& keys, LocalStore& local_store, WorldBoard& world,
             DataAudit& audit, TlsSettings tls, std::function<void(HttpConnection&)> serve_s3);

  // Errors: a socket that cannot be made. The sockets are there when it returns.
  Result<void> Listen();
  // Called on the thread that takes the agent's words: for each about the world, and when the node leaves.
  std::function<void(const DataWorld&)> on_world;
  std::function<void()> on_leave;
  // Whether the box has objects or work. Called on the same thread, while no connection is open.
  std::function<bool()> is_needed = [] { return true; };
  // Blocks. Returns when the program is to end: a signal, the agent asks for another release, or it was not needed for
  // kRestAfter and the agent has taken over its sockets.
  void Run();

 private:
  void TakeCalls();
  void AcceptPerson();
  void ServePerson(Fd socket);
  bool TakeFromAgent();
  void TakeWorld(const std::string& bytes);
  bool HandSocketsBack();
  void KeepS3(const Endpoint& wanted);
  void AcceptS3(int listening);
  void Start(Fd socket, std::function<void(Fd)> serve);
  // False: this address has enough connections.
  bool Count(const IpAddress& ip, int change);
  void AwaitWorld() const;
  void ServeTls(Fd socket);
  void Serve(HttpConnection& http, bool local);
  DataCaller Identify(const HttpHead& head, const ByteStream& stream) const;
  bool Route(HttpConnection& http, const HttpHead& head, const DataCaller& caller);

  const std::string dir_;
  ObjectStore& objects_;
  S3Keys& keys_;
  LocalStore& local_store_;
  WorldBoard& world_;
  DataAudit& audit_;
  TlsSettings tls_;
  std::function<void(HttpConnection&)> serve_s3_;
  const std::string certificate_;  // which file it was when this program started
  Fd people_;
  Fd agent_;
  Endpoint s3_;
  Fd s3_socket_;
  bool leaving_ = false;
  std::atomic<int> connections_ = 0;
  std::mutex by_ip_mutex_;
  std::map<IpAddress, int> by_ip_;
};

// Pages between boxes whose bodies are large (node_pages.cc). False: the connection is of no use any more.
bool TakeFile(HttpConnection& http, const HttpHead& head, LocalStore& local_store);
bool GiveFile(HttpConnection& http, LocalStore& local_store);

// Pages for people (people_pages.cc).
bool AnswerPeople(HttpConnection& http, const HttpHead& head, const HttpTargetParts& target,
                  ObjectStore& objects, S3Keys& keys, const DataWorld& world, const DataCaller& caller);
// All pages outside /v1/data/ (job_pages.cc).
Result<std::string> AnswerJobs(const DataCaller& caller, std::string_view path, std::string_view body,
                               ObjectStore& objects);

// The store behind the cluster (backing_page.cc).
bool AnswerBacking(HttpConnection& http, const HttpHead& head, ObjectStore& objects, const DataWorld& world);

}  // namespace hs

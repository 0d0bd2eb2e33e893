#include "runtime/data/server.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <thread>

#include "core/audit/actions.h"
#include "core/model/notes.h"
#include "runtime/crypto/token.h"
#include "runtime/data/talk/hand_over.h"
#include "runtime/os/fd.h"
#include "runtime/os/other_process.h"
#include "runtime/transport/sockets.h"
#include "wire/data/world_codec.h"

namespace hs {
namespace {

constexpr std::size_t kBodyMax = 96u << 20;
constexpr Duration kFirstWord = 10s;
constexpr Duration kFirstSight = 5s;
constexpr Duration kTokenWait = 3s;
constexpr int kRestLookMs = 5000;
constexpr auto kAcceptRest = std::chrono::milliseconds(100);  // out of descriptors: others must finish first

const char* WordFor(DataRight right) {
  constexpr const char* kWords[] = {"none", "read", "deploy", "admin"};
  return kWords[static_cast<std::size_t>(right)];
}

std::string MayNot(const DataCaller& caller, DataRight needed) {
  const std::string role = WordFor(needed);
  return caller.name + " has the role " + WordFor(caller.may) + ", and this needs " + role +
         ": homeostat token create --api --role " + role + " makes a token for it";
}

// The agent passes a new token on within a second, and another box's agent may hear of it later.
std::shared_ptr<const DataWorld> AwaitToken(const WorldBoard& board, const std::string& id) {
  const auto give_up = std::chrono::steady_clock::now() + kTokenWait;
  auto world = board.Get();
  while (std::ranges::count(world->tokens, id, &TokenDoc::id) +
                 std::ranges::count(world->accesses, id, &AccessDoc::id) ==
             0 &&
         std::chrono::steady_clock::now() < give_up)
    world = board.WaitForChange(world, 500ms);
  return world;
}

// The agent has checked its own caller, and says in the query that it is no admin.
DataCaller LocalCaller(const HttpHead& head) {
  const auto target = SplitTarget(head.target);
  if (target && !target->Has("below-admin")) return {.may = DataRight::kAdmin};
  return {.may = DataRight::kDeploy, .name = "the token"};
}

}  // namespace

Error BackupsRefused(const DataCaller& caller) {
  return Fail(Reaction::kRefuse, "backups: " + MayNot(caller, DataRight::kAdmin)).error();
}

DataRight NeededFor(std::string_view method, std::string_view path) {
  if (path.starts_with("/v1/data/keys") || path.starts_with("/store/")) return DataRight::kAdmin;
  if (path == "/v1/data/backing" && method != "GET") return DataRight::kAdmin;
  const bool looks = path == "/jobs/list" || path == "/jobs/running" || path == "/jobs/show";
  const bool gets = path.starts_with("/v1/") && (method == "GET" || method == "HEAD");
  return looks || gets ? DataRight::kRead : DataRight::kDeploy;
}

DataServer::DataServer(std::string dir, ObjectStore& objects, S3Keys& keys, LocalStore& local_store,
                       WorldBoard& world, DataAudit& audit, TlsSettings tls,
                       std::function<void(HttpConnection&)> serve_s3)
    : dir_(std::move(dir)),
      objects_(objects),
      keys_(keys),
      local_store_(local_store),
      world_(world),
      audit_(audit),
      tls_(std::move(tls)),
      serve_s3_(std::move(serve_s3)),
      certificate_(ProgramMark(dir_ + "/../node.crt")) {}

Result<void> DataServer::Listen() {
  auto people = BindInPlace(dir_ + "/" + kPeopleSocket, SOCK_STREAM);
  if (!people) return std::unexpected(people.error());
  auto agent = BindInPlace(dir_ + "/" + kAgentSocket, SOCK_DGRAM);
  if (!agent) return std::unexpected(agent.error());
  people_ = std::move(*people);
  agent_ = std::move(*agent);
  return {};
}

void DataServer::Run() {
  std::thread([this] { TakeCalls(); }).detach();
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGTERM);
  sigaddset(&ends, SIGINT);
  int signal = 0;
  sigwait(&ends, &signal);
}

bool DataServer::Count(const IpAddress& ip, int change) {
  const std::lock_guard lock(by_ip_mutex_);
  int& count = by_ip_[ip];
  count += change;
  if (count == 0) by_ip_.erase(ip);
  return change < 0 || count <= kConnectionsPerIpMax;
}

void DataServer::Start(Fd socket, std::function<void(Fd)> serve) {
  SocketAddress peer;
  peer.size = sizeof peer.storage;
  const bool remote = ::getpeername(socket.get(), peer.get(), &peer.size) == 0 &&
                      (peer.get()->sa_family == AF_INET || peer.get()->sa_family == AF_INET6);
  const IpAddress ip = remote ? ToEndpoint(peer.get()).ip : IpAddress{};
  const bool room = (!remote || Count(ip, 1)) && connections_ < kConnectionsMax;
  if (!room) {
    if (remote) Count(ip, -1);
    return;
  }
  ++connections_;
  std::thread([this, remote, ip, socket = std::move(socket), serve = std::move(serve)]() mutable {
    serve(std::move(socket));
    --connections_;
    if (remote) Count(ip, -1);
  }).detach();
}

// One thread takes all connections but those of S3, so none begins between the last look and the end.
void DataServer::TakeCalls() {
  auto needed_at = std::chrono::steady_clock::now();
  while (true) {
    std::array<pollfd, 2> ready{{{agent_.get(), POLLIN, 0}, {people_.get(), POLLIN, 0}}};
    (void)::poll(ready.data(), ready.size(), kRestLookMs);
    const bool passed = ready[0].revents != 0 && TakeFromAgent();
    if (ready[1].revents != 0) AcceptPerson();
    const bool called = passed || ready[1].revents != 0;
    const auto now = std::chrono::steady_clock::now();
    if (called || connections_ > 0 || leaving_ || NeedsDataProgram(*world_.Get()) || is_needed())
      needed_at = now;
    if (now - needed_at >= kRestAfter && HandSocketsBack()) break;
  }
  ::kill(::getpid(), SIGTERM);
}

// False: no agent runs, so nothing would start this program again.
bool DataServer::HandSocketsBack() {
  const Fd own(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const std::string path = dir_ + "/" + kNewsSocket;
  if (!PassFile(own.get(), path, kRestWord, agent_.get())) return false;
  (void)PassFile(own.get(), path, kListenerWord, people_.get());
  return true;
}

void DataServer::AcceptPerson() {
  Fd socket(::accept4(people_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (socket) {
    ServePerson(std::move(socket));
  } else if (errno != EAGAIN) {
    std::this_thread::sleep_for(kAcceptRest);
  }
}

void DataServer::ServePerson(Fd socket) {
  Start(std::move(socket), [this](Fd own) {
    HttpConnection http(PlainStream(std::move(own)));
    Serve(http, true);
  });
}

// True: it passed on a connection.
bool DataServer::TakeFromAgent() {
  Fd passed;
  std::array<char, 1> word{};
  if (ReceiveNow(agent_.get(), word, passed) == 0 || !passed) return false;
  const char kind = word[0];
  if (kind == kConnectionWord) {
    Start(std::move(passed), [this](Fd socket) { ServeTls(std::move(socket)); });
    return true;
  }
  if (kind == kPersonWord) {
    ServePerson(std::move(passed));
    return true;
  }
  if (kind == kEndNowWord) ::kill(::getpid(), SIGTERM);
  if (kind == kEndWord && !std::exchange(leaving_, true) && on_leave) on_leave();
  if (kind == kWorldWord) TakeWorld(ReadMemory(passed.get()));
  return false;
}

void DataServer::TakeWorld(const std::string& bytes) {
  const auto world = DecodeWorld(bytes);
  if (!world || world->program != ProgramMark("/proc/self/exe") ||
      certificate_ != ProgramMark(dir_ + "/../node.crt") ||
      (connections_ == 0 && RunsReplacedCode(::getpid()))) {
    // Another release or library, or this box has another id by now: the agent starts anew as soon as this is gone.
    ::kill(::getpid(), SIGTERM);
    return;
  }
  if (*world_.Get() != *world) world_.Set(*world);
  if (on_world) on_world(*world);
  KeepS3(world->s3);
}

void DataServer::KeepS3(const Endpoint& wanted) {
  if (wanted == s3_) return;
  if (s3_socket_) ::shutdown(s3_socket_.get(), SHUT_RDWR);
  s3_socket_.Close();
  s3_ = {};
  if (!wanted) return;
  const SocketAddress address = ToSocketAddress(wanted, FamilyOf(wanted));
  Fd socket(::socket(FamilyOf(wanted), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (::bind(socket.get(), address.get(), address.size) != 0 || ::listen(socket.get(), 128) != 0) {
    std::fprintf(stderr, "the S3 endpoint cannot listen on %s: %s\n", wanted.ToString().c_str(),
                 std::strerror(errno));
    return;  // tried again with the agent's next word
  }
  s3_ = wanted;
  s3_socket_ = std::move(socket);
  std::thread([this, listening = s3_socket_.get()] { AcceptS3(listening); }).detach();
}

void DataServer::AcceptS3(int listening) {
  while (true) {
    Fd socket(::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC));
    if (!socket && (errno == EINVAL || errno == EBADF)) return;  // the door was closed
    if (!socket) {
      std::this_thread::sleep_for(kAcceptRest);
      continue;
    }
    Start(std::move(socket), [this](Fd own) {
      HttpConnection http(PlainStream(std::move(own)));
      serve_s3_(http);
    });
  }
}

// A program that has just started knows nobody yet, not even its own cluster.
void DataServer::AwaitWorld() const {
  if (const auto world = world_.Get(); !world->self) (void)world_.WaitForChange(world, kFirstWord);
}

void DataServer::ServeTls(Fd socket) {
  AwaitWorld();
  ::fcntl(socket.get(), F_SETFL, 0);  // the agent's sockets do not block
  auto stream = AcceptTls(std::move(socket), tls_, world_.Get()->cluster);
  if (!stream) return;
  HttpConnection http(std::move(stream));
  // One that has just joined is known here a moment later.
  const NodeId peer = http.stream().peer();
  const auto give_up = std::chrono::steady_clock::now() + kFirstSight;
  for (auto world = world_.Get();
       peer && FindBox(*world, peer) == nullptr && std::chrono::steady_clock::now() < give_up;)
    world = world_.WaitForChange(world, 1s);
  Serve(http, false);
}

// Asked for each request: boxes come and go while a connection lives.
DataCaller DataServer::Identify(const HttpHead& head, const ByteStream& stream) const {
  constexpr std::string_view kBearer = "Bearer ";
  auto world = world_.Get();
  const WorldBox* box = FindBox(*world, stream.peer());
  // The key of a removed box, or of another one's former life, proves nothing.
  if (box != nullptr && (!box->public_key || box->public_key == stream.peer_key())) return {.node = box->id};
  const std::string_view given = head.Header("authorization");
  if (!given.starts_with(kBearer)) return {};
  const auto token = ParseToken(given.substr(kBearer.size()));
  if (!token) return {};
  world = AwaitToken(world_, token->id);
  DataRight may = DataRight::kAdmin;
  std::optional<TokenDoc> document;
  if (const auto all = std::ranges::find(world->tokens, token->id, &TokenDoc::id); all != world->tokens.end())
    document = *all;
  const auto less = std::ranges::find(world->accesses, token->id, &AccessDoc::id);
  if (less != world->accesses.end()) {
    may = less->role == AccessRole::kDeploy ? DataRight::kDeploy : DataRight::kRead;
    document = {less->id, less->secret_digest, less->expires_ms, true};
  }
  const auto now_ms = static_cast<WallMs>(world_.NowUs() / 1000);
  if (!CheckApiToken(*token, token->ca, document, now_ms)) return {};
  const auto named = world->token_names.find(token->id);
  const std::string name = named == world->token_names.end() ? "" : named->second;
  return {.node = {}, .may = may, .name = TokenInWords({token->id, name})};
}

void DataServer::Serve(HttpConnection& http, bool local) {
  ConnectionAudit audit(audit_, http);
  AwaitWorld();
  while (true) {
    const auto head = http.ReadRequest();
    if (!head) http.Respond(400, {}, head.error().message);
    if (!head || !*head) return;
    const DataCaller caller = local ? LocalCaller(**head) : Identify(**head, http.stream());
    if (!caller.node && caller.may != DataRight::kNone)
      audit.ExpectPage(**head, local ? kOwnUser : caller.name);
    if (!Route(http, **head, caller) || !http.reusable()) return;
  }
}

bool DataServer::Route(HttpConnection& http, const HttpHead& head, const DataCaller& caller) {
  const bool stranger = !caller.node && caller.may == DataRight::kNone;
  if (stranger && http.stream().peer())
    return http.Respond(
        503, {}, "the calling box is not a known member of the cluster; if it has just joined, try again");
  if (stranger && !head.Header("authorization").empty())
    return http.Respond(401, {},
                        "this token is not known, has expired, or is confined to specific stacks: homeostat "
                        "token create --api makes a new token");
  if (stranger)
    return http.Respond(401, {}, "a token is needed here: homeostat token create --api makes one");
  if (caller.node && head.target == kFilePath) return TakeFile(http, head, local_store_);
  if (caller.node && head.target == kReadPath) return GiveFile(http, local_store_);
  const auto target = SplitTarget(head.target);
  if (!target) return http.Respond(400, {}, "the URL of this request is malformed");
  const DataRight needed = NeededFor(head.method, target->path);
  if (!caller.node && caller.may < needed) return http.Respond(403, {}, MayNot(caller, needed));
  if (target->path.starts_with("/v1/data/"))
    return AnswerPeople(http, head, *target, objects_, keys_, *world_.Get(), caller);
  const auto body = http.ReadAll(kBodyMax);
  const auto answer =
      body ? AnswerJobs(caller, target->path, *body, objects_) : std::unexpected(body.error());
  if (!caller.node && body && target->path.starts_with("/jobs/"))
    http.Concerns(JobForAudit(target->path, *body, answer.value_or("")));
  if (!answer) return http.Respond(StatusOf(answer.error()), {}, answer.error().message);
  return http.Respond(200, {}, *answer);
}

}  // namespace hs

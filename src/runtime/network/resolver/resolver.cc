#include "runtime/network/resolver/resolver.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>
#include <system_error>
#include <thread>
#include <vector>

#include "base/prng.h"
#include "runtime/network/resolver/search.h"
#include "runtime/network/resolver/tables.h"
#include "runtime/os/unix_socket.h"

namespace hs::dns {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kMessageMax = 4096;  // of a question in a datagram
constexpr int kLookupsMax = 2048;
constexpr int kReplicaLookupsMax = 512;
constexpr int kReplicaConnectionsMax = 128;
constexpr auto kConnectionIdleMax = 10s;
constexpr auto kRewriteMax =
    5s;  // for which the box's resolv.conf may be empty or missing; the agent has it read every 2 s
constexpr auto kClientSearchMax = 1s;  // from an answer to the client's question with the next domain

// False: the box has no thread to give.
bool StartDetached(std::function<void()> work) {
  try {
    std::thread(std::move(work)).detach();
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

std::uint64_t InodeOf(const std::string& path) {
  struct stat about {};
  return stat(path.c_str(), &about) == 0 ? about.st_ino : 0;
}

}  // namespace

bool Resolver::Open() {
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;  // each lookup has a socket for each server
    setrlimit(RLIMIT_NOFILE, &files);
  }
  control_ = BindUnix(dir_ + "/dns.sock", SOCK_STREAM);
  Scan();
  return static_cast<bool>(control_);
}

void Resolver::Scan() {
  std::map<std::string, std::shared_ptr<Replica>> found;
  std::error_code error;
  if (!std::filesystem::exists(dir_ + "/replicas", error)) _exit(0);  // the box left its cluster
  for (std::filesystem::directory_iterator it(dir_ + "/replicas", error), end; !error && it != end;
       it.increment(error)) {
    const std::string id = it->path().filename();
    const auto client = ReadClient(dir_, id);
    if (!client) continue;
    const std::string path = client->on_box ? "" : netns_prefix_ + id;
    const std::uint64_t netns = client->on_box ? 1 : InodeOf(path);
    const auto known = replicas_.find(id);
    if (known != replicas_.end() && known->second->netns == netns && known->second->at.udp) {
      found.insert(*known);
    } else if (netns != 0) {
      const auto replica = std::make_shared<Replica>();
      replica->id = id;
      replica->netns = netns;
      replica->at = ListenIn(path, client->asks, client->port);
      found.emplace(id, replica);
    }
  }
  replicas_ = std::move(found);
  (void)BoxConf();
}

ResolvConf Resolver::BoxConf() {
  const std::lock_guard lock(box_mutex_);
  std::string text = ReadResolvConf("/etc/resolv.conf");
  if (!text.empty()) box_read_ = Clock::now();
  if (!text.empty() || Clock::now() - box_read_ > kRewriteMax) box_text_ = std::move(text);
  return BoxResolvConf(box_text_);
}

void Resolver::NoteEmptyAnswer(Replica& replica, const Question& question) {
  const std::lock_guard lock(replica.mutex);
  const Clock::time_point now = Clock::now();
  std::erase_if(replica.empty_answers,
                [&](const auto& entry) { return now - entry.second > kClientSearchMax; });
  replica.empty_answers[{question.name, question.type}] = now;
}

bool Resolver::FollowsEmptyAnswer(Replica& replica, const Question& question, const ResolvConf& own) {
  const std::lock_guard lock(replica.mutex);
  return own.search && std::ranges::any_of(*own.search, [&](const std::string& domain) {
           const auto found =
               replica.empty_answers.find({WithoutDomain(question.name, domain).value_or(""), question.type});
           return found != replica.empty_answers.end() && Clock::now() - found->second <= kClientSearchMax;
         });
}

void Resolver::Resolve(const std::shared_ptr<Replica>& replica, const std::string& message,
                       const Question& question, bool by_tcp, const Respond& respond) {
  const auto client = ReadClient(dir_, replica->id);
  if (!client) return respond(Failure(message, question));
  const std::string name = WithoutDomain(question.name, kBoxDomains).value_or(question.name);
  if (auto addresses = Find(dir_, client->service, name)) {
    if (question.type == kTypeAaaa || addresses->empty()) NoteEmptyAnswer(*replica, question);
    // Most clients take the first address.
    if (question.type == kTypeA && addresses->size() > 1)
      std::ranges::shuffle(*addresses, std::minstd_rand(static_cast<std::uint32_t>(Mix64(++answers_) >> 33)));
    return respond(Answer(message, question, *addresses));
  }
  OwnSettings own = ReadOwnSettings(dir_, replica->id);
  if (FollowsEmptyAnswer(*replica, question, own.conf)) return respond(Answer(message, question, {}));
  if (own.internal || lookups_ >= kLookupsMax || replica->lookups >= kReplicaLookupsMax)
    return respond(Failure(message, question));
  own.conf.servers = client->servers;
  const auto count = [this, replica](int more) {
    lookups_ += more;
    replica->lookups += more;
  };
  count(1);
  const bool started = StartDetached([this, own, message, question, by_tcp, respond, count] {
    Settings settings = Combine(BoxConf(), own.conf);
    settings.use_tcp = settings.use_tcp || by_tcp;
    respond(Search(message, question, settings, own.searches,
                   [&](const std::string& asked) { return upstream_.Ask(settings, asked); }));
    count(-1);
  });
  if (started) return;
  count(-1);
  respond(Failure(message, question));
}

void Resolver::TakeDatagram(const std::shared_ptr<Replica>& replica) {
  std::array<char, kMessageMax> bytes;
  sockaddr_in client{};
  socklen_t size = sizeof client;
  const ssize_t got = recvfrom(replica->at.udp.get(), bytes.data(), bytes.size(), 0,
                               reinterpret_cast<sockaddr*>(&client), &size);
  if (got <= 0) return;
  const std::string message(bytes.data(), static_cast<std::size_t>(got));
  const auto question = ReadQuestion(message);
  if (!question) return;
  Resolve(replica, message, *question, false,
          [replica, client, message, asked = *question](const std::string& answer) {
            const std::string datagram = FitDatagram(message, asked, answer);
            sendto(replica->at.udp.get(), datagram.data(), datagram.size(), 0,
                   reinterpret_cast<const sockaddr*>(&client), sizeof client);
          });
}

// Answers go out as they are ready, in any order (RFC 7766, section 6.2.1.1).
void Resolver::TakeConnection(const std::shared_ptr<Replica>& replica) {
  struct Connection {
    Fd socket;
    std::mutex sending;
  };
  const auto connection = std::make_shared<Connection>();
  connection->socket = Fd(accept4(replica->at.tcp.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!connection->socket || replica->connections >= kReplicaConnectionsMax) return;
  SetPatience(connection->socket, kConnectionIdleMax);
  ++replica->connections;
  const bool started = StartDetached([this, replica, connection] {
    for (std::string message; ReceiveWhole(connection->socket, message);) {
      const auto question = ReadQuestion(message);
      if (!question) break;
      Resolve(replica, message, *question, true, [connection](const std::string& answer) {
        const std::lock_guard lock(connection->sending);
        if (!SendWhole(connection->socket, answer)) shutdown(connection->socket.get(), SHUT_RDWR);
      });
    }
    --replica->connections;
  });
  if (!started) --replica->connections;
}

void Resolver::Run(const std::function<void()>& on_change) {
  while (true) {
    std::vector<pollfd> waits = {{control_.get(), POLLIN, 0}};
    for (const auto& [id, replica] : replicas_) {
      waits.push_back({replica->at.udp.get(), POLLIN, 0});
      waits.push_back({replica->at.tcp.get(), POLLIN, 0});
    }
    poll(waits.data(), waits.size(), -1);
    std::size_t at = 1;
    for (const auto& [id, replica] : replicas_) {
      if ((waits[at].revents & POLLIN) != 0) TakeDatagram(replica);
      if ((waits[at + 1].revents & POLLIN) != 0) TakeConnection(replica);
      at += 2;
    }
    if ((waits[0].revents & POLLIN) != 0) {
      const Fd asking(accept4(control_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      Scan();
      on_change();
    }
  }
}

}  // namespace hs::dns

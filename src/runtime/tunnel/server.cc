#include "runtime/tunnel/server.h"

#include <poll.h>
#include <sys/inotify.h>

#include <array>
#include <cerrno>
#include <thread>

#include "runtime/data/talk/hand_over.h"
#include "runtime/os/files.h"
#include "runtime/os/other_process.h"
#include "runtime/transport/sockets.h"
#include "runtime/tunnel/files/folder.h"
#include "runtime/tunnel/listeners.h"
#include "runtime/tunnel/streams.h"
#include "runtime/tunnel/tally.h"

namespace hs::tunnel {
namespace {

constexpr Duration kReadInterval = 1s;  // also without a sign of change
constexpr Duration kIdleMax = 2s;
constexpr Duration kHandOverPause = 60s;  // after a new program did not start
constexpr std::size_t kStreamsOfReachMax = 4096;
constexpr std::size_t kHandshakesOfIpMax = 64;

// What the threads of streams use.
struct Shared {
  explicit Shared(const std::string& folder) : log(folder + "/" + kLogFile) {}
  CurrentSettings settings;
  StreamCounts counts;
  QuietLog log;
};

std::string IpOfPeer(int socket) {
  SocketAddress peer;
  peer.size = sizeof peer.storage;
  return ::getpeername(socket, peer.get(), &peer.size) == 0 ? ToEndpoint(peer.get()).ip.ToString() : "";
}

class Server {
 public:
  explicit Server(const std::string& data_dir)
      : data_dir_(data_dir), folder_(FolderOf(data_dir)), shared_(std::make_shared<Shared>(folder_)) {}

  Result<void> Run() {
    if (!TakeOver()) return {};
    ::inotify_add_watch(changes_.get(), folder_.c_str(),
                        IN_MOVED_TO | IN_MOVED_FROM | IN_DELETE | IN_CLOSE_WRITE);
    if (auto read = Read(); !read) return read;
    Deadline used = Clock::now(), next_read = used;
    for (bool changed = true; ::access(PathOf(kWorldFile).c_str(), F_OK) == 0 || errno != ENOENT;) {
      const Deadline now = Clock::now();
      if (changed || now >= next_read) {
        next_read = now + kReadInterval;
        if (auto read = Read(); !read) shared_->log.Tell("files", read.error().message);
        if (lock_) Listen();
        if (lock_ && now >= next_hand_over_) HandOver();
      }
      const auto settings = shared_->settings.Get();
      const bool has_files = !settings->files.offers.empty() || !settings->files.reaches.empty();
      if ((lock_ && has_files) || !shared_->counts.IsEmpty()) used = now;
      if (now - used > kIdleMax) break;
      changed = Accept();
    }
    return {};
  }

 private:
  std::string PathOf(const char* file) const { return folder_ + "/" + file; }

  bool TakeOver() {
    Fd lock(::open(PathOf(kLockFile).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    struct flock whole {};
    whole.l_type = F_WRLCK;
    if (!lock || ::fcntl(lock.get(), F_OFD_SETLK, &whole) != 0) return false;
    lock_ = std::move(lock);
    ::unlink(PathOf(kStateFile).c_str());
    return true;
  }

  // What cannot be read stays as it was.
  Result<void> Read() {
    Settings next = *shared_->settings.Get();
    Result<void> outcome;
    if (auto world = ParseWorld(ReadFile(PathOf(kWorldFile)).value_or(""))) {
      next.world = *std::move(world);
    } else {
      outcome = BadInput(PathOf(kWorldFile) + " is missing or damaged: the agent writes it when it runs");
    }
    if (auto files = ReadTunnelFiles(data_dir_)) {
      for (const std::string& damage : files->damaged)
        shared_->log.Tell(damage.substr(0, damage.find(' ')), damage);
      next.files = *std::move(files);
    } else {
      outcome = std::unexpected(files.error());
    }
    const std::string mark = ProgramMark(data_dir_ + "/node.key") + ProgramMark(data_dir_ + "/node.crt") +
                             ProgramMark(data_dir_ + "/ca.crt");
    if (const auto keys = next.keys && mark == keys_mark_ ? next.keys : LoadKeys(data_dir_)) {
      next.keys = *keys;
      keys_mark_ = mark;
    } else {
      outcome = std::unexpected(keys.error());
    }
    shared_->settings.Set(std::move(next));
    return outcome;
  }

  void Listen() {
    if (!agent_ || ::access(PathOf(kSocketFile).c_str(), F_OK) != 0) {
      auto bound = BindLocal(PathOf(kSocketFile), SOCK_DGRAM, 0600);
      if (!bound) shared_->log.Tell(kSocketFile, PathOf(kSocketFile) + ": " + bound.error().message);
      if (bound) agent_ = *std::move(bound);
    }
    listeners_.Follow(shared_->settings.Get()->files.reaches);
    if (auto told = UpdateFile(PathOf(kStateFile), listeners_.StateText()); !told)
      shared_->log.Tell(kStateFile, told.error().message);
  }

  void HandOver() {
    const std::string program_dir = shared_->settings.Get()->world.program_dir;
    const std::string next = ProgramMark(program_dir + "/" + kProgram);
    if (next.empty() || (next == own_mark_ && !RunsReplacedCode(::getpid()))) return;
    listeners_.Follow({});
    agent_.Close();
    lock_.Close();
    const Result<void> started = StartTunnel(data_dir_, program_dir);
    if (started)
      return shared_->log.Tell(
          "program", "a new tunnel process takes over; this process keeps serving its open connections");
    shared_->log.Tell("program", "the new tunnel process failed to start: " + started.error().message);
    next_hand_over_ = Clock::now() + kHandOverPause;
    if (TakeOver()) Listen();
  }

  // Waits for a connection. True: files have changed.
  bool Accept() {
    std::vector<pollfd> watched{{changes_.get(), POLLIN, 0}, {agent_.get(), POLLIN, 0}};
    for (const auto& [name, listener] : listeners_.all())
      watched.push_back({listener.socket.get(), POLLIN, 0});
    ::poll(watched.data(), watched.size(), static_cast<int>((changes_ ? kReadInterval : kAcceptPause) / 1ms));
    if (watched[1].revents != 0) AcceptBox();
    auto next = watched.begin() + 2;
    for (const auto& [name, listener] : listeners_.all()) {
      if ((next++)->revents != 0) AcceptClient(listener);
    }
    std::array<char, 4096> events{};
    while (watched[0].revents != 0 && ::read(changes_.get(), events.data(), events.size()) > 0) {
    }
    return watched[0].revents != 0 || !changes_;
  }

  void AcceptBox() {
    Fd connection;
    if (ReceiveFile(agent_.get(), connection) != kConnectionWord || !connection) return;
    const std::string from = "from " + IpOfPeer(connection.get());
    auto handshake = shared_->counts.Take(from, kHandshakesOfIpMax);
    auto stream = shared_->counts.Take("from boxes", StreamCounts::kUnlimited);
    if (!handshake)
      return shared_->log.Tell("boxes", "connection dropped: too many handshakes are in progress " + from);
    Start([shared = shared_, from, connection = std::move(connection), handshake = std::move(handshake),
           stream = std::move(stream)]() mutable {
      const auto served = ServeBox(shared->settings, std::move(connection), [&] { handshake.reset(); });
      if (!served) shared->log.Tell("boxes", "a stream " + from + " ends: " + served.error().message);
    });
  }

  void AcceptClient(const Listener& listener) {
    Fd client(::accept4(listener.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (!client && (errno == EMFILE || errno == ENFILE)) std::this_thread::sleep_for(kAcceptPause);
    if (!client) return;
    const std::string& name = listener.reach.name;
    auto stream = shared_->counts.Take(name, kStreamsOfReachMax);
    if (!stream)
      return shared_->log.Tell(name,
                               name + ": connection dropped: this tunnel has too many open connections");
    Start([shared = shared_, reach = listener.reach, client = std::move(client),
           stream = std::move(stream)]() mutable {
      const auto served = ServeClient(shared->settings, reach, std::move(client));
      if (!served) shared->log.Tell(reach.name, reach.name + ": " + served.error().message);
    });
  }

  template <typename Work>
  void Start(Work work) {
    try {
      std::thread(std::move(work)).detach();
    } catch (const std::system_error& failure) {
      shared_->log.Tell("threads",
                        std::string("cannot start a thread for a tunnel connection: ") + failure.what());
    }
  }

  const std::string data_dir_;
  const std::string folder_;
  const std::string own_mark_ = ProgramMark("/proc/self/exe");
  const std::shared_ptr<Shared> shared_;
  const Fd changes_{::inotify_init1(IN_NONBLOCK | IN_CLOEXEC)};
  Fd lock_;  // none: another process accepts new streams. It outlives the sockets below
  Fd agent_;
  Listeners listeners_;
  std::string keys_mark_;
  Deadline next_hand_over_{};
};

}  // namespace

Result<void> Serve(const std::string& data_dir) { return Server(data_dir).Run(); }

}  // namespace hs::tunnel

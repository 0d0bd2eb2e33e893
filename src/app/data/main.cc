// homeostat-data DIR: objects of the box whose data directory is DIR. Its agent starts it; it goes on without one.
// It ends when the box has no objects and nothing asks it.
#include <fcntl.h>
#include <malloc.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <thread>

#include "core/data/emptying.h"
#include "runtime/crypto/openssl_setup.h"
#include "runtime/data/backing/uploader.h"
#include "runtime/data/object_store.h"
#include "runtime/data/repairer.h"
#include "runtime/data/s3/door.h"
#include "runtime/data/server.h"
#include "runtime/data/talk/hand_over.h"
#include "runtime/jobs/job_handler.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/transport/tls.h"
#include "wire/data/world_codec.h"

namespace hs {
namespace {

// Only what TLS needs. The agent alone has the rest, and counts its starts.
Identity ReadIdentity(const std::string& dir) {
  Identity identity;
  identity.node_key_pem = ReadFile(dir + "/node.key").value_or("");
  identity.node_certificate_pem = ReadFile(dir + "/node.crt").value_or("");
  identity.authority.certificate_pem = ReadFile(dir + "/ca.crt").value_or("");
  return identity;
}

// The agent writes them anew when the cluster changes its keys, and starts this program again when it has ended.
std::string MarkOfKeys(const std::string& dir) {
  return ProgramMark(dir + "/node.crt") + " " + ProgramMark(dir + "/ca.crt");
}

int Complain(const Error& error) {
  std::fprintf(stderr, "homeostat-data: %s\n", error.message.c_str());
  return 1;
}

// To the agent, as events.
std::function<void(Decision)> TellerOf(const std::string& own) {
  return [path = own + "/" + kNewsSocket](const Decision& news) { SendNews(path, EncodeNews(news)); };
}

// Tasks run as a user that owns nothing, where this program may choose.
RunnerOptions JobFolders(const std::string& own) {
  std::error_code failure;
  const auto programs = std::filesystem::read_symlink("/proc/self/exe", failure).parent_path();
  return {.dir = own + "/jobs",
          .program = programs / "homeostat-task",
          .unpack = programs / "homeostat-bundle",
          .user = ::geteuid() == 0 ? "65534:65534" : "-",
          .tell = TellerOf(own)};
}

// Tells how far this box is while it is drained. Does not return.
void WatchDrain(const WorldBoard& board, LocalStore& local_store, JobHandler& jobs,
                const std::function<void(Decision)>& tell) {
  Emptying emptying;
  std::shared_ptr<const DataWorld> seen = board.Get();
  while (true) {
    const WorldBox* self = FindBox(*seen, seen->self);
    const bool drained = self != nullptr && self->drained;
    if (self != nullptr) {
      const Emptying::Look look{drained, drained ? local_store.CountOwn() : 0,
                                drained ? jobs.CountTasks() : 0};
      const auto now = std::chrono::steady_clock::now().time_since_epoch();
      if (auto news = emptying.Step(Time(std::chrono::duration_cast<Duration>(now)), self->name, look))
        tell(*std::move(news));
    }
    seen = board.WaitForChange(seen, emptying.Pause());
  }
}

// The process before this one may have handed its sockets back and not have ended yet.
bool TakeLock(const Fd& lock) {
  constexpr int kTries = 500;
  for (int tried = 0; tried < kTries; ++tried) {
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return true;
    std::this_thread::sleep_for(10ms);
  }
  return false;
}

int Serve(const std::string& dir) {
  const std::string own = dir + "/data";
  ::mkdir(own.c_str(), 0700);
  // Held until this process ends, however it ends.
  const Fd lock(::open((own + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || !TakeLock(lock)) return 0;  // another one serves already
  const std::string own_keys = MarkOfKeys(dir);
  const auto tls = MakeTlsContext(ReadIdentity(dir));
  if (!tls) return Complain(tls.error());
  auto local_store = LocalStore::Open(own);
  if (!local_store) return Complain(local_store.error());
  WorldBoard world;
  HoldingsReporter holdings(world, TellerOf(own));
  (*local_store)->on_store = [&holdings](const auto& records) { holdings.Storing(records); };
  Peers peers(world, *tls);
  ObjectStore objects(**local_store, world, peers);
  BackingUploader store(objects, **local_store, world);
  store.tell = TellerOf(own);
  S3Keys keys(objects);
  DataAudit audit(dir, world, [tell = TellerOf(own)] { tell({kAuditNews, "audit", ""}); });
  s3::Door s3(objects, keys, world, audit);
  JobHandler jobs(objects, JobFolders(own));
  DataServer server(own, objects, keys, **local_store, world, audit, *tls,
                    [&s3](HttpConnection& http) { s3.Serve(http); });
  Repairer repairer(objects, **local_store, world, holdings);
  repairer.tell = TellerOf(own);
  server.on_leave = [&repairer] { repairer.Leave(); };
  server.is_needed = [&] { return !objects.HoldsNothing() || !jobs.IsIdle(); };
  server.on_world = [&local_store, &objects, &dir, &own_keys](const DataWorld& now) {
    objects.CloseIdle();  // an open connection keeps the other box's program running
    (*local_store)->SetLimits(now.quota);
    if (MarkOfKeys(dir) != own_keys) ::kill(::getpid(), SIGTERM);
  };
  if (auto listening = server.Listen(); !listening) return Complain(listening.error());
  std::thread([&repairer] { repairer.Run(); }).detach();
  std::thread([&store] { store.Run(); }).detach();
  std::thread([&] { WatchDrain(world, **local_store, jobs, TellerOf(own)); }).detach();
  server.Run();
  // What was acknowledged is on disk, and nothing else counts: threads are not waited for.
  std::_Exit(0);
}

}  // namespace
}  // namespace hs

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: homeostat-data DIR (the agent starts it)\n");
    return 2;
  }
  hs::IgnoreOpensslConfiguration();
  std::signal(SIGPIPE, SIG_IGN);
  sigset_t ends;  // taken by DataServer::Run
  sigemptyset(&ends);
  sigaddset(&ends, SIGTERM);
  sigaddset(&ends, SIGINT);
  sigprocmask(SIG_BLOCK, &ends, nullptr);
  ::mallopt(M_ARENA_MAX, 2);  // many threads, few of which work at a time
  return hs::Serve(argv[1]);
}

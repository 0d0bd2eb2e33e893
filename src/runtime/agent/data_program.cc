#include "runtime/agent/data_program.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <cstdlib>
#include <deque>
#include <utility>

#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/data/talk/hand_over.h"
#include "runtime/helper/helper.h"
#include "runtime/os/unix_socket.h"
#include "runtime/transport/sockets.h"
#include "wire/data/world_codec.h"

namespace hs {
namespace {

constexpr Duration kLook = 1s;
constexpr Duration kDataLookSoon = 5ms;
constexpr Duration kDataPausePerBox = 500us;  // between two looks, each of which reads all members
constexpr Duration kDataWaitMax = 30s;        // connections wait so long for it
constexpr std::size_t kDataWaitingMax = 256;
constexpr Duration kTellAll = 5s;
constexpr Duration kEndLook = 100ms;
constexpr int kEndLooks = 200;
constexpr int kNewsAtOnce = 20;  // in a second

// Any doubt counts as a store: the program looks into it.
bool MayHaveStore(const std::string& folder) {
  return std::ranges::any_of(std::array{"/index.db", "/files"}, [&](const char* name) {
    return ::access((folder + name).c_str(), F_OK) == 0 || errno != ENOENT;
  });
}

}  // namespace

struct DataProgram::Impl : std::enable_shared_from_this<Impl> {
  using Watched = boost::asio::posix::stream_descriptor;

  Impl(boost::asio::io_context& loop, std::string node_dir, std::string path, Cluster effects)
      : dir(std::move(node_dir)),
        folder(dir + "/data"),
        program(std::move(path)),
        cluster(std::move(effects)),
        timer(loop),
        news(loop),
        people(loop) {}

  void Begin();
  void Close();
  void WhenReadable(Watched& watched, void (Impl::*act)());
  void HearNews();
  bool Rest();
  void HearPeople();
  void TakeWaitingAt(int listening);
  void TakePassedTo(int socket_of_program);
  bool Take(char word, int connection);
  void Wake();
  void Arm(Duration wait);
  void Tick();
  void TellWorld(Time now, std::uint64_t mark);
  void PassWaiting(Time now);
  bool Send(char word, int file) const {
    return PassFile(socket.get(), folder + "/" + kAgentSocket, word, file);
  }
  bool Tell(char word, const std::string& bytes) const;
  void Launch(Time now);
  void AwaitEnd(int looks_left, std::function<void()> done);

  const std::string dir;
  const std::string folder;
  const std::string program;
  Cluster cluster;
  Helper helper{
      {.log = folder + "/log", .patience = kDiskHelperPatience, .word = "/homeostat-data", .path = dir}};
  Fd socket{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  boost::asio::steady_timer timer;
  Watched news;
  Watched people;  // has the name of the program's socket while that rests
  std::deque<std::pair<char, Fd>> waiting;
  bool closed = true;
  bool rests = false;
  Time waits_until{};     // connections wait up to then; zero once it has taken all
  bool launched = false;  // since it was last woken
  int heard = 0;          // a flood is not passed on
  Time heard_since{};
  std::string told;
  std::uint64_t told_mark = 0;
  Time told_at{};
  Time knock_due{};
  Time looked_at{};
  std::size_t boxes = 0;
};

DataProgram::DataProgram(boost::asio::io_context& loop, std::string dir, std::string program, Cluster cluster)
    : impl_(std::make_shared<Impl>(loop, std::move(dir), std::move(program), std::move(cluster))) {
  impl_->Begin();
}

DataProgram::~DataProgram() { impl_->Close(); }

bool DataProgram::Pass(int connection) {
  LookSoon();  // the caller may have a token that the program does not know yet
  // A box that leaves is still asked for what it has.
  return impl_->closed ? impl_->Send(kConnectionWord, connection) : impl_->Take(kConnectionWord, connection);
}

void DataProgram::LookSoon() {
  if (impl_->closed || impl_->rests) return;
  const Time now = ReadClocks().mono;
  const Time due = std::max(now + kDataLookSoon,
                            impl_->looked_at + kDataPausePerBox * static_cast<std::int64_t>(impl_->boxes));
  if (impl_->timer.expiry() > ToSteady(due)) impl_->Arm(due - now);
}

void DataProgram::Shutdown(std::function<void()> done) {
  impl_->Close();
  impl_->AwaitEnd(kEndLooks, std::move(done));
}

void DataProgram::Stop() {
  impl_->Close();
  const pid_t child = impl_->helper.Pid();
  if (!impl_->Tell(kEndNowWord, {}) && child != 0) ::kill(child, SIGTERM);
}

void DataProgram::Impl::Begin() {
  if (ProgramMark(program).empty())
    return Log("the object store cannot run on this box: the program {} is missing", program);
  closed = false;
  ::mkdir(folder.c_str(), 0700);
  if (auto bound = BindInPlace(folder + "/" + kNewsSocket, SOCK_DGRAM)) {
    news.assign(bound->Release());
    WhenReadable(news, &Impl::HearNews);
  } else {
    Log("events of jobs and objects cannot be received: {}", bound.error().message);
  }
  // People connect from now on and wait for the program. One that outlived the former agent keeps its socket.
  const bool has_store = MayHaveStore(folder);
  const bool listens =
      has_store && (ConnectUnix(folder + "/" + kPeopleSocket, SOCK_NONBLOCK) || errno == EAGAIN);
  if (listens || !Rest() || has_store) Wake();
  Tick();
}

void DataProgram::Impl::Close() {
  closed = true;
  timer.cancel();
  boost::system::error_code ignored;
  news.close(ignored);
  people.close(ignored);
  waiting.clear();
}

void DataProgram::Impl::WhenReadable(Watched& watched, void (Impl::*act)()) {
  watched.async_wait(Watched::wait_read,
                     [self = shared_from_this(), act](const boost::system::error_code& error) {
                       if (!error && !self->closed) ((*self).*act)();
                     });
}

void DataProgram::Impl::HearNews() {
  std::array<char, kNewsBytesMax> bytes;
  Fd passed;
  const std::size_t size = ReceiveNow(news.native_handle(), bytes, passed);
  WhenReadable(news, &Impl::HearNews);
  if (size == 0) return;
  if (passed && bytes[0] == kRestWord) {
    if (!Rest()) Wake();
    return TakePassedTo(passed.get());
  }
  if (passed) return TakeWaitingAt(passed.get());
  const Time now = ReadClocks().mono;
  if (now - heard_since >= kLook) heard = 0, heard_since = now;
  auto decision = DecodeNews({bytes.data(), size});
  if (decision && (decision->kind == kHoldingsNews || ++heard <= kNewsAtOnce))
    cluster.tell(*std::move(decision));
}

// False: nothing could start the program for a person, so it has to run.
bool DataProgram::Impl::Rest() {
  auto bound = BindInPlace(folder + "/" + kPeopleSocket, SOCK_STREAM);
  if (!bound) return false;
  rests = true;
  helper.Reset();
  if (people.is_open()) TakeWaitingAt(people.native_handle());
  boost::system::error_code ignored;
  people.close(ignored);
  people.assign(bound->Release());
  WhenReadable(people, &Impl::HearPeople);
  if (!waiting.empty()) Wake();
  return true;
}

void DataProgram::Impl::HearPeople() {
  if (!people.is_open()) return;
  TakeWaitingAt(people.native_handle());
  if (errno == EAGAIN) return WhenReadable(people, &Impl::HearPeople);
  // Out of descriptors. The program takes the socket's name when it starts.
  Wake();
}

void DataProgram::Impl::TakeWaitingAt(int listening) {
  while (true) {
    const Fd connection(::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC));
    if (!connection) return;
    (void)Take(kPersonWord, connection.get());
  }
}

// What was sent to the program after its last look. Nothing more arrives there: the program has ended or is about to.
void DataProgram::Impl::TakePassedTo(int socket_of_program) {
  ::shutdown(socket_of_program, SHUT_RD);
  std::array<char, 1> word{};
  for (Fd passed; ReceiveNow(socket_of_program, word, passed) != 0; passed.Close()) {
    if (passed && (word[0] == kConnectionWord || word[0] == kPersonWord)) (void)Take(word[0], passed.get());
  }
}

bool DataProgram::Impl::Take(char word, int connection) {
  if (rests) Wake();
  if (waits_until == Time{}) {
    if (Send(word, connection)) return true;
    if (errno != EAGAIN) return false;
    // Its socket queues as few as 10, and many boxes may ask at once.
    waits_until = ReadClocks().mono + kDataWaitMax;
    Arm(kDataLookSoon);
  }
  if (waiting.size() >= kDataWaitingMax) return false;
  Fd own(::fcntl(connection, F_DUPFD_CLOEXEC, 0));
  if (!own) return false;
  waiting.emplace_back(word, std::move(own));
  return true;
}

void DataProgram::Impl::Wake() {
  rests = false;
  launched = false;
  waits_until = ReadClocks().mono + kDataWaitMax;
  told.clear();
  Arm(0s);
}

void DataProgram::Impl::Arm(Duration wait) {
  timer.expires_after(wait);
  timer.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled && !self->closed) self->Tick();
  });
}

void DataProgram::Impl::Tick() {
  const Time now = ReadClocks().mono;
  if (rests) helper.Reset();
  const Glance glance = cluster.glance(rests);
  if (rests) return glance.needed ? Wake() : Arm(kLook);
  if (!glance.informed) return Arm(kEndLook);
  if (told.empty() || glance.mark != told_mark || now - told_at >= kTellAll) TellWorld(now, glance.mark);
  if (now >= knock_due) {
    const HelperState seen = helper.Knock(folder + "/" + kAgentSocket);
    if (seen != HelperState::kRunning) knock_due = now + kLook;
    if (seen != HelperState::kRunning && helper.Look(seen).stop) told.clear();
  }
  if (waits_until != Time{}) PassWaiting(now);
  if (waits_until == Time{}) return Arm(kLook);
  // A start takes 10 ms. One on a busy box is asked for less often.
  Arm(std::clamp<Duration>((now - (waits_until - kDataWaitMax)) / 4, kDataLookSoon, kEndLook));
}

void DataProgram::Impl::TellWorld(Time now, std::uint64_t mark) {
  // The program ignores this word. It shows whether the world is worth making.
  if (told.empty() && !Tell(kThereWord, {})) return errno == EAGAIN ? void() : Launch(now);
  DataWorld world = cluster.look();
  world.program = ProgramMark(program);
  looked_at = now;
  boxes = world.boxes.size();
  std::string bytes = EncodeWorld(world);
  if (bytes != told || now - told_at >= kTellAll) {
    if (!Tell(kWorldWord, bytes)) return errno == EAGAIN ? void() : Launch(now);
    told = std::move(bytes);
    told_at = now;
  }
  told_mark = mark;
}

void DataProgram::Impl::PassWaiting(Time now) {
  while (!told.empty() && !waiting.empty() && Send(waiting.front().first, waiting.front().second.get()))
    waiting.pop_front();
  const bool failed = told.empty() && launched && helper.Pid() == 0;
  if (failed) {
    // People are refused from now on, as by any program that has ended.
    boost::system::error_code ignored;
    people.close(ignored);
  }
  if (failed || now >= waits_until) waiting.clear();
  if (failed || now >= waits_until || (!told.empty() && waiting.empty())) waits_until = {};
}

bool DataProgram::Impl::Tell(char word, const std::string& bytes) const {
  const Fd memory = MemoryOf(bytes);
  return memory && Send(word, memory.get());
}

void DataProgram::Impl::Launch(Time now) {
  told.clear();
  if (!helper.Look(HelperState::kAbsent).start) return;
  launched = true;
  waits_until = now + kDataWaitMax;
  SpawnRequest request{.argv = {program, dir}};
  // What somebody loads into the agent is meant for the whole box. Nothing else of its environment is.
  if (const char* library = std::getenv("LD_PRELOAD"))
    request.environment = {std::string("LD_PRELOAD=") + library};
  if (const auto started = helper.Start(request); !started)
    Log("homeostat-data does not start: {}", started.error().message);
}

void DataProgram::Impl::AwaitEnd(int looks_left, std::function<void()> done) {
  const pid_t child = helper.Pid();
  // Its socket goes with it. The word is repeated, and means nothing more then.
  const bool listens = Tell(looks_left == 0 ? kEndNowWord : kEndWord, {}) || errno == EAGAIN;
  // One that was launched just now does not listen yet, and would stay.
  if (!listens && child != 0) ::kill(child, SIGTERM);
  if (looks_left == 0 || (!listens && child == 0)) return done();
  timer.expires_after(kEndLook);
  timer.async_wait([self = shared_from_this(), looks_left,
                    done = std::move(done)](const boost::system::error_code& cancelled) mutable {
    if (!cancelled) self->AwaitEnd(looks_left - 1, std::move(done));
  });
}

}  // namespace hs

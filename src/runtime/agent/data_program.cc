#include "runtime/agent/data_program.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "runtime/agent/log.h"
#include "runtime/data/talk/hand_over.h"
#include "runtime/os/spawn.h"
#include "wire/data/world_codec.h"

namespace hs {
namespace {

constexpr Duration kLook = 1s;
constexpr Duration kTellAll = 5s;
constexpr Duration kEndLook = 100ms;
constexpr int kEndLooks = 200;
constexpr int kNewsAtOnce = 20;  // between two looks

}  // namespace

DataProgram::DataProgram(boost::asio::io_context& loop, std::string dir, std::string program,
                         std::function<DataWorld()> look, std::function<void(Decision)> tell)
    : loop_(loop),
      dir_(std::move(dir)),
      socket_path_(dir_ + "/data/" + kAgentSocket),
      program_(std::move(program)),
      look_(std::move(look)),
      tell_(std::move(tell)),
      socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)),
      timer_(loop),
      news_(loop) {
  if (ProgramMark(program_).empty()) {
    Log("objects are not served here: {} is missing", program_);
  } else {
    ::mkdir((dir_ + "/data").c_str(), 0700);
    OpenNews();
    Tick();
  }
}

void DataProgram::OpenNews() {
  const std::string path = dir_ + "/data/" + kNewsSocket;
  if (path.size() >= sizeof(sockaddr_un::sun_path)) return;  // the program cannot have its own there either
  ::unlink(path.c_str());
  boost::system::error_code error;
  news_.open({}, error);
  if (!error) news_.bind(path, error);
  if (error) return Log("events of jobs and objects cannot be received: {}: {}", path, error.message());
  HearNews();
}

void DataProgram::HearNews() {
  news_.async_receive(boost::asio::buffer(heard_),
                      [this](const boost::system::error_code& error, std::size_t size) {
                        if (error) return;
                        auto news = DecodeNews({heard_.data(), size});
                        if (news && ++heard_now_ <= kNewsAtOnce) tell_(*std::move(news));
                        HearNews();
                      });
}

bool DataProgram::Tell(char word, const std::string& bytes) const {
  const Fd memory = MemoryOf(bytes);
  return memory && PassFile(socket_.get(), socket_path_, word, memory.get());
}

bool DataProgram::Pass(int connection) const {
  return PassFile(socket_.get(), socket_path_, kConnectionWord, connection);
}

void DataProgram::Tick() {
  DataWorld world = look_();
  world.program = ProgramMark(program_);
  std::string bytes = EncodeWorld(world);
  since_told_ += kLook;
  heard_now_ = 0;
  pause_ -= std::min<Duration>(pause_, kLook);
  if (child_ != 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = 0;
  if (bytes != told_ || since_told_ >= kTellAll) {
    if (Tell(kWorldWord, bytes)) {
      told_ = std::move(bytes);
      since_told_ = 0s;
      if (pause_ == 0s) restarts_.Reset();
    } else if (child_ == 0 && pause_ == 0s) {
      Launch();
    }
  }
  timer_.expires_after(kLook);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (!cancelled) Tick();
  });
}

void DataProgram::Launch() {
  pause_ = restarts_.Next();
  told_.clear();
  const Fd log(::open((dir_ + "/data/log").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  SpawnRequest request;
  request.argv = {program_, dir_};
  // What somebody loads into the agent is meant for the whole box. Nothing else of its environment is.
  if (const char* library = std::getenv("LD_PRELOAD"))
    request.environment = {std::string("LD_PRELOAD=") + library};
  request.group = ProcessGroup::kSession;
  request.standard = {-1, log.get(), log.get()};
  const auto started = SpawnProgram(request);
  if (!started) return Log("homeostat-data does not start: {}", started.error().message);
  child_ = *started;
}

void DataProgram::Shutdown(std::function<void()> done) {
  timer_.cancel();
  boost::system::error_code ignored;
  news_.close(ignored);
  if (!Tell(kEndWord, {})) {
    // One that was launched just now does not listen yet, and would stay.
    if (child_ != 0) ::kill(child_, SIGTERM);
    return done();
  }
  AwaitEnd(kEndLooks, std::move(done));
}

void DataProgram::Stop() {
  timer_.cancel();
  if (!Tell(kEndNowWord, {}) && child_ != 0) ::kill(child_, SIGTERM);
}

void DataProgram::AwaitEnd(int looks_left, std::function<void()> done) {
  // Its socket goes with it. The word is repeated, and means nothing more then.
  if (looks_left == 0) (void)Tell(kEndNowWord, {});
  if (looks_left == 0 || !Tell(kEndWord, {})) {
    if (child_ != 0) ::waitpid(std::exchange(child_, 0), nullptr, WNOHANG);
    return done();
  }
  timer_.expires_after(kEndLook);
  timer_.async_wait([this, looks_left, done = std::move(done)](const boost::system::error_code&) mutable {
    AwaitEnd(looks_left - 1, std::move(done));
  });
}

}  // namespace hs

#include "runtime/agent/tunnel_program.h"

#include <sys/wait.h>

#include <filesystem>

#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/data/talk/hand_over.h"
#include "runtime/os/spawn.h"
#include "runtime/tunnel/files/folder.h"
#include "runtime/tunnel/files/tunnel_files.h"

namespace hs {
namespace {

constexpr Duration kTunnelLook = 1s;
constexpr Duration kTunnelLookSoon = 5ms;

}  // namespace

TunnelProgram::TunnelProgram(boost::asio::io_context& loop, const std::string& data_dir, Look look)
    : data_dir_(std::filesystem::absolute(data_dir)),
      folder_(tunnel::FolderOf(data_dir_)),
      look_(std::move(look)),
      socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)),
      timer_(loop),
      world_(tunnel::ParseWorld(tunnel::ReadWhole(folder_ + "/" + tunnel::kWorldFile).value_or(""))
                 .value_or(tunnel::World{})) {
  Arm(kTunnelLookSoon);
}

bool TunnelProgram::Pass(int connection) const {
  // By way of the open folder, since the path of a socket has at most 107 bytes.
  const Fd folder(::open(folder_.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  return folder &&
         PassFile(socket_.get(), fmt::format("/proc/self/fd/{}/{}", folder.get(), tunnel::kSocketFile),
                  kConnectionWord, connection);
}

void TunnelProgram::LookSoon() {
  if (!stopped_ && timer_.expiry() > std::chrono::steady_clock::now() + kTunnelLookSoon) Arm(kTunnelLookSoon);
}

void TunnelProgram::LookUnlessRunning() {
  if (!tunnel::ProgramRuns(data_dir_)) LookSoon();
}

void TunnelProgram::Stop() {
  stopped_ = true;
  ::unlink((folder_ + "/" + tunnel::kWorldFile).c_str());
}

void TunnelProgram::Arm(Duration wait) {
  timer_.expires_after(wait);
  timer_.async_wait([this](const boost::system::error_code& cancelled) {
    if (cancelled || stopped_) return;
    Arm(kTunnelLook);
    Tick();
  });
}

void TunnelProgram::Tick() {
  if (child_ != 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = 0;
  const auto files = ReadTunnelFiles(data_dir_);
  const bool needed = !files || !files->offers.empty() || !files->reaches.empty();
  const bool runs = tunnel::ProgramRuns(data_dir_);
  if (!needed && !runs) return;
  world_ = look_(world_);
  const Result<void> told = tunnel::ReplaceFile(folder_ + "/" + tunnel::kWorldFile, TextOf(world_));
  if (!told && told.error().message != trouble_) Log("tunnel: {}", told.error().message);
  trouble_ = told ? "" : told.error().message;
  if (ReadClocks().mono < next_start_) return;
  if (runs) return restarts_.Reset();
  if (child_ == 0) Launch();
}

void TunnelProgram::Launch() {
  next_start_ = ReadClocks().mono + restarts_.Next();
  const Fd log(
      ::open((folder_ + "/" + tunnel::kLogFile).c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  const auto started = SpawnProgram({.argv = {world_.program_dir + "/" + tunnel::kProgram, data_dir_},
                                     .group = ProcessGroup::kSession,
                                     .standard = {-1, log.get(), log.get()}});
  if (!started) return Log("homeostat-tunnel does not start: {}", started.error().message);
  child_ = *started;
}

}  // namespace hs

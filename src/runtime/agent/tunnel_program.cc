#include "runtime/agent/tunnel_program.h"

#include <filesystem>

#include "runtime/agent/log.h"
#include "runtime/data/talk/hand_over.h"
#include "runtime/os/files.h"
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
      world_(tunnel::ParseWorld(ReadFile(folder_ + "/" + tunnel::kWorldFile).value_or(""))
                 .value_or(tunnel::World{})),
      helper_({.log = folder_ + "/" + tunnel::kLogFile, .word = tunnel::kProgram, .path = data_dir_}) {
  Arm(kTunnelLookSoon);
}

bool TunnelProgram::Pass(int connection) const {
  return PassFile(socket_.get(), folder_ + "/" + tunnel::kSocketFile, kConnectionWord, connection);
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
  const auto files = ReadTunnelFiles(data_dir_);
  const bool needed = !files || !files->offers.empty() || !files->reaches.empty();
  const bool runs = tunnel::ProgramRuns(data_dir_);
  if (!needed && !runs) return helper_.Reset();
  world_ = look_(world_);
  const Result<void> told = UpdateFile(folder_ + "/" + tunnel::kWorldFile, TextOf(world_));
  if (!told && told.error().message != trouble_) Log("tunnel: {}", told.error().message);
  trouble_ = told ? "" : told.error().message;
  if (!helper_.Look(runs ? helper_.Knock(folder_ + "/" + tunnel::kSocketFile) : HelperState::kAbsent).start)
    return;
  const auto started = helper_.Start({.argv = {world_.program_dir + "/" + tunnel::kProgram, data_dir_}});
  if (!started) Log("homeostat-tunnel does not start: {}", started.error().message);
}

}  // namespace hs

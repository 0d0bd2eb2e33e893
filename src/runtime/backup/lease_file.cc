#include "runtime/backup/lease_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <chrono>

#include "runtime/os/fd.h"

namespace hs {
namespace {

constexpr const char* kName = "tether";  // shims of every version read this name

}  // namespace

// In place and of one length: a full disk does not end the replica.
void RenewReplicaLease(const std::filesystem::path& dir, const ProcessName& shim, Duration since_boot) {
  const Fd file(open((dir / kName).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  const std::string text =
      fmt::format("{:020}\n", std::chrono::duration_cast<std::chrono::seconds>(since_boot).count());
  if (!file || pwrite(file.get(), text.data(), text.size(), 0) != static_cast<ssize_t>(text.size())) return;
  if (IsAlive(shim)) kill(shim.pid, SIGUSR1);
}

void RemoveReplicaLease(const std::filesystem::path& dir) { unlink((dir / kName).c_str()); }

}  // namespace hs

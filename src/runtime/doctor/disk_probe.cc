#include "runtime/doctor/disk_probe.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>

#include <array>

#include "core/health/disk_stall.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs::doctor {
namespace {

// After this time a disk that still completes other writes is only slow.
constexpr int kDiskProbeSecondsMax = 22;

// It closes all descriptors but `done`, so that it holds no pipe of the caller while it is blocked.
[[noreturn]] void WriteProbeAndExit(const char* path, int done) {
  static constexpr std::array<char, 4096> kBlock{};
  ::dup2(done, 0);
  ::closefrom(1);
  const int file = ::open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
  if (file >= 0 && ::pwrite(file, kBlock.data(), kBlock.size(), 0) > 0) (void)::fdatasync(file);
  ::_exit(0);
}

}  // namespace

bool DiskHangs(const std::string& data_dir) {
  struct stat about {};
  auto pipe = MakePipe();
  if (!pipe || ::stat(data_dir.c_str(), &about) != 0) return false;
  const std::string path = data_dir + "/" + kDiskProbeFile;
  const pid_t child = ::fork();
  if (child < 0) return false;
  if (child == 0) WriteProbeAndExit(path.c_str(), pipe->write.get());
  pipe->write.Close();
  const std::string stat = fmt::format("/sys/dev/block/{}:{}/stat", major(about.st_dev), minor(about.st_dev));
  DiskStall stall(kDiskHungAfter);
  for (int second = 0; second < kDiskProbeSecondsMax; ++second) {
    if (stall.Step(MonotonicNow(),
                   {.probe_waits = true, .counters = ParseDiskCounters(ReadFile(stat).value_or(""))}))
      return true;
    pollfd ended{pipe->read.get(), POLLIN, 0};
    if (::poll(&ended, 1, 1000) != 1) continue;
    ::waitpid(child, nullptr, 0);
    break;
  }
  return false;
}

}  // namespace hs::doctor

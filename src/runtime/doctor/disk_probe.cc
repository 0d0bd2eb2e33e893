#include "runtime/doctor/disk_probe.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>

#include "core/health/disk_stall.h"
#include "runtime/os/clock.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"

namespace hs::doctor {
namespace {

// After this time a disk that still completes other writes is only slow.
constexpr int kDiskProbeSecondsMax = 22;

}  // namespace

bool DiskHangs(const std::string& data_dir) {
  struct stat about {};
  auto pipe = MakePipe();
  if (!pipe || ::stat(data_dir.c_str(), &about) != 0) return false;
  const Result<pid_t> child =
      SpawnProgram({.argv = {"dd", "if=/dev/zero", "of=" + data_dir + "/" + kDiskProbeFile, "bs=4096",
                             "count=1", "oflag=nofollow", "conv=nocreat,notrunc,fdatasync"},
                    .fd3 = pipe->write.get()});
  if (!child) return false;
  pipe->write.Close();
  const std::string stat = fmt::format("/sys/dev/block/{}:{}/stat", major(about.st_dev), minor(about.st_dev));
  DiskStall stall(kDiskHungAfter);
  for (int second = 0; second < kDiskProbeSecondsMax; ++second) {
    if (stall.Step(MonotonicNow(),
                   {.probe_waits = true, .counters = ParseDiskCounters(ReadFile(stat).value_or(""))}))
      return true;
    pollfd ended{pipe->read.get(), POLLIN, 0};
    if (::poll(&ended, 1, 1000) != 1) continue;
    ::waitpid(*child, nullptr, 0);
    break;
  }
  return false;
}

}  // namespace hs::doctor

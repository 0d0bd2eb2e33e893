#include <errno.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstring>

#include "runtime/bundle/archive/layer.h"

namespace hs::bundle {
namespace {

// Owners, modes, whiteouts (devices) and file capabilities.
constexpr int kKept[] = {CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_FSETID, CAP_MKNOD, CAP_SETFCAP};

bool KeepOnly() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct data[2]{};
  for (const int capability : kKept) data[capability / 32].permitted |= 1U << (capability % 32);
  for (auto& half : data) half.effective = half.permitted;
  return syscall(SYS_capset, &header, data) == 0;
}

}  // namespace

Result<void> MountOnLayers(const std::filesystem::path& target, const std::vector<std::string>& below) {
  if (below.empty()) return {};
  const std::string upper = target.filename();
  const std::string work = upper + kLayerWorkSuffix;
  // With an index, `target` would depend on the work directory. userxattr rules out all else that it could depend on.
  std::string options = "userxattr,index=off,upperdir=" + upper + ",workdir=" + work + ",lowerdir=";
  for (auto at = below.rbegin(); at != below.rend(); ++at) options += (at == below.rbegin() ? "" : ":") + *at;
  const bool done = unshare(CLONE_NEWNS) == 0 &&
                    mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
                    chdir(target.parent_path().c_str()) == 0 && mkdir(work.c_str(), 0700) == 0 &&
                    mount("overlay", upper.c_str(), "overlay", MS_NODEV | MS_NOEXEC, options.c_str()) == 0;
  if (!done)
    return Fail(Reaction::kRetryLater, std::string("stacking the lower layers: ") + std::strerror(errno));
  return {};
}

Result<void> ConfineTo(const std::filesystem::path& target, std::uint64_t cpu_seconds_max) {
  const rlimit cpu{cpu_seconds_max, cpu_seconds_max};
  const bool done = (cpu_seconds_max == 0 || setrlimit(RLIMIT_CPU, &cpu) == 0) &&
                    chdir(target.c_str()) == 0 && chroot(".") == 0 && chdir("/") == 0 &&
                    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && KeepOnly();
  if (!done) return Fail(Reaction::kRetryLater, target.string() + ": " + std::strerror(errno));
  return {};
}

}  // namespace hs::bundle

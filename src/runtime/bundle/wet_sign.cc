#include "runtime/bundle/wet_sign.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "runtime/os/fd.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr const char* kBootId = "/proc/sys/kernel/random/boot_id";

}  // namespace

WetSign::WetSign(fs::path path, std::string boot)
    : path_(std::move(path)), boot_(boot.empty() ? ReadFile(kBootId).value_or("") : std::move(boot)) {}

Result<void> WetSign::Hang(bool durable) const {
  const Fd file(open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file || !WriteAll(file.get(), boot_)) return SystemError(path_);
  // What counts after a loss of power is that it is there: one that is empty is of another boot as well.
  return durable ? SyncFolder(path_.parent_path()) : Result<void>();
}

bool WetSign::IsOfAnotherBoot() const {
  std::error_code unknown;
  return fs::exists(path_, unknown) && ReadFile(path_).value_or("") != boot_;
}

void WetSign::Dry(const fs::path& folder) const {
  std::error_code unknown;
  if (!fs::exists(path_, unknown)) return;
  const int fd = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return;
  if (syncfs(fd) == 0) Remove();
  close(fd);
}

void WetSign::Remove() const { unlink(path_.c_str()); }

}  // namespace hs

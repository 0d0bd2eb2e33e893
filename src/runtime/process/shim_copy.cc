#include "runtime/process/shim_copy.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <string>

namespace hs {

Fd SealedCopyOf(const std::filesystem::path& program) {
  const Fd file(open(program.c_str(), O_RDONLY | O_CLOEXEC));
  const Fd copy(memfd_create("homeostat-shim", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (!file || !copy) return {};
  ssize_t sent = 0;
  do {
    sent = sendfile(copy.get(), file.get(), nullptr, std::size_t{1} << 24);
  } while (sent > 0);
  struct stat info {};
  if (sent < 0 || fstat(copy.get(), &info) != 0 || (info.st_mode & S_IXOTH) == 0 ||
      fcntl(copy.get(), F_ADD_SEALS, F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE) != 0)
    return {};
  return Fd(open(("/proc/self/fd/" + std::to_string(copy.get())).c_str(), O_RDONLY | O_CLOEXEC));
}

}  // namespace hs

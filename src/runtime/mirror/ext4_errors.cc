#include "runtime/mirror/ext4_errors.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <array>
#include <filesystem>

#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

// From the kernel's Documentation/filesystems/ext4/super.rst.
constexpr off_t kSuperblockAt = 1024;
constexpr std::size_t kStateAt = 0x3a;
constexpr std::size_t kErrorCountAt = 0x194;
constexpr unsigned char kStateHasErrors = 2;

}  // namespace

bool HasExt4Errors(const std::string& folder) {
  struct stat about {};
  if (::stat(folder.c_str(), &about) != 0) return false;
  std::error_code error;
  const std::string link = fmt::format("/sys/dev/block/{}:{}", major(about.st_dev), minor(about.st_dev));
  const std::string name = std::filesystem::read_symlink(link, error).filename();
  if (error) return false;
  if (ReadFile("/sys/fs/ext4/" + name + "/errors_count").value_or("0\n") != "0\n") return true;
  // Newer kernels also name the state, which a shutdown reaches without a counted error.
  const std::string options = ReadFile("/proc/fs/ext4/" + name + "/options").value_or("");
  return options.contains("\nemergency_ro\n") || options.contains("\nshutdown\n");
}

Result<void> RepairIfDamaged(const Tools& tools, const std::string& device, const std::string& for_people) {
  std::array<unsigned char, 1024> block{};
  if (const Fd file(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
      !file || ::pread(file.get(), block.data(), block.size(), kSuperblockAt) != std::ssize(block))
    return SystemError(device);
  const bool counted = (block[kErrorCountAt] | block[kErrorCountAt + 1] | block[kErrorCountAt + 2] |
                        block[kErrorCountAt + 3]) != 0;
  if (!counted && (block[kStateAt] & kStateHasErrors) == 0) return {};
  const Result<ProgramEnd> checked = tools.Try({"e2fsck", "-f", "-p", device}, {});
  if (!checked) return std::unexpected(checked.error());
  if (checked->exit_code <= 3) return {};  // 1 and 2: errors were corrected
  return BadInput("the file system is damaged. Run: e2fsck " + for_people);
}

}  // namespace hs::mirror

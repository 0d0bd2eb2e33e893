#include "runtime/container/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "runtime/os/files.h"
#include "wire/names.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

// Where /run is not in memory, a part of it is made so.
Result<void> MakeFolder(const fs::path& folder) {
  const fs::path base = folder.parent_path();
  std::error_code error;
  fs::create_directories(base, error);
  struct statfs info;
  if (statfs(base.c_str(), &info) != 0) return SystemError(base);
  const bool in_memory = info.f_type == TMPFS_MAGIC || info.f_type == RAMFS_MAGIC;
  if (!in_memory &&
      mount("homeostat", base.c_str(), "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=0700") != 0)
    return SystemError(base);
  if (chmod(base.c_str(), 0700) != 0) return SystemError(base);
  fs::remove_all(folder, error);
  fs::create_directories(folder, error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", folder.string(), error.message()));
  return {};
}

Result<void> WriteSecret(const fs::path& path, const std::string& text, const Mount& mount) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400);
  if (fd < 0) return SystemError(path);
  bool good = write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  unsigned uid = 0;
  unsigned gid = 0;
  if (std::sscanf(mount.owner.c_str(), "%u:%u", &uid, &gid) == 2) good = good && fchown(fd, uid, gid) == 0;
  good = good && fchmod(fd, mount.mode != 0 ? mount.mode & 0777 : 0444) == 0;
  const Result<void> failed = good ? Result<void>() : SystemError(path);
  close(fd);
  return failed;
}

}  // namespace

std::string SecretsRootOf(NodeId node) { return fmt::format("/run/homeostat-{}", node.Hex().substr(0, 12)); }

fs::path SecretsFolder(const NodeId& node, ReplicaId id) {
  return fmt::format("{}/{:016x}", SecretsRootOf(node), id.value);
}

Result<std::vector<Bind>> SecretBinds(const ServiceSpec& spec, const std::vector<SecretDoc>& secrets,
                                      const OpenSecretDoc& open, const fs::path& folder) {
  std::vector<Bind> binds;
  for (const Mount& mount : spec.mounts) {
    if (mount.kind != MountKind::kSecret) continue;
    if (binds.empty()) {
      if (auto made = MakeFolder(folder); !made) return std::unexpected(made.error());
    }
    const auto secret = std::ranges::find(secrets, mount.source, &SecretDoc::name);
    if (secret == secrets.end() || !open)
      return BadInput(
          fmt::format("secret {0} does not exist: homeostat secret create {0} FILE", mount.source));
    const auto text = open(*secret);
    if (!text) return std::unexpected(text.error());
    const fs::path path = folder / std::to_string(binds.size());
    if (auto written = WriteSecret(path, *text, mount); !written) return std::unexpected(written.error());
    binds.push_back({path, mount.target, true});
  }
  return binds;
}

// A file of one line ends with a line break, which is no part of a password.
Result<std::vector<std::string>> SecretVariables(const ServiceSpec& spec, const fs::path& folder) {
  constexpr std::size_t kVariableBytesMax = 100 << 10;  // Linux takes 128 KB for a name and its value.
  std::vector<std::string> variables;
  int number = -1;
  for (const Mount& mount : spec.mounts) {
    number += mount.kind == MountKind::kSecret;
    if (mount.variable.empty()) continue;
    auto value = ReadFile(folder / std::to_string(number));
    if (!value) return Fail(Reaction::kRetryLater, fmt::format("secret {} cannot be read", mount.source));
    if (value->ends_with('\n')) value->resize(value->size() - (value->ends_with("\r\n") ? 2 : 1));
    if (!IsText(*value, kVariableBytesMax))
      return BadInput(
          fmt::format("secret {} cannot be the variable {}: it must be UTF-8 text of at most 100 KB",
                      mount.source, mount.variable));
    variables.push_back(mount.variable + "=" + *value);
  }
  return variables;
}

}  // namespace hs

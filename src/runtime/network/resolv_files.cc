#include "runtime/network/resolv_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <thread>
#include <vector>

#include "runtime/network/attached.h"
#include "runtime/network/names_files.h"
#include "runtime/network/resolver/tables.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/process/proc_tree.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr const char* kBoxResolvConf = "/etc/resolv.conf";

std::vector<fs::path> HostFolders(const fs::path& dir) {
  std::vector<fs::path> folders;
  std::error_code error;
  for (fs::directory_iterator it(dir / "on-box", error), end; !error && it != end; it.increment(error))
    folders.push_back(it->path());
  return folders;
}

// Keeps the inode, which is what a container has mounted.
bool OverwriteInPlace(const fs::path& path, const std::string& text) {
  const Fd file(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return file && write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
         ftruncate(file.get(), static_cast<off_t>(text.size())) == 0;
}

// A symbolic link counts as itself.
bool AreSameEntry(const std::string& one, const std::string& other) {
  struct stat first {};
  struct stat second {};
  return lstat(one.c_str(), &first) == 0 && lstat(other.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

bool HasOwnMounts(const std::string& process) {
  std::error_code error;
  const fs::path own = fs::read_symlink(process + "/ns/mnt", error);
  return !error && own != fs::read_symlink("/proc/self/ns/mnt", error) &&
         own != fs::read_symlink("/proc/1/ns/mnt", error);
}

}  // namespace

Result<void> WriteForAll(const fs::path& path, const std::string& text) {
  auto written = ReplaceFile(path, text, 0640);
  std::error_code error;
  if (written) fs::permissions(path, fs::perms{0644}, error);
  return written;
}

Result<void> WriteResolvConf(const fs::path& folder, const ContainerSpec& spec, bool internal,
                             const std::string& server) {
  const dns::ResolvConf own = DnsKeysOf(spec);
  if (auto kept = ReplaceFile(folder / "dns", RenderDnsKeys(own, internal), 0640); !kept) return kept;
  const dns::ResolvConf box = dns::BoxResolvConf(dns::ReadResolvConf(kBoxResolvConf));
  return WriteForAll(folder / "resolv.conf", RenderResolvConf(own, box, server));
}

fs::path HostFolderOf(const fs::path& dir, ReplicaId id) { return dir / "on-box" / IdText(id); }

Result<void> WriteHostResolvConf(const fs::path& folder, const ContainerSpec& spec) {
  const dns::ResolvConf own = DnsKeysOf(spec);
  const std::string text = RenderHostResolvConf(own, dns::ReadResolvConf(kBoxResolvConf));
  auto kept = ReplaceFile(folder / "dns", RenderDnsKeys(own, false), 0640);
  if (kept) kept = ReplaceFile(folder / "written", text, 0640);
  return kept ? WriteForAll(folder / "resolv.conf", text) : kept;
}

void FollowBoxResolvConf(const fs::path& dir) {
  for (const fs::path& folder : HostFolders(dir)) {
    const std::string box = dns::ReadResolvConf(kBoxResolvConf);
    const Result<std::string> keys = ReadFile(folder / "dns");
    const Result<std::string> written = ReadFile(folder / "written");
    if (box.empty() || !keys || !written) continue;  // an empty file is being rewritten
    const std::string text = RenderHostResolvConf(dns::ParseResolvConf(*keys), box);
    if (text == *written) continue;
    const std::string shown = dns::ReadResolvConf(folder / "resolv.conf");
    if (shown == text || (shown == *written && OverwriteInPlace(folder / "resolv.conf", text)))
      (void)ReplaceFile(folder / "written", text, 0640);
  }
}

void RemoveHostFolders(const fs::path& dir, const std::set<ReplicaId>& except) {
  std::error_code error;
  for (const fs::path& folder : HostFolders(dir))
    if (!except.contains(ReplicaDir::IdOf(folder.filename()).value_or(ReplicaId{})))
      fs::remove_all(folder, error);
}

void RestoreResolvConfMount(const fs::path& dir, ReplicaId id) {
  const auto pids = ReplicaDir(dir.parent_path(), id).ReadPids();
  if (!pids) return;
  const std::string shim = fmt::format("/proc/{}", pids->shim.pid);
  if (!AreSameEntry(shim + "/root" + kBoxResolvConf, kBoxResolvConf)) return;
  const Fd mounts(open((shim + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
  if (!mounts || !HasOwnMounts(shim) || !IsAlive(pids->shim)) return;
  const fs::path path = FolderOf(dir, id) / "resolv.conf";
  const Fd file(
      static_cast<int>(syscall(SYS_open_tree, AT_FDCWD, path.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC)));
  if (!file) return;
  // Only a thread with a root directory of its own may change its mount namespace. A symbolic link is covered, not
  // followed, so the mount survives a replacement of the link's target.
  std::thread([&] {
    if (unshare(CLONE_FS) == 0 && setns(mounts.get(), CLONE_NEWNS) == 0)
      syscall(SYS_move_mount, file.get(), "", AT_FDCWD, kBoxResolvConf, MOVE_MOUNT_F_EMPTY_PATH);
  }).join();
}

}  // namespace hs

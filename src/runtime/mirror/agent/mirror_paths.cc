#include "runtime/mirror/agent/mirror_paths.h"

#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "runtime/os/spawn.h"
#include "runtime/os/unix_socket.h"
#include "wire/mirror/frames.h"

namespace hs {
namespace {

MirrorLack LackOfDrbdModule() {
  MirrorLack other_version{"its kernel has DRBD 9, and mirrors need the DRBD 8.4 that comes with Linux",
                           "Remove the package drbd-dkms, and reboot"};
  if (std::string word, version; std::ifstream("/proc/drbd") >> word >> version)
    return version.starts_with("8.4") ? MirrorLack{} : other_version;
  utsname system{};
  ::uname(&system);
  std::ifstream modules(std::string("/lib/modules/") + system.release + "/modules.dep");
  for (std::string line; std::getline(modules, line);) {
    if (line.substr(0, line.find(':')).find("/drbd.ko") == std::string::npos) continue;
    if (!line.starts_with("kernel/")) return other_version;
    return FindProgram("modprobe").empty() ? MirrorLack{"modprobe is not installed", "Run: apt install kmod"}
                                           : MirrorLack{};
  }
  return {
      std::string("its kernel ") + system.release + " has no module drbd",
      "After an upgrade of the kernel, reboot. Otherwise boot Debian's standard kernel; on Ubuntu, install "
      "linux-modules-extra"};
}

}  // namespace

std::string MirrorsFolder(const std::string& data_dir) { return data_dir + "/mirrors"; }

std::string MirrorFolder(const std::string& data_dir, std::string_view id) {
  return MirrorsFolder(data_dir) + "/" + std::string(id);
}

std::string MirrorMount(const std::string& data_dir, std::string_view id) {
  return MirrorFolder(data_dir, id) + "/mount";
}

std::vector<std::string> MirrorsOnDisk(const std::string& data_dir) {
  std::vector<std::string> ids;
  std::error_code error;
  for (std::filesystem::directory_iterator it(MirrorsFolder(data_dir), error), end; !error && it != end;
       it.increment(error)) {
    if (std::string name = it->path().filename(); mirror::IsMirrorId(name)) ids.push_back(std::move(name));
  }
  std::ranges::sort(ids);
  return ids;
}

Fd ConnectToMirrorProgram(const std::string& data_dir) {
  return ConnectUnix(MirrorsFolder(data_dir) + "/socket", SOCK_NONBLOCK);
}

Fd ListenAsMirrorProgram(const std::string& data_dir) {
  return BindUnix(MirrorsFolder(data_dir) + "/socket", SOCK_STREAM);
}

bool HasMountOfDrbdItself(const std::string& data_dir) {
  const std::vector<std::string> ids = MirrorsOnDisk(data_dir);
  std::ifstream mounts("/proc/self/mounts");
  for (std::string device, folder, rest; std::getline(mounts >> device >> folder, rest);) {
    const auto is_there = [&](const std::string& id) { return folder.ends_with("/" + id + "/mount"); };
    if (device.starts_with("/dev/drbd") && std::ranges::any_of(ids, is_there)) return true;
  }
  return false;
}

MirrorLack LackForMirrors() {
  if (::geteuid() != 0) return {"its agent does not run as root", "Start the agent as root"};
  if (MirrorLack lack = LackOfDrbdModule(); !lack.cause.empty()) return lack;
  if (FindProgram("drbdsetup").empty() || FindProgram("drbdmeta").empty())
    return {"drbd-utils is not installed", "Run: apt install --no-install-recommends drbd-utils"};
  if (FindProgram("mke2fs").empty()) return {"e2fsprogs is not installed", "Run: apt install e2fsprogs"};
  return {};
}

std::string WhyCannotMirror() {
  const MirrorLack lack = LackForMirrors();
  return lack.cause.empty() ? "" : lack.cause + ". " + lack.remedy;
}

}  // namespace hs

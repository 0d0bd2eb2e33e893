#include "runtime/network/forwarding.h"

#include <net/if.h>
#include <sys/stat.h>

#include <ctime>
#include <fstream>
#include <vector>

namespace hs {
namespace {

constexpr const char* kInterfaceSettings = "/proc/sys/net/ipv4/conf/";
constexpr int kForContainers = 2;

std::vector<std::string> InterfaceNames() {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator it(kInterfaceSettings, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (name != "all" && name != "default" && name != "lo" && !name.starts_with("hsv")) names.push_back(name);
  }
  return names;
}

// -1: there is no such interface.
int ForwardingOf(const std::string& interface) {
  int value = 0;
  return std::ifstream(kInterfaceSettings + interface + "/forwarding") >> value ? value : -1;
}

void SetForwarding(const std::string& interface, int value) {
  std::ofstream(kInterfaceSettings + interface + "/forwarding") << value;
}

}  // namespace

Forwarding ReadForwarding() {
  Forwarding found;
  for (const std::string& name : InterfaceNames()) {
    const int value = name.starts_with("hs-") ? 1 : ForwardingOf(name);
    const unsigned index = value == 0 || value == kForContainers ? if_nametoindex(name.c_str()) : 0;
    if (index == 0) continue;
    found.restricted.insert(index);
    if (value == 0) found.off.insert(name);
  }
  return found;
}

void ForwardForContainers(const std::set<std::string>& interfaces) {
  for (const std::string& name : interfaces)
    if (ForwardingOf(name) == 0) SetForwarding(name, kForContainers);
}

bool ForwardAll(const std::string& interface) {
  if (ForwardingOf(interface) == 0) SetForwarding(interface, 1);
  return ForwardingOf(interface) > 0;
}

void StopForwarding() {
  const std::vector<std::string> names = InterfaceNames();
  for (const std::string& name : names)
    if (name.starts_with("hs-") && !name.ends_with('t')) return;  // a carrier's name ends with t
  for (const std::string& name : names)
    if (ForwardingOf(name) == kForContainers) SetForwarding(name, 0);
}

bool ForwardsSinceOldVersion(const std::filesystem::path& dir) {
  const std::filesystem::path mark = dir / "forwarding";
  struct stat about {};
  if (stat(mark.c_str(), &about) != 0) return false;
  timespec uptime{};
  clock_gettime(CLOCK_BOOTTIME, &uptime);
  if (about.st_mtime >= std::time(nullptr) - uptime.tv_sec && ForwardingOf("all") == 1) return true;
  std::error_code error;
  std::filesystem::remove(mark, error);
  return false;
}

}  // namespace hs

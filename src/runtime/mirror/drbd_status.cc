#include "runtime/mirror/drbd_status.h"

#include <array>
#include <charconv>
#include <sstream>
#include <string>

#include "runtime/os/files.h"

namespace hs::mirror {
namespace {

Disk DiskNamed(std::string_view name) {
  if (name == "UpToDate") return Disk::kUpToDate;
  if (name == "Consistent") return Disk::kConsistent;
  if (name == "Outdated") return Disk::kOutdated;
  if (name == "Inconsistent") return Disk::kInconsistent;
  if (name == "Diskless" || name == "Failed") return Disk::kDiskless;
  return Disk::kUnknown;
}

Link LinkNamed(std::string_view name) {
  if (name == "StandAlone" || name == "Unconfigured") return Link::kStandAlone;
  if (name == "Connected") return Link::kConnected;
  if (name.starts_with("Verify")) return Link::kVerifying;
  if (name.find("Sync") != std::string_view::npos || name.starts_with("WFBitMap")) return Link::kSyncing;
  return Link::kConnecting;
}

// A word of "cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----".
void TakeStatusWord(std::string_view word, Device& device) {
  const std::string_view value = word.substr(word.find(':') + 1);
  const std::string_view own = value.substr(0, value.find('/'));
  const std::string_view peers = value.substr(value.find('/') + 1);
  if (word.starts_with("cs:")) {
    device.link = LinkNamed(value);
    device.sends = value == "SyncSource";
  } else if (word.starts_with("ro:")) {
    device.primary = own == "Primary";
    device.peer_primary = peers == "Primary";
  } else if (word.starts_with("ds:")) {
    device.disk = DiskNamed(own);
    device.peer_disk = DiskNamed(peers);
  } else if (value == word && word.size() == 6 && word[0] == 's') {
    device.held = true;
  }
}

// Of the line "ns:6144 nr:0 dw:274344 ...". `key`: as " dw:".
std::uint64_t DrbdCounter(std::string_view line, std::string_view key) {
  std::uint64_t count = 0;
  if (const std::size_t at = line.find(key); at != std::string_view::npos)
    std::from_chars(line.data() + at + key.size(), line.data() + line.size(), count);
  return count;
}

// Amounts are in KiB.
void TakeCounters(std::string_view line, Device& device) {
  const auto bytes = [&](std::string_view key) { return DrbdCounter(line, key) * 1024; };
  device.received_bytes = bytes(" nr:");
  device.out_of_sync_bytes = bytes(" oos:");
  if (device.primary && device.link > Link::kConnected) device.traffic.disk_read_bytes = bytes(" dr:");
  if (DrbdCounter(line, " ap:") > 0) device.busy_at_bytes = bytes(" dw:") + bytes(" dr:");
}

}  // namespace

Device ParseDrbdStatus(std::string_view text, int minor) {
  Device device;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string word;
    words >> word;
    if (device.up) {
      if (word.starts_with("ns:")) TakeCounters(line, device);
      break;
    }
    device.up = word == std::to_string(minor) + ":";
    while (device.up && words >> word) TakeStatusWord(word, device);
  }
  return device;
}

Device ReadDrbdStatus(int minor) {
  Device device = ParseDrbdStatus(ReadFile("/proc/drbd").value_or(""), minor);
  Traffic& traffic = device.traffic;
  if (traffic.disk_read_bytes == 0) return device;
  // The kernel's Documentation/block/stat.rst: the third and seventh numbers are the sectors read and written.
  std::istringstream numbers(ReadFile("/sys/block/drbd" + std::to_string(minor) + "/stat").value_or(""));
  std::array<std::uint64_t, 7> stat{};
  for (std::uint64_t& number : stat) numbers >> number;
  traffic.read_bytes = stat[2] * 512;
  traffic.written_bytes = stat[6] * 512;
  return device;
}

}  // namespace hs::mirror

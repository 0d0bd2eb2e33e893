#include "runtime/network/conntrack_limit.h"

#include <algorithm>
#include <fstream>

#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::uint64_t kMemoryPerEntry = 8 << 10;  // An entry takes 320 bytes, so a full table takes 4 %.
constexpr std::uint64_t kConntrackEntriesMax = 262144;  // the kernel's own choice above 4 GB

}  // namespace

bool RaiseConntrackLimit(std::uint64_t memory_bytes, const std::string& settings) {
  const std::uint64_t wanted = std::min(memory_bytes / kMemoryPerEntry, kConntrackEntriesMax);
  // The kernel also drops a connection whose hash chain is too long, so the buckets grow first.
  for (const char* name : {"/nf_conntrack_buckets", "/nf_conntrack_max"}) {
    std::uint64_t present = 0;
    if (!(std::ifstream(settings + name) >> present)) return false;
    // A maximum of 0 means no limit.
    if (present != 0 && present < wanted) (void)WriteInPlace(settings + name, std::to_string(wanted));
  }
  return true;
}

}  // namespace hs

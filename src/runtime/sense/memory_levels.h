// Reads how much memory is left: in the machine, and in a cgroup with a limit.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/health/memory_sample.h"
#include "runtime/sense/kept_file.h"

namespace hs {

class MemoryLevels {
 public:
  // `group`: empty for the machine. Absent: it cannot be read, or has no limit below the machine's memory.
  std::optional<MemoryLevel> Read(const std::string& group);

 private:
  std::optional<MemoryLevel> OfMachine();

  ReadBuffer buffer_;
  KeptFile meminfo_{"/proc/meminfo"};
  KeptFile pressure_{"/proc/pressure/memory"};
  KeptFile zfs_{"/proc/spl/kstat/zfs/arcstats"};
};

// Adds `group` and each group above it that has a memory limit.
void AddLimitedGroups(std::string group, std::set<std::string>& limited);

}  // namespace hs

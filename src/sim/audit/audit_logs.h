// The audit log in the simulated world. Boxes write entries during the faults, and copy them as core/audit decides.
//
// The checker demands that each copy is the beginning of what was written, that an entry which a living box has is on three
// boxes in the end, and that a search finds it then.
#pragma once

#include <optional>

#include "core/audit/copier.h"
#include "sim/world.h"

namespace hs::sim {

class AuditLogs {
 public:
  AuditLogs(World& world, Prng prng) : world_(world), prng_(prng), boxes_(world.size()) {}

  void Schedule(Time end);
  // When the world has converged.
  void Finish(std::vector<std::string>& violations);

 private:
  struct BoxLog {
    NodeId disk;
    std::map<SegmentId, std::string> files;
    std::uint32_t life = 0;
    SegmentId own;
    std::optional<AuditCopier> copier;

    std::vector<AuditSegment> List() const;
  };

  // Follows the restarts and the lost disks of the box.
  BoxLog& LogOf(HostIndex index);
  void Pulse();
  void Step(HostIndex index);
  void Deliver(HostIndex from, std::uint32_t life, const AuditCopier::Send& send);
  std::string Flaw();

  World& world_;
  Prng prng_;
  std::vector<BoxLog> boxes_;
  std::map<SegmentId, std::string> written_;
  Time writes_until_;
  bool finished_ = false;
};

}  // namespace hs::sim

// The record in the simulated world. Boxes record their notable events during the faults, and copy them as core/record decides.
//
// The checker looks at the disks of the living boxes in the end. All that is on one of them must be on three. A search from any
// box must find exactly those events, also after one box is lost and the copies of another are damaged.
#pragma once

#include "core/record/holders.h"
#include "sim/world.h"
#include "wire/record/search.h"

namespace hs::sim {

class RecordedEvents : public Watcher {
 public:
  RecordedEvents(World& world, Prng prng) : world_(world), prng_(prng), boxes_(world.size()) {}

  void Schedule(Time end);
  // When the world has converged.
  void Finish(std::vector<std::string>& violations);

  void OnOutput(Time now, const Host& host, const Output& output) override;

 private:
  struct BoxRecord {
    NodeId disk;
    std::map<SegmentId, std::string> files;
    std::uint32_t life = 0;
    SegmentId own;
    std::optional<record::Replicator> replicator;

    std::vector<AuditSegment> List() const;
  };
  struct Written {
    SegmentId segment;
    std::size_t end = 0;  // of its frame
    Event event;
  };

  // Follows the restarts and the lost disks of the box.
  BoxRecord& RecordOf(HostIndex index);
  void Pulse();
  void Send(HostIndex index, record::Replicator::Sends sends);
  void Deliver(HostIndex from, std::uint32_t life, const AuditCopier::Send& send);
  std::vector<HostIndex> Living() const;
  std::map<SegmentId, std::size_t> LongestCopies();
  bool HasAllCopies();
  bool SearchFindsAll();

  World& world_;
  Prng prng_;
  std::vector<BoxRecord> boxes_;
  std::vector<Written> written_;
  Time writes_until_;
  bool finished_ = false;
};

}  // namespace hs::sim

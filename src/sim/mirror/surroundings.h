// What a simulated mirror needs of the simulation around it. Boxes are numbered from 0.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/model/event.h"
#include "core/model/mirror.h"
#include "sim/mirror/mirror_checker.h"

namespace hs::sim {

class Surroundings {
 public:
  virtual ~Surroundings() = default;

  virtual Now Clock() const = 0;
  virtual void After(Duration delay, std::function<void()> action) = 0;
  virtual std::optional<std::size_t> BoxIndex(NodeId box) const = 0;
  // Both have power, and packets pass in both directions.
  virtual bool Connects(std::size_t a, std::size_t b) const = 0;
  // Of the etcd that the box calls; 0: it knows none.
  virtual std::uint64_t KnownEtcd(std::size_t box) const = 0;
  // A call from the box arrives at that etcd.
  virtual bool ReachesEtcd(std::size_t box, std::uint64_t generation) const = 0;
  // That etcd carries out a call that has arrived.
  virtual bool EtcdDecides(std::uint64_t generation) const = 0;
  virtual std::map<std::string, Slots>& PlainVolumes(std::size_t box) = 0;
  // None: the box has forgotten the mirror.
  virtual void Reported(std::size_t box, const std::string& id,
                        const std::optional<MirrorStatus>& status) = 0;
  virtual void Decided(std::size_t box, const Decision& decision) = 0;
  // Takes lines about tasks and calls, if it is set.
  std::function<void(std::size_t box, const std::string& line)> trace;
};

}  // namespace hs::sim

// People who put, overwrite, remove, read and list objects through random boxes, while the boxes repair.
#pragma once

#include <string>
#include <vector>

#include "sim/data/object_boxes.h"

namespace hs::sim {

class ObjectUsers {
 public:
  ObjectUsers(World& world, Prng prng, ObjectCounts& counts)
      : world_(world), prng_(prng), boxes_(world, prng_.Fork(), counts) {}
  void Schedule(Time end);
  // After the world's last step: repairs, reads everything back, and adds the violations of the whole life.
  void Finish(std::vector<std::string>& violations);

  ObjectBoxes& boxes() { return boxes_; }

 private:
  Async<> UseObject(HostIndex host);
  Async<> Repair(HostIndex host);

  World& world_;
  Prng prng_;
  ObjectBoxes boxes_;
};

}  // namespace hs::sim

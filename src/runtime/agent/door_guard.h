// Measures the CPU backlog and the memory of this box's door, and tells HAProxy what core/door decides to refuse.
// It also keeps the limits of the door's connections to other boxes.
//
// It reads one file of /proc four times a second. It asks HAProxy only while that uses CPU or has a limit.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "base/reason.h"
#include "runtime/door/config.h"

namespace hs {

class DoorGuard {
 public:
  struct Callbacks {
    std::function<int()> worker;  // the process id of HAProxy's newest worker, or 0
    std::function<void()> trouble_changed;
  };

  DoorGuard(boost::asio::io_context& io, DoorConfig config, Callbacks callbacks);
  ~DoorGuard();
  DoorGuard(const DoorGuard&) = delete;
  DoorGuard& operator=(const DoorGuard&) = delete;

  // It is set from the first refusal until 10 s after the last one.
  const std::optional<Condition>& trouble() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs

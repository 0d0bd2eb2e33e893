// Finds out that a disk hangs, on threads of its own, and tells other boxes when that disk blocks the agent's loop.
//
// One thread for each folder writes a probe, and may block for ever. The watching thread touches no disk and allocates
// nothing: it reads the device's counters from sysfs, and sends a datagram that the loop has sealed in advance.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/time.h"
#include "runtime/transport/gossip_socket.h"

namespace hs {

class DiskSentinel {
 public:
  struct Verdict {
    std::string folder;  // that hangs, or has hung since the last call; empty: none
    bool hangs = false;  // it still does
    Duration stalled{};
  };

  // Folders that are missing, or on the same device as an earlier one, are left out.
  DiskSentinel(const std::vector<std::string>& folders, Duration hung_after);
  ~DiskSentinel();
  DiskSentinel(const DiskSentinel&) = delete;
  DiskSentinel& operator=(const DiskSentinel&) = delete;

  // Call it once a second. `notice` is sent if a disk hangs and the calls stop. Its socket must outlive this object.
  Verdict Look(SealedDatagram notice);

 private:
  struct Probe;
  struct Watched;
  void Watch();

  std::vector<Watched> watched_;
  std::mutex mutex_;
  std::condition_variable stop_;
  bool stops_ = false;
  const Watched* hung_ = nullptr;  // kept until Look has told it
  bool hangs_ = false;
  Duration stalled_{};
  SealedDatagram notice_;
  int seconds_unlooked_ = 0;
  std::thread thread_;
};

}  // namespace hs

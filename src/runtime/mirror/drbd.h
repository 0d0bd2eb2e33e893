// The DRBD resource of one copy, driven by drbdsetup. It needs no file in /etc, and leaves other resources alone.
//
// Every call blocks, and may be repeated. DRBD connects only to the loopback, where the tunnel leads to the other box.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/mirror/contract.h"
#include "runtime/mirror/fence/resources.h"
#include "runtime/mirror/tools.h"

namespace hs::mirror {

class Drbd {
 public:
  Drbd(const Tools& tools, Place place) : tools_(tools), place_(std::move(place)) {}

  // Nothing: the kernel has no such resource.
  std::optional<int> Minor() const;
  // The fields that DRBD knows. It does not block.
  Device Status() const;
  static std::string PathOf(int minor);
  static dev_t NumberOf(int minor);
  static std::uint64_t BytesOf(int minor);

  Result<void> Open() const;
  // `patience`: the tunable mirror_patience.
  Result<void> Connect(const NodeId& peer, Duration patience) const;
  // Changes the time limits of the present connection.
  Result<void> SetPatience(Duration patience) const;
  Result<void> Disconnect() const;
  Result<void> Promote(bool force) const;
  Result<void> Demote() const;
  Result<void> Resume() const;
  // Fails all held and later I/O. A held write that reached the local disk still succeeds: no process may be left to see that.
  Result<void> FailWrites() const;
  // Never lower the end of a comparison that runs: DRBD then stalls writes for 0.1 s for each block under way.
  Result<void> Verify(std::uint64_t begin_bytes, std::uint64_t end_bytes) const;
  // For catch-ups and comparisons; DRBD passes it on to the peer. 0: no limit.
  Result<void> LimitRate(std::uint64_t bytes_a_second) const;
  Result<void> Grow(std::uint64_t bytes) const;
  Result<void> Close() const;
  // Removes the streams of the tunnel, whose files outlive a reboot.
  Result<void> CloseTunnel() const;

 private:
  Result<void> Setup(std::vector<std::string> words) const;
  Result<void> SetupMinor(const char* verb, std::vector<std::string> options = {}) const;
  Result<int> MakeResource() const;

  const Tools& tools_;
  const Place place_;
};

}  // namespace hs::mirror

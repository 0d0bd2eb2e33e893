// The files of the tunnel as they were last read, and what they allow.
#pragma once

#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "runtime/tunnel/files/tunnel_files.h"
#include "runtime/tunnel/files/world.h"
#include "runtime/tunnel/secure_link.h"

namespace hs::tunnel {

inline constexpr Duration kSilenceMax = 5s;
// Where the cluster has its own reason to doubt the path. Two signs of life are missing by then.
inline constexpr Duration kSilenceDoubted = 1s;

struct Settings {
  World world;
  TunnelFiles files;
  Keys keys;
};

// Shared by all threads.
class CurrentSettings {
 public:
  std::shared_ptr<const Settings> Get() const {
    const std::lock_guard lock(mutex_);
    return settings_;
  }
  void Set(Settings settings) {
    auto next = std::make_shared<const Settings>(std::move(settings));
    const std::lock_guard lock(mutex_);
    settings_.swap(next);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Settings> settings_ = std::make_shared<const Settings>();
};

// The offer, if `node` may use it.
Result<const TunnelOffer*> OfferFor(const TunnelFiles& files, std::string_view name, NodeId node);
// Success while a stream that `reach` opened to `node` is one that its file asks for.
Result<void> StillReaches(const TunnelFiles& files, const TunnelReach& reach, NodeId node);
// The nodes of a reach in the order in which they are tried: those that the cluster misses come last.
std::vector<NodeId> NodesToTry(const World& world, const TunnelReach& reach);

// The member that has this certificate's key.
Result<Peer> MemberOf(const World& world, const NodeCertificate& certificate);
// How long a stream waits for its silent node. `then`: the node at the stream's start. `called`: this box opened the
// stream. An error: it ends now.
Result<Duration> PatienceWith(const World& world, const NodeCertificate& certificate, const Peer& then,
                              bool called);

}  // namespace hs::tunnel

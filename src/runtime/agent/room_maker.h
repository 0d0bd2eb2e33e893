// Claims disk space before a bundle is written or unpacked, and asks the node to free some where it is short.
//
// Invariants: space that is claimed counts as used until the claim is destroyed. At most one RoomNeeded is open. The loop never
// waits for the disk here, except for the one statvfs of TryClaim. It decides nothing: see core/worker/room_plan.h.
#pragma once

#include <atomic>
#include <boost/asio/thread_pool.hpp>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "runtime/agent/box_driver.h"
#include "runtime/bundle/bundle.h"

namespace hs {

using RoomClaim = std::shared_ptr<void>;

class RoomMaker {
 public:
  RoomMaker(BoxDriver& box, BundleStore store);

  // Null: the disk is short of space. On any thread.
  RoomClaim TryClaim(std::uint64_t bytes);
  // An error says that the bytes do not fit. Null: the node has declined a fetch. `done` is called on the loop.
  void ClaimLater(RoomPurpose purpose, const Digest& digest, std::uint64_t bytes,
                  std::function<void(Result<RoomClaim>)> done);
  // Blocks, so not on the loop. It reads the archive only where the disk may be too small for its files.
  Result<RoomClaim> ClaimToUnpack(const Digest& digest);

  void Do(RoomFreed& output);
  // Ends all waits.
  void Stop();

 private:
  Result<RoomClaim> Claim(RoomPurpose purpose, const Digest& digest, std::uint64_t bytes);
  RoomClaim Hold(std::uint64_t bytes);
  std::vector<BundleSize> MeasureBundles();
  RoomFreed Ask(RoomNeeded need);
  void Await(Duration patience, const std::function<bool()>& is_done);

  BoxDriver& box_;
  const BundleStore store_;
  const std::filesystem::path data_dir_;
  // Shared with claims, which may outlive this.
  const std::shared_ptr<std::atomic<std::uint64_t>> claimed_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
  std::atomic<bool> stopped_{false};

  std::mutex turn_;                              // of the one that asks; guards the next two
  std::map<Digest, std::uint64_t> layer_bytes_;  // an unpacked layer never changes
  std::uint64_t asked_ = 0;

  std::mutex mutex_;  // guards `answer_`, and makes TryClaim atomic
  std::optional<RoomFreed> answer_;

  std::optional<boost::asio::thread_pool> thread_;  // from the first shortage on
};

}  // namespace hs

// The bundles of this box: takes uploads, fetches from other boxes, and unpacks the layers of images before they are needed.
//
// Invariants: at most one fetch of a bundle runs. The node hears of a bundle only after it is verified and synced.
#pragma once

#include <set>

#include "runtime/agent/disk_watch.h"
#include "runtime/agent/room_maker.h"
#include "runtime/agent/transport.h"
#include "runtime/bundle/bundle.h"
#include "runtime/process/process_host.h"

namespace hs {

class BundleHost {
 public:
  BundleHost(BoxDriver& box, DiskWatch& disk, Transport& transport, BundleStore store)
      : box_(box), disk_(disk), transport_(transport), store_(std::move(store)) {}

  void Start(std::shared_ptr<ContainerRunner> runner, const std::vector<AdoptedReplica>& replicas);
  // Waits for the layer that is being unpacked, and leaves the rest to the next agent.
  void Stop() {
    room_.Stop();
    unpacking_.stop();
    unpacking_.join();
    if (removing_) removing_->join();
    containers_.reset();
  }
  void Do(FetchBundle& output);
  void Do(UnpackImage& output);
  void Do(DropBundle& output);
  void Adopt(Digest digest, std::filesystem::path file, std::function<void(Result<void>)> done);
  void FindRemovals(std::vector<PreloadChange> changes, std::string volumes, std::string scratch,
                    std::function<void(std::vector<FolderRemoval>)> done);
  void UnpackLater();
  bool HasCodeOf(const ServiceSpec& spec) const;
  const BundleStore& store() const { return store_; }
  RoomMaker& room() { return room_; }

 private:
  void FetchNext(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::string reason,
                 RoomClaim claim = nullptr);
  void FetchWithRoom(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::uint64_t bytes);
  void UnpackImages();

  BoxDriver& box_;
  DiskWatch& disk_;
  Transport& transport_;
  const BundleStore store_;
  RoomMaker room_{box_, store_};
  std::shared_ptr<ContainerRunner> containers_;
  std::set<Digest> fetches_;
  boost::asio::steady_timer unpack_timer_{box_.loop()};
  bool unpack_due_ = false;
  boost::asio::thread_pool unpacking_{1};
  std::optional<boost::asio::thread_pool> removing_;  // unpacking may wait for it
};

}  // namespace hs

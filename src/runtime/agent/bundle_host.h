// The bundles of this box: takes uploads, fetches from other boxes, and unpacks the layers of images before they are needed.
//
// Invariants: at most one fetch of a bundle runs. The node hears of a bundle only after it is verified and synced.
#pragma once

#include <set>

#include "runtime/agent/disk_watch.h"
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
    unpacking_.stop();
    unpacking_.join();
    containers_.reset();
  }
  void Do(FetchBundle& output);
  void Do(DropBundle& output);
  void Adopt(Digest digest, std::filesystem::path file, std::function<void(Result<void>)> done);
  void FindRemovals(std::vector<PreloadChange> changes, std::string volumes, std::string scratch,
                    std::function<void(std::vector<FolderRemoval>)> done);
  void UnpackLater();
  bool HasCodeOf(const ServiceSpec& spec) const;
  const BundleStore& store() const { return store_; }

 private:
  void FetchNext(std::shared_ptr<FetchBundle> fetch, std::size_t next, std::string reason);
  void UnpackImages();

  BoxDriver& box_;
  DiskWatch& disk_;
  Transport& transport_;
  const BundleStore store_;
  std::shared_ptr<ContainerRunner> containers_;
  std::set<Digest> fetches_;
  boost::asio::steady_timer unpack_timer_{box_.loop()};
  bool unpack_due_ = false;
  boost::asio::thread_pool unpacking_{1};
};

}  // namespace hs

// Writes the node's state to its disk: the documents, where its peers are, and the format of the data directory.
//
// Invariants: the directory's format is at least that of every document in it or on its way there. It is lowered only if all
// documents could be read at the start. A peer that this agent has not met yet stays in the list until it is removed.
#pragma once

#include <map>
#include <set>

#include "runtime/agent/box_driver.h"
#include "runtime/crypto/identity.h"
#include "runtime/store/store.h"

namespace hs {

class StateWriter {
 public:
  using Peers = std::vector<std::pair<NodeId, Endpoint>>;

  // The format and the boot counter of `identity` follow the disk.
  StateWriter(BoxDriver& box, const DataDir& directory, Identity& identity)
      : box_(box), directory_(directory), identity_(identity) {}

  Result<void> Open(StoreContent& content);
  // Once, when the node runs: tells it what Open could not read.
  void Start();
  // `written` is called after the node has the store's answer.
  void Do(Persist& output, std::function<void(bool stored)> written);
  void SavePeers(Peers peers) { store_->SavePeers(std::move(peers)); }
  void SavePeersSoon();
  void ForgetMetPeers();

  const Peers& former_peers() const { return former_peers_; }  // from before this start
  bool knew_others() const { return knew_others_; }            // by the documents that Open found

 private:
  void SettleFormat();

  BoxDriver& box_;
  const DataDir& directory_;
  Identity& identity_;
  std::multiset<Format> formats_under_way_;
  std::vector<std::string> unreadable_;
  bool reads_all_ = true;
  bool knew_others_ = false;
  Peers former_peers_;
  std::map<NodeId, Endpoint> saved_addresses_;
  boost::asio::steady_timer save_peers_{box_.loop()};
  bool saves_peers_ = false;
  std::unique_ptr<Store> store_;
};

}  // namespace hs

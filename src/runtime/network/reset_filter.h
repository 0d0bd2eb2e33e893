// Keeps calls to service names open while the agent's nftables tables are missing, as during a reload of the firewall.
//
// The kernel translates no packet then, and a socket's peer would answer an untranslated packet with a reset. A traffic
// control filter on the bridge, which `nft flush ruleset` leaves alone, drops two kinds of packets from the gateway address,
// unless the table hs_NODE_resets has marked them:
//  1. Those from the proxy's port. A translated one has a service's address instead.
//  2. Resets for a segment that matches no socket.
//
// Earlier releases leave that table alone, so after a downgrade the filter drops nothing until the next flush.
#pragma once

#include "runtime/network/own_table.h"
#include "runtime/network/rules.h"

namespace hs {

class ResetFilter {
 public:
  // Call it after the tables that translate have been restored. It does nothing on a kernel without clsact and cls_bpf.
  void Keep(const Rules& rules);
  // The filter itself goes with the bridge.
  static void Remove(const Rules& rules);

 private:
  OwnTable marks_;
  bool attached_ = false;
  unsigned bridge_ = 0;  // the index of the interface that got the filter
};

}  // namespace hs

// Carries packets between containers of different boxes that know each other by address (core/engines/peers.h).
//
// Picture a postman with a list of houses. The kernel hands him every packet for an address on no bridge of this box. He
// seals it, sends it to the box that has the address, and lays what comes from there into the kernel's hands. The rules of
// the box (runtime/network/rules.h) say who may write to whom.
//
// Invariants:
//  1. All it knows is on disk, so it may end and start again at any time: DIR/inbound says where this box listens,
//     DIR/carrier which box has which address, and DIR/../gossip.key is the cluster's secret.
//  2. DIR/paths lists the boxes that answered within the last seconds. To others no packets are led, and names reach them
//     over the proxy.
//  3. Packets are sealed as gossip is, with keys of their own, and taken at most once.
//
// One thread, from the first look at DIR/carrier that finds something.
#pragma once

#include <memory>
#include <string>

namespace hs {

inline constexpr const char* kCarrierPurpose = "homeostat packets 1";  // of its seal
// The first byte of what is no packet: those begin with the version of IP.
inline constexpr char kCarrierPing = 0;
inline constexpr char kCarrierPong = 1;

class PacketCarrier {
 public:
  explicit PacketCarrier(std::string dir);
  ~PacketCarrier();
  PacketCarrier(const PacketCarrier&) = delete;
  PacketCarrier& operator=(const PacketCarrier&) = delete;

  // DIR/carrier may have changed. From any thread.
  void Look();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hs

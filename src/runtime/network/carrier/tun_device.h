// The interface through which the kernel hands packets to the carrier, and the routes that lead there.
//
// Each packet has an OffloadHeader (segments.h). Interface and routes end with the process. Needs root.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/result.h"
#include "runtime/network/carrier/files.h"
#include "runtime/os/fd.h"

namespace hs {

class TunDevice {
 public:
  // Makes the interface where it is missing or down, and brings its routes to what `orders` say. Cheap when nothing changed.
  Result<void> Keep(const CarrierOrders& orders, bool orders_changed);
  void Close() { *this = {}; }
  int fd() const { return tun_.get(); }  // -1: there is none
  // It is readable when a route of the box has changed. HasLostRoutes reads it, and the next Keep adds those routes again.
  int changes_fd() const { return changes_.get(); }
  bool HasLostRoutes();

 private:
  Result<void> Open(const std::string& name);
  Result<void> Route(const CarrierOrders& orders);

  Fd tun_;
  Fd control_;  // for ioctl
  Fd changes_;
  std::string name_;
  std::set<std::uint32_t> routed_;
  bool kept_ = false;
  bool in_step_ = false;
  bool lost_routes_ = false;
};

}  // namespace hs

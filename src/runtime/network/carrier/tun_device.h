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

 private:
  Result<void> Open(const std::string& name);
  Result<void> Route(const CarrierOrders& orders);

  Fd tun_;
  Fd control_;  // for ioctl
  std::string name_;
  std::set<std::uint32_t> routed_;
  bool kept_ = false;
  bool in_step_ = false;
};

}  // namespace hs

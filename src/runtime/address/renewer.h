// `homeostat --renew-addresses SOCKET`: the process that renews the box's floating addresses while the agent does not.
//
// The agent sends it the whole list at each change, and twice a second. The renewer never takes an address by itself. Without
// an agent it gives one up when another machine announces it, or when the door refuses connections. It ends with its last address.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "runtime/address/interfaces.h"
#include "runtime/helper/helper.h"
#include "runtime/os/fd.h"

namespace hs {

inline constexpr std::string_view kRenewerFlag = "--renew-addresses";

// Descriptor 3 is the datagram socket that is bound to `socket_path`.
int RunAddressRenewer(const std::string& socket_path);

// The agent's side.
class RenewerLink {
 public:
  RenewerLink(std::string program, std::string socket_path);

  // Starts a renewer where one is needed and none runs. `door_port`: 0 while the box needs no HAProxy.
  Result<void> Tell(const std::vector<HeldAddress>& held, std::uint16_t door_port);

 private:
  std::string program_;
  std::string socket_path_;
  Fd socket_;
  Helper helper_{{.word = std::string(kRenewerFlag), .path = socket_path_}};
};

}  // namespace hs

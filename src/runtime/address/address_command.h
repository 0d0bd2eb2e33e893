// One run of an address's command, which tells a provider where the address is.
#pragma once

#include <future>
#include <optional>
#include <string>
#include <thread>

#include "base/endpoint.h"
#include "base/result.h"

namespace hs {

// Runs on a thread of its own. The destructor kills the command with its process group.
class AddressCommand {
 public:
  // The shell reads `command`, with the address and the box's name as $1 and $2. A single word is a program, which gets both.
  AddressCommand(const std::string& command, const IpAddress& address, const std::string& box,
                 const IpAddress& box_address);

  // Once, after it has ended. Only exit code 0 is a success.
  std::optional<Result<void>> TakeEnd();

 private:
  std::future<Result<void>> end_;
  std::jthread thread_;
};

}  // namespace hs

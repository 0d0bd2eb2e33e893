// Finds out which replicas of this box have had a request or a connection, for services that may sleep.
//
// All traffic of a replica passes one of its own box's two HAProxies, and health checks pass neither. Workers of before a
// reload count too, since they keep their connections.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/contract.h"

namespace boost::asio {
class io_context;
}

namespace hs {

class UseMeter {
 public:
  // `dirs`: DoorConfig::dir of each HAProxy.
  UseMeter(boost::asio::io_context& io, std::vector<std::string> dirs,
           std::function<void(ServicesUsed)> take);
  ~UseMeter();
  UseMeter(const UseMeter&) = delete;
  UseMeter& operator=(const UseMeter&) = delete;

  // Once a second. It asks nothing while no such service has a replica here.
  void Look(const DoorTable& table);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs

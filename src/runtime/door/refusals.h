// Finds the services whose part of the configuration HAProxy refuses, and keeps that part out until it changes.
//
// Invariants:
//  1. A service is blamed only if HAProxy takes a configuration without it and refuses the same one with it.
//  2. The routes of such a service answer 403. They never serve without their rules or their certificate.
//  3. Trials use a folder of their own, so the files of the running HAProxy stay as they are.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <string>
#include <vector>

#include "core/model/door.h"
#include "runtime/door/config.h"
#include "runtime/door/sites.h"

namespace hs {

class RefusedServices {
 public:
  // Takes out what is refused, and returns a problem for each such service, with HAProxy's words. A service whose
  // routes, rules, ports or certificates have changed gets another try.
  std::vector<Condition> TakeOut(DoorTable& table, DoorSites& sites);

  // After HAProxy refused the configuration of what TakeOut left. False: no service is to blame.
  boost::asio::awaitable<bool> Find(DoorTable table, DoorSites sites, DoorConfig config, DoorPorts ports);

 private:
  struct Refusal {
    DoorService asked;                                // without its servers
    std::map<std::string, std::string> certificates;  // of its hosts
    std::string reason;
    bool whole = false;  // HAProxy refuses it with closed routes too
  };
  std::map<std::string, Refusal> refused_;  // by service
};

}  // namespace hs

// Who the client of a request is, behind proxies and load balancers that the box's options name.
#pragma once

#include <string>
#include <string_view>

#include "runtime/door/config.h"

namespace hs {

// Of a frontend that clients connect to. From then on `src` is the address that the PROXY header names.
std::string RenderProxyProtocol(const DoorConfig& config);

// Of a frontend of HTTP: the headers that tell an app of the client. Only named proxies may pass on what they saw.
// Where there are such proxies, it defines the ACLs `proxy` and `passed_on`, and txn.client: the last address of
// X-Forwarded-For that is no named proxy. That is 0.0.0.0 where the entry is no address.
std::string RenderClient(const DoorConfig& config, std::string_view scheme);

// For RenderClient, before any rule of HTTP: turns the client's address into text once for a connection.
std::string RenderClientAddress(const DoorConfig& config);

}  // namespace hs

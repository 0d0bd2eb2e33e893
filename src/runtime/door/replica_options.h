// Lines of a backend of replicas for the options of its service: compression, and routes to further ports. Pure.
//
// A door names a further port in the header X-Homeostat-Port. The servers of such a service have no port of their own.
#pragma once

#include <string>
#include <string_view>

#include "runtime/door/config.h"

namespace hs {

bool HasFurtherPorts(const DoorService& service);
// Of each frontend that takes headers from clients, before any rule sets that header.
std::string RenderForgedPort(const DoorTable& table);
// Of a frontend. `at` is the condition that a request is under `rule`.
std::string RenderPortChoice(const RouteRule& rule, const std::string& at);

// The first request rules of in_SERVICE.
std::string RenderReplicaOptions(const DoorService& service);
std::string RenderCompressionGlobal(const DoorTable& table);

}  // namespace hs

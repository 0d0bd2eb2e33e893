// Reads a configuration that this program has rendered. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "base/endpoint.h"

namespace hs {

inline constexpr std::string_view kServerLine = "  server ";
inline constexpr std::string_view kBindLine = "  bind ";

// A configuration without its servers.
std::string ShapeOf(const std::string& rendered);

// Endpoints that a configuration binds, as written by RenderConfig.
std::set<Endpoint> BindsOf(const std::string& rendered);

// Backends of a configuration; HAProxy does not list the ones without a server.
std::set<std::string> BackendNamesOf(const std::string& rendered);

}  // namespace hs

// The access log of a route: the lines of HAProxy's configuration that write it, and the socket that reads it.
//
// Its lines are those of request_log.h, with the request's id, size and client. A datagram socket drops lines in a burst, so
// these wait in a ring buffer of HAProxy, which also bridges a restart of the agent. A line that is not measured has the level
// `debug`, which only that buffer takes.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "runtime/door/config.h"

namespace boost::asio {
class io_context;
}

namespace hs {

bool HasAccessLog(const DoorService& service);
bool HasAccessLogs(const DoorTable& table);

std::string RenderAccessLogSection(const DoorTable& table, const DoorConfig& config);
// The first lines of a rule. `at` is the condition that a request is under it.
std::string RenderAccessLogChoice(const RouteRule& rule, const std::string& at);
// Rules of this `phase` that keep a request from being measured, and leave it in its access log.
std::string RenderUnmeasured(const DoorTable& table, std::string_view phase, std::string_view condition);

// Accepts HAProxy's workers, and calls `on_line` on the io_context until the result is destroyed.
Result<std::shared_ptr<void>> ListenToAccessLog(boost::asio::io_context& io, const DoorConfig& config,
                                                std::function<void(std::string_view)> on_line);

}  // namespace hs

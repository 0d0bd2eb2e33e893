// Formats a replica's output as syslog messages (RFC 5424), each with its length in front (RFC 6587, 3.4.1).
#pragma once

#include <string>
#include <string_view>

namespace hs {

struct SyslogOrigin {
  std::string box;
  std::string stack;  // empty: unknown
  std::string service;
  std::string replica;  // empty: the lines are those of the service's access log
};

// `line` is a line of a log file (runtime/process/log_reader.h), without its newline. A long text becomes several messages.
void AppendSyslogLine(std::string& out, const SyslogOrigin& origin, std::string_view line);
// A warning that lines are missing. It has no time, so the receiver uses its own.
void AppendSyslogLoss(std::string& out, const SyslogOrigin& origin, std::string_view text);

}  // namespace hs

#include "runtime/logs/syslog/message.h"

#include <algorithm>

#include "api/json.h"
#include "api/logs/partial_line.h"
#include "runtime/logs/log_files.h"

namespace hs {
namespace {

// By default, rsyslog truncates a message at 8,096 bytes, and Alloy refuses one above 8,192.
constexpr std::size_t kSyslogMessageMax = 8000;

std::string_view SyslogField(std::string_view name, std::size_t size_max) {
  return name.empty() ? "-" : name.substr(0, size_max);
}

// Names consist of letters, digits and ._-: only, so they need no escapes.
void AppendSyslogMessages(std::string& out, const SyslogOrigin& origin, std::string_view priority,
                          std::string_view stamp, std::string_view kind, std::string_view text,
                          bool partial) {
  constexpr std::string_view kPartialEnd = R"( partial="true"] )";
  std::string head(priority);
  for (const std::string_view field : {stamp, SyslogField(origin.box, 255), SyslogField(origin.service, 48),
                                       SyslogField(origin.replica, 128), kind})
    head.append(" ").append(field);
  head += " [homeostat@32473";
  const auto add = [&](const char* key, std::string_view name) {
    if (!name.empty()) head.append(" ").append(key).append("=\"").append(name.substr(0, 255)).append("\"");
  };
  add("stack", origin.stack);
  add("service", origin.service);
  add("replica", origin.replica);
  add("box", origin.box);
  do {
    std::size_t size = std::min(text.size(), kSyslogMessageMax - head.size() - kPartialEnd.size());
    while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80) --size;
    const std::string_view end = partial || size < text.size() ? kPartialEnd : "] ";
    out.append(std::to_string(head.size() + end.size() + size)).append(" ");
    out.append(head).append(end).append(text.substr(0, size));
    text.remove_prefix(size);
  } while (!text.empty());
}

}  // namespace

void AppendSyslogLine(std::string& out, const SyslogOrigin& origin, std::string_view line) {
  const bool is_stderr = line[kLogStampSize + 1] == 'e';
  std::string_view text = line.substr(kLogStampSize + 3);
  const bool partial = IsPartialLine(text);
  json::string valid;  // some receivers close the connection at bytes that are not UTF-8
  if (std::ranges::any_of(text, [](char c) { return static_cast<unsigned char>(c) >= 0x80; })) {
    valid = SafeText(text);
    text = {valid.data(), valid.size()};
  }
  // daemon.err and daemon.info, as with Docker's syslog driver.
  AppendSyslogMessages(out, origin, is_stderr ? "<27>1" : "<30>1", line.substr(0, kLogStampSize),
                       origin.replica.empty() ? "access"
                       : is_stderr            ? "stderr"
                                              : "stdout",
                       text, partial);
}

void AppendSyslogLoss(std::string& out, const SyslogOrigin& origin, std::string_view text) {
  AppendSyslogMessages(out, origin, "<28>1", "-", "lost", text, false);
}

}  // namespace hs

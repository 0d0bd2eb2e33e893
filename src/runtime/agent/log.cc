#include "runtime/agent/log.h"

#include <fmt/chrono.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <climits>

#include "api/json.h"
#include "runtime/agent/clock.h"

namespace hs {

std::string TimeText(WallMs wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(seconds), wall_ms % 1000);
}

bool WriteAtOnce(int fd, std::string_view text) {
  while (!text.empty()) {
    // A pipe that polls as writable has room for PIPE_BUF bytes (pipe(7)).
    pollfd ready{fd, POLLOUT, 0};
    if (::poll(&ready, 1, 0) != 1 || (ready.revents & POLLOUT) == 0) return false;
    const ssize_t written = ::write(fd, text.data(), std::min<std::size_t>(text.size(), PIPE_BUF));
    if (written <= 0) return false;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

namespace {

// The log is of the process, as stderr is.
bool g_json = false;
std::atomic<std::size_t> g_dropped = 0;

void WriteLog(std::string text) {
  text += '\n';
  g_dropped = WriteAtOnce(STDERR_FILENO, text) ? 0 : g_dropped + 1;
}

void WriteJson(json::object line, std::string_view message) {
  line["time"] = TimeText(ReadClocks().wall_ms);
  if (g_dropped > 0) line["dropped"] = g_dropped.load();  // lines before this one that could not be written
  line["message"] = SafeText(message);
  WriteLog(json::serialize(line));
}

}  // namespace

void LogAsJson(bool json) { g_json = json; }

void LogLine(std::string_view line) {
  if (g_json) return WriteJson({}, line);
  std::string text = TimeText(ReadClocks().wall_ms) + " ";
  if (g_dropped > 0)
    text += fmt::format("({} lines before this one could not be written) ", g_dropped.load());
  WriteLog(text.append(line));
}

void LogDecision(std::string_view kind, std::string_view subject, std::string_view cause) {
  if (!g_json) return LogLine(fmt::format("{} {}: {}", kind, subject, cause));
  WriteJson({{"kind", SafeText(kind)}, {"subject", SafeText(subject)}}, cause);
}

}  // namespace hs

#include "api/logs/log_part.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <charconv>

namespace hs {

void AppendLogRecord(std::string& out, const LogRecord& record) {
  char digits[24];
  out += static_cast<char>(record.kind);
  out.append(digits, std::to_chars(digits, digits + sizeof digits, record.number).ptr);
  out.append(1, ' ').append(record.name).append(1, ' ').append(record.text).append(1, '\n');
}

std::string LogRecordText(const LogRecord& record) {
  std::string out;
  AppendLogRecord(out, record);
  return out;
}

std::optional<LogRecord> ParseLogRecord(std::string_view line) {
  if (line.empty() || std::string_view("LFGCXE").find(line.front()) == std::string_view::npos)
    return std::nullopt;
  LogRecord record{.kind = static_cast<LogRecord::Kind>(line.front())};
  const char* end = line.data() + line.size();
  const auto [behind, error] = std::from_chars(line.data() + 1, end, record.number);
  if (error != std::errc() || behind == end || *behind != ' ' || record.number < 0) return std::nullopt;
  const std::string_view rest(behind + 1, end);
  const std::size_t blank = rest.find(' ');
  if (blank == std::string_view::npos) return std::nullopt;
  record.name = rest.substr(0, blank);
  record.text = rest.substr(blank + 1);
  return record;
}

std::string LogPartTarget(const ReadLogsCommand& command) {
  std::string target = fmt::format(
      "/v1/logs/-?part={}&n={}&since_ms={}", fmt::join(command.names, ","),
      command.lines == ReadLogsCommand::kAll ? "all" : std::to_string(command.lines), command.since_ms);
  if (command.requests) target += "&requests=1";
  if (command.failed) target += "&failed=1";
  if (command.follow) target += "&follow=1";
  if (!command.grep.empty()) target += "&grep=";
  for (const char c : command.grep) target += fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return target;
}

}  // namespace hs

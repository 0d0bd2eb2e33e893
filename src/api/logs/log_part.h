// One box's part of an answer about logs, as it travels to the box that merges the parts.
//
// A record is a line "<kind><number> <name> <text>". The text is raw bytes without a newline. An empty line says that the box
// is still there. A part begins with its kFound, kGap and kCount records. Its lines follow, oldest first, and then
// kCaughtUp. A followed part goes on after that. A part that ends before kCaughtUp is incomplete.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/api.h"

namespace hs {

struct LogRecord {
  enum Kind : char {
    kFound = 'F',     // the box has a replica with this name
    kGap = 'G',       // lines up to the time `number` are missing; the text says why
    kCount = 'C',     // so many lines come before kCaughtUp; 0 where all lines were asked for
    kLine = 'L',      // printed by the replica `name` at the time `number`
    kLost = 'X',      // lines of the replica `name` are missing here; the text says why
    kCaughtUp = 'E',  // all lines were sent that the box had at the time `number`
  };
  Kind kind = kLine;
  std::int64_t number = 0;
  std::string_view name{};  // without blanks
  std::string_view text{};
};

void AppendLogRecord(std::string& out, const LogRecord& record);
std::string LogRecordText(const LogRecord& record);
// `line` is without its newline, and the record points into it. Nothing: it is no record.
std::optional<LogRecord> ParseLogRecord(std::string_view line);

// The path and query that ask another box for its part.
std::string LogPartTarget(const ReadLogsCommand& command);

}  // namespace hs

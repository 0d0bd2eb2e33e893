// The files with what one replica printed, and its last lines. runtime/logs reads those of many replicas.
//
// The files are out.log (newest), out.log.1, out.log.2, and older ones that the shim has set aside. Each line is
// "2026-11-22T08:36:11.123Z o text", so that lines compare by time as text.
#pragma once

#include <array>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace hs {

inline constexpr std::array kRotatedLogs = {"out.log", "out.log.1", "out.log.2"};  // newest first
// An empty file. Output up to its modification time was removed.
inline constexpr const char* kDroppedMark = "out.dropped";

// The names of the files that are older than kRotatedLogs, newest first.
std::vector<std::string> SetAsideLogs(const std::filesystem::path& dir);

// The last `n` lines of kRotatedLogs, oldest first, at or after `since` if given. Empty when there is no output.
std::vector<std::string> ReadLog(const std::filesystem::path& dir, std::size_t n,
                                 std::optional<WallMs> since = {});

}  // namespace hs

// Turns the counters of the proxy between services into what is new for each pair of services.
//
// Each worker of HAProxy counts from zero, and one from before a reload goes on counting its open connections. So counters
// are compared worker by worker. A counter that went down began anew.
//
// The proxy counts by caller and service, and by service and server. The share of a service's bytes that left the box or
// the zone is exact. Several callers on one box get the same share. Pure: no sockets.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "core/model/call_totals.h"
#include "runtime/door/names_config.h"

namespace hs {

// By the caller's address and the line. The bytes that left the box and the zone are not filled in.
using CallEntries = std::map<std::pair<std::string, std::uint32_t>, CallTotals>;
// By line, then by server: bytes in both directions.
using ServerBytes = std::map<std::uint32_t, std::map<std::string, std::uint64_t>>;
// The service that calls from an address.
using CallerNames = std::map<std::string, std::string>;

// Reads the answer to `show table calls`. A worker that an older version configured has no such table, and no entries.
Result<CallEntries> ParseCallEntries(std::string_view text);
// Reads answers to `show stat c_LINE 4 -1`, one after the other.
Result<ServerBytes> ParseServerBytes(std::string_view text);

// Of one worker.
class WorkerCalls {
 public:
  // What is new since the last call; `open` is the present number.
  CallEntries Take(CallEntries entries);

  // Of the lines with new bytes, those whose servers are at different distances. Name needs their ServerBytes.
  static std::vector<std::uint32_t> MixedLines(const CallEntries& news, const NamesTable& table);

  // Adds `news` to `pairs`, under the names of their services.
  void Name(const CallEntries& news, const ServerBytes& servers, const NamesTable& table,
            const CallerNames& callers, CallTotalsByPair& pairs);

 private:
  CallEntries entries_;
  ServerBytes servers_;
};

}  // namespace hs

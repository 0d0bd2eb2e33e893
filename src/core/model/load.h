// Defines the load measurements that nodes exchange. Plain values.
//
// Each node reports its counts once a second. Counts of several nodes are added, so a monitor's summary has
// the same shape as one node's report, only with more rows. The sums omit nodes that have stopped reporting,
// and `coverage` shows how complete the sums are.
//
// These values are never stored as authoritative state, and a missing measurement stops no replica.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace hs {

// Response times of one or more doors: counts by bucket of a logarithmic histogram (Masson et al. 2019,
// DDSketch). Bucket i holds the values in (1.1^(i-1), 1.1^i] microseconds. Sorted by bucket, counts above 0.
using LatencyCounts = std::vector<std::pair<std::uint16_t, std::uint32_t>>;

struct NodeLoad {
  NodeId node;
  float cpu = 0;                        // cores in use: 1.5 is one and a half
  float cores = 0;                      // the number of cores of the box
  std::uint64_t memory_used_bytes = 0;  // The total memory minus the available memory.
  std::uint64_t memory_total_bytes = 0;
  std::uint64_t disk_free_bytes = 0;  // free space on the data directory's file system
  std::uint64_t disk_total_bytes = 0;
  float disk_bytes_s = 0;  // The bytes read and written per second.
  float net_bytes_s = 0;   // The bytes received and sent per second, without loopback.
  // The fraction of time in which some task waited for a CPU. It is negative if unknown.
  float pressure_cpu = -1;
  float pressure_memory = -1;
  float pressure_io = -1;
  float lag_ms = 0;             // The longest delay of the agent's event loop.
  std::uint64_t documents = 0;  // the digest of the node's documents; 0: not reported
  // The node measures its replicas' connections to other services, and reports them in LoadReport::calls.
  bool counts_calls = false;
  friend bool operator==(const NodeLoad&, const NodeLoad&) = default;
};

// One service, as seen by the node or nodes that report it. Rates are per second over the last second.
struct ServiceLoad {
  std::string service;
  float arrivals_s = 0;     // requests offered at doors, refused ones included
  float completions_s = 0;  // The requests per second that a replica answered.
  float refused_s = 0;      // requests answered with 503 for lack of capacity
  float errors_s = 0;       // 5xx from replicas, and broken connections
  float in_flight = 0;      // mean number of requests that came and are not answered, waiting ones included
  float queued = 0;         // requests that waited for a replica at the end of the second
  float cpu = 0;            // The cores that the service's replicas use.
  std::uint64_t memory_bytes = 0;
  std::uint32_t replicas = 0;  // how many replicas were measured
  float start_ms = 0;          // the longest recent time from a replica's start until healthy; 0: unknown
  float metric = 0;            // The sum of the app's own metric over the replicas that reported it.
  std::uint32_t metric_replicas = 0;  // how many replicas reported `metric`
  LatencyCounts latency;              // the response times of completed requests, measured at the door
  float abandoned_s = 0;              // requests whose client waited for an answer, and then left
  friend bool operator==(const ServiceLoad&, const ServiceLoad&) = default;
};

// Connections from one service to the name of another, counted on the callers' boxes. Rates are means of the last 20 s.
struct CallLoad {
  std::string from;  // the calling service; empty if its box cannot identify it
  // If `from` and `to` are both empty, the row sums the pairs that did not fit into the list.
  std::string to;
  float bytes_s = 0;             // The bytes per second in both directions together.
  float other_box_bytes_s = 0;   // the part of bytes_s that crosses boxes
  float other_zone_bytes_s = 0;  // the part of bytes_s that crosses zones
  float connections_s = 0;       // connections opened a second
  float open = 0;                // connections open at the last sample
  friend bool operator==(const CallLoad&, const CallLoad&) = default;
};

}  // namespace hs

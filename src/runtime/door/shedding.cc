#include "runtime/door/shedding.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>

namespace hs {
namespace {

// A limit in a table has 32 bits and no sign, and threads may lose an update of the count.
constexpr std::int64_t kUnfinishedAtFirst = 1'000'000'000;
constexpr std::uint64_t kTlsConnectionBytes = 48
                                              << 10;  // OpenSSL's part, which is in none of HAProxy's pools
constexpr std::string_view kShortOfMemory = "{ table_cnt(shed_memory) gt 0 }";

std::optional<std::int64_t> IntegerAfter(std::string_view text, std::string_view label) {
  const std::size_t at = text.find(label);
  if (at == std::string_view::npos) return std::nullopt;
  std::int64_t value = 0;
  const auto read = std::from_chars(text.data() + at + label.size(), text.data() + text.size(), value);
  return read.ec == std::errc{} ? std::optional(value) : std::nullopt;
}

std::string WindowOrder(int key, std::int64_t limit) {
  return fmt::format(
      "@1 set table shed_window key {} data.gpt0 {}", key,
      std::clamp<std::int64_t>(kUnfinishedAtFirst + limit, 0, std::numeric_limits<std::uint32_t>::max()));
}

}  // namespace

std::string RenderSheddingGlobal() {
  return fmt::format(
      "  set-var proc.tls_arrived int(0)\n  set-var proc.tls_admitted int(0)\n  set-var proc.tls_unfinished "
      "int({})\n",
      kUnfinishedAtFirst);
}

std::string RenderSheddingTables() {
  return R"(backend shed_window
  stick-table type integer size 8 expire 2s store gpt0

backend shed_memory
  stick-table type integer size 8 expire 2s store gpt0

backend shed_sources
  stick-table type ipv6 size 20k expire 2s store gpc0,gpc0_rate(1s)

)";
}

// Key 1 holds the limit of ordinary addresses, and key 2 that of flooding ones. Addresses are counted only while there
// is a window. A declared proxy stands for many clients, so it never floods.
std::string RenderHandshakeWindow(const DoorConfig& config) {
  std::string proxies;
  for (const auto* networks : {&config.trusted_proxies, &config.proxy_protocol}) {
    for (const std::string& network : *networks)
      proxies += fmt::format("  acl many_clients src {}\n", network);
  }
  return fmt::format(R"({0}  acl windowed int(1),in_table(shed_window) -m bool
  acl counted src_inc_gpc0(shed_sources) gt 0
  acl floods src_gpc0_rate(shed_sources) gt {1}
  acl window_full int(1),table_gpt0(shed_window),sub(proc.tls_unfinished) le 0
  acl flood_window_full int(2),table_gpt0(shed_window),sub(proc.tls_unfinished) le 0
  tcp-request connection set-var(proc.tls_arrived) var(proc.tls_arrived),add(1)
  tcp-request connection reject if windowed {2}counted floods flood_window_full or windowed window_full
  tcp-request connection set-var(proc.tls_admitted) var(proc.tls_admitted),add(1)
  tcp-request connection set-var(proc.tls_unfinished) var(proc.tls_unfinished),add(1)
  tcp-request session set-var(proc.tls_unfinished) var(proc.tls_unfinished),sub(1)
)",
                     proxies, kFloodPerSecond, proxies.empty() ? "" : "!many_clients ");
}

std::string RenderConnectionShedding() {
  return fmt::format("  tcp-request connection reject if {}\n", kShortOfMemory);
}

std::string RenderRequestShedding() {
  return fmt::format(
      R"(  http-request return status 503 content-type "text/plain" string "the door is short of memory: try again\n" hdr Retry-After 1 if {}
)",
      kShortOfMemory);
}

std::string RenderInboundShedding(const DoorConfig& config) {
  return fmt::format("  http-request return status 503 errorfile {} if {}\n", EscapeWord(RefusalPath(config)),
                     kShortOfMemory);
}

std::string DoorPressureQuestion() {
  return "@1 get var proc.tls_arrived;@1 get var proc.tls_admitted;@1 get var proc.tls_unfinished;@1 show "
         "info";
}

std::string WindowOrders(const std::optional<WindowLimits>& limits) {
  return limits ? WindowOrder(2, limits->flooding) + ';' + WindowOrder(1, limits->ordinary)
                : "@1 clear table shed_window";
}

std::string MemoryOrder(bool is_short) {
  return is_short ? "@1 set table shed_memory key 1 data.gpt0 1" : "@1 clear table shed_memory";
}

std::optional<DoorPressure> ParseDoorPressure(std::string_view answer) {
  const auto runnable = IntegerAfter(answer, "\nRun_queue: ");
  const auto pools_mb = IntegerAfter(answer, "\nPoolUsed_MB: ");
  const auto secure = IntegerAfter(answer, "\nCurrSslConns: ");
  if (!runnable || !pools_mb || !secure) return std::nullopt;
  DoorPressure pressure;
  pressure.used_bytes = (static_cast<std::uint64_t>(*pools_mb) << 20) +
                        static_cast<std::uint64_t>(*secure) * kTlsConnectionBytes;
  const auto variable = [&](std::string_view name) {
    return IntegerAfter(answer, fmt::format("proc.tls_{}: type=sint value=<", name));
  };
  const auto arrived = variable("arrived"), admitted = variable("admitted"),
             unfinished = variable("unfinished");
  if (arrived && admitted && unfinished)
    pressure.handshakes = {*arrived, *admitted, *unfinished - kUnfinishedAtFirst, *runnable};
  return pressure;
}

}  // namespace hs

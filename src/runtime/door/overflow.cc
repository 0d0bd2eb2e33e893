#include "runtime/door/overflow.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "runtime/door/commands.h"
#include "runtime/door/ranks.h"

namespace hs {
namespace {

// Waiting connections are counted by the period in which they came. After two periods they count as long polls.
constexpr int kOverflowPeriodSeconds = 2;
// So many may always wait, and in addition this much work for one worker, and three times as many as the answers explain.
// Every box lets as many pass, so only half of them may be slow pages. A browser asks for six assets at once.
constexpr int kAwaitedLeast = 6, kAwaitedWorkMs = 250;
constexpr int kSlowPageMs = 250;
constexpr int kExplainedTimes = 3, kAnswersMemorySeconds = 5;
constexpr int kFirstAnswerLeastMs = 2;
// A quicker path is no work, and a slower one may be a long poll.
constexpr int kTimedLeastMs = 10, kTimedMostMs = 4600;
// A storm is answered in about twice the time that is taken for normal. Up to this one, a wrong time makes no answer too late.
constexpr int kBelievedMs = 450;
constexpr int kCalmSeconds = 30;
constexpr int kCalmEighthsMost = 12;  // More would not fit into a port's number.

}  // namespace

std::string OverflowSocketPath(const std::string& proxy_dir) { return proxy_dir + "/over.sock"; }

std::string NamesFolderBeside(const DoorConfig& door) {
  return std::filesystem::path(door.dir).replace_filename("names");
}

// In `ports`, gpt0 is the usual time of a first answer, gpc0 counts overflows and refusals, and gpc1 first answers, also
// those of the door. In `awaited`, gpt0 counts the waiting connections. In `paths`, gpt0 is the time of a first answer.
// `handed` counts the connections of an overflow, and its gpt0 those of the kCalmSeconds before. Traffic that began later
// counts at the rate of its first answers.
std::string RenderOverflowSections(const DoorConfig& config) {
  return fmt::format(R"(backend ports
  stick-table type string len 200 size 4k store gpt0,gpc0,gpc0_rate(5s),gpc1,gpc1_rate({}s),conn_rate({}s)
backend handed
  stick-table type string len 200 size 4k expire 10s store gpt0,conn_rate(1s)
backend paths
  stick-table type integer size 8k store gpt0
backend awaited
  stick-table type string len 220 size 100k expire {}s store gpt0

backend {}overflow
  mode tcp
  tcp-response inspect-delay 5s
  tcp-response content sc-inc-gpc0(1) if {{ res.payload(9,3) -m str 503 }}
  tcp-response content sc-inc-gpc1(1) if {{ res.payload(9,1) -m found }} !{{ res.payload(9,3) -m str 503 }}
  server it unix@{} send-proxy-v2 proxy-v2-options unique-id

)",
                     kAnswersMemorySeconds, kCalmSeconds, 2 * kOverflowPeriodSeconds, kHeaderBackend,
                     EscapeWord(SeenByWorker(config, OverflowSocketPath(config.dir))));
}

// A port that answers HTTP waits up to 1 s for a connection's first bytes, since browsers open connections in advance.
// The destination port of a connection that overflows is 1 more than its PortReport.
// No condition may read the payload to its end: HAProxy would wait out that second for more bytes.
std::string RenderOverflowChoice(const std::string& service) {
  return fmt::format(R"raw(  unique-id-format {0}
  tcp-request inspect-delay 1s
  acl answers_http var(txn.usual) -m int gt 0
  acl has_method req.payload(0,3) -m str GET POS PUT HEA DEL OPT PAT
  acl asks var(txn.path) -m found
  acl asks_asset var(txn.target) -i -m end {6}
  acl overflows var(txn.overflows) -m found
  tcp-request content track-sc1 str({0}) table ports
  tcp-request content set-var(txn.usual) sc1_get_gpt0
  tcp-request content set-var(txn.path) 'req.payload(0,0),bytes(0,128),field(1,?),word(1," ",2),regsub("[^/.]*[0-9][^/.]*","",g),concat(/{0}),crc32' if answers_http has_method
  tcp-request content set-var(txn.target) 'req.payload(0,0),bytes(0,512),field(1,?),word(2," ")' if asks
  tcp-request content set-var(txn.period) date,div({1}),concat(/{0})
  tcp-request content set-var(txn.before) date,div({1}),sub(1),concat(/{0})
  tcp-request content set-var(txn.awaited) var(txn.period),table_gpt0(awaited)
  tcp-request content set-var(txn.awaited) var(txn.before),table_gpt0(awaited),add(txn.awaited)
  tcp-request content set-var(txn.room) int({2}),div(txn.usual),add({3}) if asks
  tcp-request content set-var(txn.room) int({3}),div(2) if asks {{ var(txn.usual) -m int gt {5} }} !asks_asset
  tcp-request content set-var(txn.room) sc1_gpc1_rate,mul(txn.usual),div({4}),add(txn.room) if asks
  tcp-request content sc-inc-gpc0(1) if asks {{ var(txn.awaited),sub(txn.room) ge 0 }}
  tcp-request content set-var(txn.overflows) int(1) if asks {{ sc1_gpc0_rate gt 0 }}
  tcp-request content set-var(txn.timed) var(txn.path,0),table_gpt0(paths) if overflows
  tcp-request content set-var(txn.timed) var(txn.usual),or(1) if overflows !{{ var(txn.timed) -m int gt 0 }}
  tcp-request content track-sc2 str({0}) table handed if overflows
  tcp-request content set-var(txn.calm) sc1_gpc1_rate,mul({10}) if overflows
  tcp-request content set-var(txn.calm) sc1_conn_rate if overflows {{ sc1_conn_rate,sub(txn.calm) gt 0 }}
  tcp-request content sc-set-gpt0(2) var(txn.calm) if overflows {{ sc2_get_gpt0 eq 0 }}
  tcp-request content set-var(txn.handed) sc2_conn_rate,mul({7}) if overflows
  tcp-request content set-var(txn.eighths) sc2_get_gpt0,mul(8),div(txn.handed) if overflows
  tcp-request content set-var(txn.eighths) int({8}) if overflows {{ var(txn.eighths) -m int gt {8} }}
  tcp-request content set-dst-port var(txn.eighths),mul({9}),add(txn.timed),add(1) if overflows
  tcp-request content accept if overflows
  tcp-request content track-sc0 var(txn.path) table paths if asks
  tcp-request content track-sc2 var(txn.period) table awaited if asks
  tcp-request content sc-set-gpt0(2) sc2_get_gpt0,add(1) if asks
  tcp-request content set-var(txn.answered) sc1_get_gpc1 if asks {{ var(txn.awaited) -m int eq 0 }}
  tcp-request content set-var(txn.began) date(0,ms) if asks or !answers_http
)raw",
                     service, kOverflowPeriodSeconds, kAwaitedWorkMs, kAwaitedLeast,
                     kAnswersMemorySeconds * 1000 / kExplainedTimes, kSlowPageMs, kAssetEndings, kCalmSeconds,
                     kCalmEighthsMost, PortReport::kEighth, kCalmSeconds / kAnswersMemorySeconds);
}

std::string RenderOverflowWay() {
  return fmt::format("  use_backend {}overflow if overflows\n", kHeaderBackend);
}

// The usual time is that of pages and not of assets: it rises quickly and falls slowly. It is learned while few wait and none overflows.
// A few visitors who come together make each other wait. So the time of one path falls quickly, and above kBelievedMs it rises by
// at most an eighth, unless the connection was the only one.
// A path without a time also takes one from a connection that came before the overflow. Otherwise the door would take the
// requests that wait behind those connections for long polls.
// Any answer in another protocol ends the protection, until the port answers HTTP again.
std::string RenderFirstAnswers() {
  return fmt::format(R"(  acl counted var(txn.path) -m found
  acl is_http var(txn.head) -m beg 485454502F312E
  acl teaches var(txn.took) -m int lt {2}
  tcp-response content sc-set-gpt0(2) sc2_get_gpt0,sub(1) if counted {{ sc2_get_gpt0 gt 0 }}
  tcp-response content sc-inc-gpc1(1) if counted is_http
  tcp-response content sc-set-gpt0(1) 0 if {{ var(txn.usual) -m int gt 0 }} !counted {{ var(txn.head) -m found }} !is_http
  tcp-response content set-var(txn.took) date(0,ms),sub(txn.began),add({0}) if {{ var(txn.began) -m found }} is_http {{ var(txn.awaited) -m int le 2 }}
  acl was_timed sc0_get_gpt0 gt 0
  tcp-response content set-var(txn.most) sc0_get_gpt0,mul(9),div(8) if counted was_timed
  tcp-response content set-var(txn.most) int({3}) if {{ var(txn.most) -m int lt {3} }}
  tcp-response content unset-var(txn.most) if {{ sc1_get_gpc1,sub(txn.answered) eq 1 }} {{ sc2_get_gpt0 eq 0 }}
  tcp-response content set-var(txn.took) var(txn.most) if teaches {{ var(txn.most),sub(txn.took) lt 0 }}
  tcp-response content set-var(txn.took) sc0_get_gpt0,add(txn.took),div(2) if counted teaches {{ sc0_get_gpt0,sub(txn.took) gt 0 }}
  tcp-response content sc-set-gpt0(0) var(txn.took),div({1}),mul({1}) if counted teaches {{ sc1_gpc0_rate eq 0 }} or counted teaches !was_timed
  tcp-response content unset-var(txn.took) if {{ sc1_gpc0_rate gt 0 }}
  tcp-response content sc-set-gpt0(1) sc1_get_gpt0,add(txn.took),div(2) if teaches {{ sc1_get_gpt0,sub(txn.took) lt 0 }} {{ sc1_get_gpt0 gt 0 }}
  tcp-response content sc-set-gpt0(1) sc1_get_gpt0,mul(31),add(txn.took),div(32) if teaches {{ sc1_get_gpt0,sub(txn.took) gt 0 }}
  tcp-response content sc-set-gpt0(1) var(txn.took) if teaches {{ sc1_get_gpt0 eq 0 }}
)",
                     kFirstAnswerLeastMs, kTimedLeastMs, kTimedMostMs, kBelievedMs);
}

// The ports of containers belong to the proxy between services, whose workers see only its own folder.
std::string RenderOverflowEntrance(const DoorTable& table, const DoorConfig& config) {
  if (!config.door) return {};
  const auto has_tcp = [](const DoorService& service) {
    return !std::ranges::all_of(service.ports, &PublishedPort::http);
  };
  std::string binds;
  const auto bind = [&](const std::string& dir) {
    binds += fmt::format("  bind unix@{}{} accept-proxy\n", EscapeWord(OverflowSocketPath(dir)),
                         WorkersOnly(config));
  };
  if (std::ranges::any_of(table.services, has_tcp)) bind(config.dir);
  if (std::ranges::any_of(table.services, &DoorService::any_port)) bind(NamesFolderBeside(config));
  if (binds.empty()) return {};
  return fmt::format(R"(frontend overflow
{}  http-request set-var(txn.host) req.fhdr(host)
  http-request set-var(txn.rank) dst_port,sub(1),mul(4) if {{ http_first_req }} {{ dst_port gt 1 }}
  http-request set-var(txn.way) fc_pp_unique_id,concat({}),map({})
)",
                     binds, InternalRoute(""), EscapeWord(RoutesPath(config)));
}

}  // namespace hs

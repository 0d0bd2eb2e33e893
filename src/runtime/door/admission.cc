#include "runtime/door/admission.h"

#include <fmt/format.h>

#include "base/hash.h"
#include "core/control/queue_room.h"
#include "core/control/request_kinds.h"
#include "runtime/door/ranks.h"

namespace hs {
namespace {

constexpr int kUploadBytes = 16 << 10;  // A smaller body comes with a connection's first packets.

// Counts the waiting requests that came while the room was short: one more for each that is let in, one less for each answer.
// Threads may lose an update. The length of the queue corrects it whenever that is below the count or the room.
std::string RecentVariable(const std::string& service) {
  return fmt::format("proc.recent_{:016x}", Hash64(service));  // a variable's name has no '-'
}

std::string OfBackend(const std::string& fetch, const std::string& service) {
  return service.empty() ? fetch : fmt::format("{}(in_{})", fetch, service);
}

std::string RoomOf(const std::string& service, const DoorConfig& config) {
  return fmt::format("{},map_str_int({},{})",
                     service.empty() ? "be_name,field(2,_,0)" : "str(" + service + ")",
                     EscapeWord(RoomsPath(config)), kRoomAtFirst);
}

// Of a file's path the first segment and the extension count, and of any other path three segments. So does the name of
// the first parameter, except for assets. Words with a digit are
// left out. While the table has many kinds, as under a scan, new pages share one, and new assets another.
std::string RenderKind(const DoorConfig& config) {
  return fmt::format(
      R"raw(  http-request set-var(txn.kind) 'path,regsub("^(/[^/]*)/.*([.][a-zA-Z0-9]+)$","\1/\2"),field(1,/,4),regsub("[^/.]*[0-9][^/.]*","",g)'
  http-request set-var(txn.query) 'query,field(1,=),bytes(0,32),regsub("^.*[0-9].*$","")' unless asset
  http-request set-var(txn.kind) method,concat(,txn.kind),concat(?,txn.query),xxh32
  http-request set-var(txn.kind) var(txn.kind),concat({6}) if asset
  http-request set-var(txn.kind) str({7}) if {{ table_cnt({0}) ge {3} }} !{{ be_name,concat(/,txn.kind),in_table({0}) }}
  http-request set-var(txn.kind) str({8}) if asset {{ var(txn.kind) -m str {7} }}
  http-request set-var(txn.kind) var(txn.kind),concat({1}) if {{ req.body_size gt {2} }}
  http-request set-var(txn.open) be_name,concat(/,txn.kind)
  http-request track-sc1 var(txn.open) table {0}
  http-request sc-set-gpt0(1) var(txn.rank),div(4) if timed !asset
  http-request set-var(txn.order) var(txn.open),map_str_int({4},0)
  http-request return status 503 errorfile {5} if {{ var(txn.order) -m int gt 1 }} {{ var(txn.open),table_conn_cur({0}),mul(2),sub(txn.order) gt 0 }}
)raw",
      kOpenTable, kUploadMark, kUploadBytes, kOpenKindsMax, EscapeWord(KindsPath(config)),
      EscapeWord(RefusalPath(config)), kAssetMark, kFurtherKinds, kFurtherAssets);
}

// Each door needs a moment to see a flood, and its earlier requests may still wait for a connection to this box. They would
// go before all new ones, although their clients have left. So the last address that any door has called a flooder is one here.
std::string RenderKnownFlooder(const std::string& service) {
  return fmt::format(R"(  http-request set-var({0}_flooded) date if floods
  http-request set-var({0}_flooder) req.fhdr(x-real-ip) if floods
  http-request set-var(txn.rank) var(txn.rank,0),or(2) if {{ date,sub({0}_flooded) le 1 }} {{ req.fhdr(x-real-ip),strcmp({0}_flooder) eq 0 }}
)",
                     RecentVariable(service));
}

}  // namespace

std::string RenderOpenTable() {
  return fmt::format(
      "backend {}\n  stick-table type string len 220 size 20k expire {}s store conn_cur,gpt0\n\n", kOpenTable,
      ToSeconds(kOpenKindsKept));
}

std::string KindsPath(const DoorConfig& config) { return config.dir + "/kinds.map"; }

std::int64_t KindValue(const KindOrder& order) {
  if (order.open_max > 0) return 2 * std::int64_t{order.open_max};
  return order.is_work ? -1 : order.ahead;
}

// HAProxy orders a queue by the time of arrival plus an offset. This one falls twice as fast as time passes, and must stay
// above -524 s. Less urgent requests wait behind old ones too, so the whole queue counts for them. A pattern
// cannot be a negative number.
std::string RenderAdmission(const std::string& service, const DoorConfig& config) {
  std::string read_recent, count_recent;
  if (!service.empty()) {
    read_recent = fmt::format(
        R"(  http-request set-var(txn.ahead) var({0},0),add(0) if short !behind {{ var(txn.ahead),sub(txn.room) ge 0 }} {{ var({0},0),sub(txn.ahead) lt 0 }}
)",
        RecentVariable(service));
    count_recent = fmt::format(R"(  http-request set-var({0}) var(txn.ahead),add(1) if short
  http-request set-var({0}) int(0) unless short
)",
                               RecentVariable(service));
  }
  return fmt::format(R"(  acl urgent req.hdr(priority) -m found
  acl crowded {0} gt 0
  http-request allow if !crowded !urgent {{ be_name,map({6}) -m found }}
{8}{10}{7}  acl first var(txn.class) -m int lt 0
  acl behind var(txn.class) -m int gt 0
  http-request set-var(txn.class) int(0)
  http-request set-var(txn.class) 'req.fhdr(priority),regsub("^.*u=([0-7]).*$","\1"),sub(3),mul(3)' if {{ req.fhdr(priority) -m reg u=[0-7] }}
  http-request set-var(txn.class) int(-1) if !first {{ var(txn.order) -m int eq 1 }} or !first asset begun or !first asset {{ var(txn.order) -m int ge 0 }}
  http-request set-var(txn.class) int(-2) if begun {{ var(txn.class),add(1) eq 0 }}
  acl usual var(txn.class) -m int eq 0
  http-request set-var(txn.shift) int(0)
  http-request set-var(txn.shift) int(-1) if usual begun
  http-request set-priority-class var(txn.class),add(txn.shift)
  http-request set-priority-class var(txn.class),add(txn.shift),add(16) if floods {{ var(txn.class),add(2) ge 0 }}
  http-request allow unless crowded
  http-request sc-inc-gpc0(0)
  acl short var(txn.room) -m int lt {2}
  http-request set-var(txn.room) {1}
  http-request set-priority-class var(txn.class),add(16) if !short !first
  http-request set-var(txn.ahead) {0}
{4}  http-request set-var(txn.places) var(txn.room)
  http-request set-var(txn.places) var(txn.room),mul(2),add(4) if usual begun
  http-request set-var(txn.places) var(txn.room),mul(8),add(50) if first
  http-request set-var(txn.places) var(txn.room),mul(16),add(200) if {{ var(txn.class),add(2) le 0 }}
  http-request set-var(txn.places) var(txn.room),mul(3),add(16),add(txn.places) if !floods {{ date,sub({9}_flooded) le 1 }}
  http-request set-var(txn.places) var(txn.room),add(1),div(2) if behind
  http-request return status 503 errorfile {3} if {{ var(txn.ahead),sub(txn.places) ge 0 }}
{5}  http-request set-priority-offset date(0,ms),mod(250000),mul(-2) if short
)",
                     OfBackend("queue", service), RoomOf(service, config), kRoomAtFirst,
                     EscapeWord(RefusalPath(config)), read_recent, count_recent,
                     EscapeWord(KindsPath(config)), RenderKind(config), RenderRankAcls(),
                     RecentVariable(service), RenderKnownFlooder(service));
}

// Other refusals with that status come at once, name a server, or find none.
std::string RenderDeadline(const std::string& service, const DoorConfig& config) {
  return fmt::format(
      R"(  http-after-response set-status 503 reason "Service Unavailable" if {{ status 425 }} !{{ srv_id -m found }} {{ date(0,us),sub(txn.begin) ge {3} }} {{ {0} gt 0 }} {{ {1} lt {2} }}
)",
      OfBackend("nbsrv", service), RoomOf(service, config), kRoomAtFirst, ToMs(kQueueDeadline) * 1000 / 2);
}

// A request from an upper floor has no txn.rate. That floor hears that others wait, for its retry budget.
std::string RenderDeparture(const std::string& service) {
  const std::string recent =
      fmt::format("  http-response set-var({0}) var({0}),sub(1) if crowded {{ var({0}) -m int gt 0 }}\n",
                  RecentVariable(service));
  return (service.empty() ? "" : recent) +
         "  http-response set-header X-Homeostat-Full 1 if crowded !{ var(txn.rate) -m found }\n";
}

}  // namespace hs

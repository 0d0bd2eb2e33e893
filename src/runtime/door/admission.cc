#include "runtime/door/admission.h"

#include <fmt/format.h>

#include "base/hash.h"
#include "core/control/queue_room.h"

namespace hs {
namespace {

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

}  // namespace

// HAProxy orders a queue by the time of arrival plus an offset. This one falls twice as fast as time passes, and must stay
// above -524 s. Less urgent requests wait behind old ones too, so the whole queue counts for them.
std::string RenderAdmission(const std::string& service, const DoorConfig& config) {
  std::string read_recent, count_recent;
  if (!service.empty()) {
    read_recent = fmt::format(
        R"(  http-request set-var(txn.ahead) var({0},0),add(0) if short !less_urgent {{ var(txn.ahead),sub(txn.room) ge 0 }} {{ var({0},0),sub(txn.ahead) lt 0 }}
)",
        RecentVariable(service));
    count_recent = fmt::format(R"(  http-request set-var({0}) var(txn.ahead),add(1) if short
  http-request set-var({0}) int(0) unless short
)",
                               RecentVariable(service));
  }
  return fmt::format(R"(  acl urgent req.hdr(priority) -m found
  acl crowded {0} gt 0
  http-request allow if !crowded !urgent
  http-request set-var(txn.urgency) int(3)
  http-request set-var(txn.urgency) 'req.fhdr(priority),regsub("^.*u=([0-7]).*$","\1")' if {{ req.fhdr(priority) -m reg u=[0-7] }}
  http-request set-priority-class var(txn.urgency),sub(3)
  http-request allow unless crowded
  acl more_urgent var(txn.urgency) -m int lt 3
  acl less_urgent var(txn.urgency) -m int gt 3
  acl short var(txn.room) -m int lt {2}
  http-request set-var(txn.room) {1}
  http-request set-var(txn.ahead) {0}
{4}  http-request set-var(txn.places) var(txn.room)
  http-request set-var(txn.places) var(txn.room),mul(8) if more_urgent
  http-request set-var(txn.places) var(txn.room),add(1),div(2) if less_urgent
  http-request return status 503 errorfile {3} if {{ var(txn.ahead),sub(txn.places) ge 0 }}
{5}  http-request set-priority-offset date(0,ms),mod(250000),mul(-2)
)",
                     OfBackend("queue", service), RoomOf(service, config), kRoomAtFirst,
                     EscapeWord(RefusalPath(config)), read_recent, count_recent);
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

// Lines by which a door ranks the clients of a service that is short of capacity. Only the door knows a request's client and
// connection, so the rank travels with the request to the replica's box, whose queue reads it (admission.h).
//
// - A visit has *begun* for 3 s after its connection got an answer. Its further requests go first, so that visits end whole.
// - A client *floods* if it has sent a fifth of the service's requests at this door in 4 s, and at least 20. A page has
//   many assets, so only one in 8 of those counts.
//
// The variable txn.rank is the sum of 1 for the first, 2 for the second, and 4 times the PortReport of a published port
// (overflow.h). While no request of the service waits anywhere, requests get no rank and nothing is counted. Pure.
#pragma once

#include <string>
#include <string_view>

#include "runtime/door/config.h"

namespace hs {

inline constexpr std::string_view kAssetEndings =
    ".css .js .mjs .png .jpg .jpeg .gif .svg .webp .avif .ico .woff .woff2";

// A section with the table of clients.
std::string RenderClientsTable();
// Lines of a public frontend, after txn.rate is set.
std::string RenderRanking(const DoorConfig& config);
// A response rule of that frontend.
inline constexpr std::string_view kBeginVisitRule =
    "  http-response set-var(sess.begun) date(0,ms) if { var(txn.rank),and(1) eq 0 } { status lt 400 }\n";

// What follows the service's name in the header X-Homeostat-Service. Released versions delete that header unread.
inline constexpr std::string_view kRankSuffix = ",%[var(txn.rank)]";
// A line of a frontend that takes requests from doors, before that header is deleted.
inline constexpr std::string_view kReadRankRule =
    "  http-request set-var(txn.rank) req.hdr_val(x-homeostat-service,2)\n";
// Lines of a backend that define the ACLs `begun`, `floods`, `timed` and `asset`.
std::string RenderRankAcls();

}  // namespace hs

// The routes of the audit log.
#pragma once

#include "api/routes.h"

namespace hs {

inline constexpr const char* kAuditCopiesPath = "/v1/audit/copies";

inline constexpr QueryRow kAuditQuery[] = {
    {"n", "how many of the newest, default 100, at most 2000"},
    {"since_ms", "only at or after this time, milliseconds since 1970"},
    {"before", "only entries before the one with this id, for the next page"},
    {"grep", "only entries whose caller, address, action or subject contains this text"}};

ApiResult GetAudit(const RouteCall& call);
ApiResult PostAuditCopies(const RouteCall& call);

// What a node asks another one.
std::string AuditPartTarget(const AuditQuery& query);

// The names of boxes whose entries may be missing.
struct AuditGaps {
  std::vector<std::string> too_old;
  std::vector<std::string> silent;
};
AuditGaps GapsAmong(const MemberTable& members);

// {entries: [{id, at_ms, who, address, box, action, subject, outcome}], notes: [TEXT]}
ApiResponse AuditShown(const std::vector<AuditEntry>& entries, const AuditGaps& gaps);

}  // namespace hs

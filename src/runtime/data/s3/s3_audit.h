// The audit entry of an S3 request.
#pragma once

#include <optional>

#include "core/audit/entry.h"
#include "core/data/s3_operations.h"
#include "runtime/data/s3/request.h"

namespace hs::s3 {

// Nothing where it neither reads content nor changes a name. A multipart upload is recorded when it is completed.
std::optional<AuditEntry> AuditOf(Operation operation, const Request& request);

}  // namespace hs::s3

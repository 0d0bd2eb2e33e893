#include "runtime/data/s3/s3_audit.h"

#include "base/encoding.h"

namespace hs::s3 {

std::optional<AuditEntry> AuditOf(Operation operation, const Request& request) {
  const auto entry = [&](AuditKind kind, const char* action, const std::string& more = {}) {
    return AuditEntry{.kind = kind, .action = action, .subject = request.Name() + more};
  };
  switch (operation) {
    case Operation::kGetObject:
      if (request.head.method == "HEAD") break;
      return entry(AuditKind::kRead, "s3 get");
    case Operation::kPutObject:
    case Operation::kCompleteMultipartUpload:
      return entry(AuditKind::kWrite, "s3 put");
    case Operation::kCopyObject:
    case Operation::kUploadPart:
      if (const auto source = request.head.Header("x-amz-copy-source"); !source.empty())
        return entry(AuditKind::kWrite, "s3 copy", " from " + PercentDecoded(source).value_or(""));
      break;
    case Operation::kDeleteObject:
    case Operation::kDeleteObjects:
      return entry(AuditKind::kWrite, "s3 rm");
    case Operation::kCreateBucket:
      return entry(AuditKind::kWrite, "s3 bucket create");
    case Operation::kDeleteBucket:
      return entry(AuditKind::kWrite, "s3 bucket rm");
    case Operation::kListBuckets:
    case Operation::kPutBucketAcl:
    case Operation::kHeadBucket:
    case Operation::kGetBucketLocation:
    case Operation::kGetBucketVersioning:
    case Operation::kListObjects:
    case Operation::kListMultipartUploads:
    case Operation::kCreateMultipartUpload:
    case Operation::kAbortMultipartUpload:
    case Operation::kListParts:
      break;
  }
  return std::nullopt;
}

}  // namespace hs::s3

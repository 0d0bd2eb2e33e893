#include "core/data/s3_operations.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace hs::s3 {
namespace {

// A list is words with blanks between them. `name` takes any value, `name=A|B` only those, `name*` is a prefix.
constexpr std::string_view kEveryRequest =
    "x-amz-date x-amz-user-agent x-amz-content-sha256 x-amz-api-version=2006-03-01 "
    "x-amz-request-payer=requester";
constexpr std::string_view kChecksumHeaders =
    "x-amz-checksum-crc32 x-amz-checksum-crc32c x-amz-checksum-crc64nvme x-amz-checksum-sha1 "
    "x-amz-checksum-sha256";
constexpr std::string_view kBodyHeaders =
    "x-amz-decoded-content-length x-amz-sdk-checksum-algorithm=CRC32|CRC32C|CRC64NVME|SHA1|SHA256 "
    "x-amz-trailer=x-amz-checksum-crc32|x-amz-checksum-crc32c|x-amz-checksum-crc64nvme|x-amz-checksum-sha1|"
    "x-amz-checksum-sha256";
// There is one owner, and only it has access.
constexpr std::string_view kOwnerOnly = "x-amz-acl=private|bucket-owner-full-control|bucket-owner-read";
constexpr std::string_view kNewBucketHeaders =
    "x-amz-bucket-object-lock-enabled=false|False "
    "x-amz-object-ownership=BucketOwnerEnforced|BucketOwnerPreferred|ObjectWriter";
constexpr std::string_view kNewObjectHeaders = "x-amz-meta-* x-amz-storage-class=STANDARD x-amz-tagging=";
// No object is archived, so none has this attribute.
constexpr std::string_view kListHeaders = "x-amz-optional-object-attributes=RestoreStatus";
constexpr std::string_view kAlgorithmHeader = "x-amz-checksum-algorithm=CRC32|CRC32C|CRC64NVME|SHA1|SHA256";
constexpr std::string_view kChecksumTypeHeader = "x-amz-checksum-type=COMPOSITE|FULL_OBJECT";
constexpr std::string_view kWriteConditions = "if-match if-none-match=*";
constexpr std::string_view kReadQuery =
    "versionId=null partNumber=1 response-content-type response-content-language response-expires "
    "response-cache-control response-content-disposition response-content-encoding";
constexpr std::string_view kReadHeaders =
    "if-match if-none-match if-modified-since if-unmodified-since if-range x-amz-checksum-mode=ENABLED "
    "x-amz-te=append-md5";
constexpr std::string_view kCopyHeaders =
    "x-amz-copy-source x-amz-metadata-directive=COPY|REPLACE x-amz-tagging-directive=COPY|REPLACE "
    "x-amz-copy-source-if-match x-amz-copy-source-if-none-match x-amz-copy-source-if-modified-since "
    "x-amz-copy-source-if-unmodified-since";

struct OperationRow {
  Operation operation;
  std::string_view method;
  Resource resource;
  std::string_view selector;  // a query key or a header that must be there
  std::string_view query;
  std::array<std::string_view, 6> headers;
};

using enum Operation;
using enum Resource;

// The first row whose method, resource and selector fit decides.
// clang-format off
constexpr OperationRow kOperationRows[] = {
    {kListBuckets, "GET", kService, "", "prefix max-buckets continuation-token", {}},
    {kPutBucketAcl, "PUT", kBucket, "acl", "acl", {kBodyHeaders, kChecksumHeaders, kOwnerOnly}},
    {kCreateBucket, "PUT", kBucket, "", "", {kBodyHeaders, kChecksumHeaders, kOwnerOnly, kNewBucketHeaders}},
    {kDeleteBucket, "DELETE", kBucket, "", "", {}},
    {kHeadBucket, "HEAD", kBucket, "", "", {}},
    {kGetBucketLocation, "GET", kBucket, "location", "location", {}},
    {kGetBucketVersioning, "GET", kBucket, "versioning", "versioning", {}},
    {kListMultipartUploads, "GET", kBucket, "uploads",
        "uploads prefix delimiter key-marker upload-id-marker max-uploads encoding-type=url", {}},
    {kListObjects, "GET", kBucket, "list-type",
        "list-type=2 prefix delimiter max-keys encoding-type=url continuation-token start-after fetch-owner",
        {kListHeaders}},
    {kListObjects, "GET", kBucket, "", "prefix delimiter max-keys encoding-type=url marker", {kListHeaders}},
    {kDeleteObjects, "POST", kBucket, "delete", "delete", {kBodyHeaders, kChecksumHeaders}},
    {kListParts, "GET", kObject, "uploadId", "uploadId max-parts part-number-marker", {}},
    {kGetObject, "GET", kObject, "", kReadQuery, {kReadHeaders}},
    {kGetObject, "HEAD", kObject, "", kReadQuery, {kReadHeaders}},
    {kUploadPart, "PUT", kObject, "uploadId", "uploadId partNumber", {kBodyHeaders, kChecksumHeaders}},
    {kCopyObject, "PUT", kObject, "x-amz-copy-source", "",
        {kCopyHeaders, kNewObjectHeaders, kOwnerOnly, kWriteConditions, kAlgorithmHeader}},
    {kPutObject, "PUT", kObject, "", "",
        {kBodyHeaders, kChecksumHeaders, kNewObjectHeaders, kOwnerOnly, kWriteConditions, kAlgorithmHeader}},
    {kCreateMultipartUpload, "POST", kObject, "uploads", "uploads",
        {kNewObjectHeaders, kOwnerOnly, kAlgorithmHeader, kChecksumTypeHeader}},
    {kCompleteMultipartUpload, "POST", kObject, "uploadId", "uploadId",
        {kChecksumHeaders, kChecksumTypeHeader, kWriteConditions, "x-amz-mp-object-size"}},
    {kAbortMultipartUpload, "DELETE", kObject, "uploadId", "uploadId", {}},
    {kDeleteObject, "DELETE", kObject, "", "versionId=null", {"if-match"}},
};
// clang-format on

bool IsListed(std::string_view list, std::string_view name, std::string_view value) {
  while (!list.empty()) {
    std::string_view values = TakeUpTo(list, ' ');
    const bool any = values.find('=') == std::string_view::npos;
    const std::string_view listed = TakeUpTo(values, '=');
    if (listed.ends_with('*') ? !name.starts_with(listed.substr(0, listed.size() - 1)) : name != listed)
      continue;
    if (any) return true;
    do {
      if (TakeUpTo(values, '|') == value) return true;
    } while (!values.empty());
  }
  return false;
}

// Other headers are HTTP's own, or a proxy's.
bool ChangesMeaning(std::string_view header) {
  return header.starts_with("x-amz-") || header.starts_with("if-") || header == "content-range";
}

// S3 ignores query keys that begin with x-. SDKs repeat the operation's name in x-id.
bool IsClientsOwn(std::string_view key) { return key.starts_with("x-") && !key.starts_with("x-amz-"); }

std::unexpected<Error> NotListed(const std::string& what) {
  return BadInput(what + " is not implemented for this request");
}

}  // namespace

void MoveSignedQuery(Query& query, Headers& headers) {
  constexpr std::string_view kSignature =
      "x-amz-algorithm x-amz-credential x-amz-date x-amz-expires x-amz-signedheaders x-amz-signature "
      "x-amz-content-sha256";
  // The SDK for JavaScript signs an address before it has the body, and adds the checksum of no bytes.
  constexpr std::string_view kOfNoBody = "x-amz-checksum-crc32=AAAAAA==";
  if (query.contains("AWSAccessKeyId")) {
    for (const char* key : {"AWSAccessKeyId", "Signature", "Expires"}) query.erase(key);
  }
  for (auto it = query.begin(); it != query.end();) {
    std::string name = Lower(it->first);
    // A line break would end the header when it is sent back. Such a key stays, and is refused.
    if (!name.starts_with("x-amz-") || (name + it->second).find_first_of("\r\n") != std::string::npos) {
      ++it;
      continue;
    }
    if (!IsListed(kSignature, name, "") && !IsListed(kOfNoBody, name, it->second))
      headers.emplace_back(std::move(name), it->second);
    it = query.erase(it);
  }
}

Result<Operation> FindOperation(std::string_view method, Resource resource, const Query& query,
                                const Headers& headers) {
  const auto has = [&](std::string_view name) {
    if (!name.starts_with("x-amz-")) return query.contains(std::string(name));
    return std::ranges::any_of(headers, [&](const auto& header) { return header.first == name; });
  };
  for (const OperationRow& row : kOperationRows) {
    if (row.method != method || row.resource != resource || !(row.selector.empty() || has(row.selector)))
      continue;
    for (const auto& [key, value] : query) {
      if (!IsClientsOwn(key) && !IsListed(row.query, key, value))
        return NotListed("the query key " + key + (value.empty() ? "" : "=" + value));
    }
    for (const auto& header : headers) {
      const auto lists = [&](std::string_view list) { return IsListed(list, header.first, header.second); };
      if (ChangesMeaning(header.first) && !lists(kEveryRequest) && std::ranges::none_of(row.headers, lists))
        return NotListed("the header " + header.first + ", or its value,");
    }
    return row.operation;
  }
  return NotListed("the method " + std::string(method));
}

}  // namespace hs::s3

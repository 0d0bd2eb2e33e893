// Objects for programs that speak S3. A bucket is the first folder of names: `logs/monday.txt` is `monday.txt` in the
// bucket `logs`. Buckets are there while they hold something, or were made.
//
// core/data/s3_operations.h lists what is understood. There are no versions, and one owner has all access.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/data/multipart.h"
#include "core/data/s3_operations.h"
#include "runtime/data/data_audit.h"
#include "runtime/data/object_store.h"
#include "runtime/data/s3/body.h"
#include "runtime/data/s3/request.h"
#include "runtime/data/s3_keys.h"
#include "runtime/data/talk/xml.h"

namespace hs::s3 {

// A multipart upload, as the boxes that answer have it.
struct Upload {
  std::string id;
  UploadFacts facts;
  std::string about;    // what the client said of the object, as AboutOf has it
  ObjectRecord object;  // where facts.is_object
};

// What lets a conditional write go on.
struct Admission {
  NameLease lease;
  std::uint64_t first_since = 0;  // as PutOrder has it
};

class Door {
 public:
  Door(ObjectStore& objects, S3Keys& keys, const WorldBoard& world, DataAudit& audit)
      : objects_(objects), keys_(keys), world_(world), audit_(audit) {}
  // Until the connection ends.
  void Serve(HttpConnection& http);

 private:
  bool Answer(HttpConnection& http, const HttpHead& head, ConnectionAudit& audit);
  Answered<void> CheckSignature(Request& request);
  Answered<std::string> SecretOf(const std::string& key_id);
  bool Run(Operation operation, Request& request);

  // ---- buckets.cc
  bool ListBuckets(Request& request);
  Answered<void> FindBucket(const std::string& bucket);
  bool MakeBucket(Request& request);
  bool PutBucketAcl(Request& request);
  bool DropBucket(Request& request);
  bool ListObjects(Request& request);
  bool DeleteMany(Request& request);

  // ---- uploads.cc
  bool StartUpload(Request& request);
  bool TakePart(Request& request);
  bool CompleteUpload(Request& request);
  bool DropUpload(Request& request);
  bool ListParts(Request& request);
  bool ListUploads(Request& request);
  Result<std::string> ReadSmall(const ObjectRecord& record);
  Answered<Upload> FindUpload(const Request& request);
  Answered<UploadOutcome> ClaimOutcome(const std::string& upload, UploadOutcome wanted);
  Answered<ObjectRecord> JoinParts(const Request& request, Upload& upload, const Xml& xml);

  // ---- objects.cc
  bool Get(Request& request);
  bool Put(Request& request);
  bool Copy(Request& request);
  bool Delete(Request& request);
  Answered<ObjectRecord> FindObject(const std::string& name);
  Answered<Admission> Admit(const Request& request);
  Answered<ObjectRecord> Write(const Request& request, PutOrder order, const ByteSource& source);

  ObjectStore& objects_;
  S3Keys& keys_;
  const WorldBoard& world_;
  DataAudit& audit_;
};

inline constexpr std::uint32_t kCopies = 2;
inline constexpr std::string_view kBucketsPrefix = ".buckets/";

// ObjectRecord::about: the ETag, then the headers that belong to the object, as lines. A checksum is a line `NAME=VALUE`,
// which version 0.2.0 passes over.
std::string AboutOf(const HttpHead& head, const std::string& etag);
std::string ChecksumLine(const Checksum& checksum);  // empty without an algorithm
Checksum ChecksumIn(const std::string& about);
std::string WithoutChecksum(const std::string& about);
HttpHeaders HeadersOf(const ObjectRecord& record);
std::string EtagOf(const ObjectRecord& record);  // without quotes

// The number under a query key, `most` at most and without the key.
Answered<std::size_t> CountIn(const HttpTargetParts& target, const std::string& key, std::size_t most);

std::string IsoTime(std::uint64_t us);   // 2026-12-24T10:15:00.000Z
std::string HttpTime(std::uint64_t us);  // Thu, 24 Dec 2026 10:15:00 GMT

bool SendXml(HttpConnection& http, const std::string& body, HttpHeaders headers = {});
bool SendError(HttpConnection& http, const Fault& fault);
bool SendError(HttpConnection& http, const Error& error);

}  // namespace hs::s3

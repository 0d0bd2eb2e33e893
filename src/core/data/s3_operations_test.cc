#include "core/data/s3_operations.h"

#include <gtest/gtest.h>

namespace hs::s3 {
namespace {

TEST(S3Operations, WhatIsNotListedIsRefused) {
  const auto put = [](const Query& query, const Headers& headers) {
    return FindOperation("PUT", Resource::kObject, query, headers);
  };
  EXPECT_EQ(put({{"x-id", "PutObject"}}, {{"x-amz-meta-a", "b"}, {"x-amz-acl", "private"}, {"via", "proxy"}}),
            Operation::kPutObject);
  EXPECT_EQ(put({}, {{"x-amz-copy-source", "a/b"}}), Operation::kCopyObject);
  EXPECT_FALSE(put({{"legal-hold", ""}}, {}));
  EXPECT_FALSE(put({{"partNumber", "1"}}, {})) << "a part without its upload";
  EXPECT_FALSE(put({{"uploadId", "1"}}, {{"x-amz-copy-source", "a/b"}}));
  EXPECT_FALSE(put({}, {{"x-amz-acl", "public-read"}}));
  EXPECT_FALSE(put({}, {{"x-amz-acl", ""}}));
  EXPECT_FALSE(put({}, {{"x-amz-of-next-year", "1"}}));
  EXPECT_FALSE(put({}, {{"if-none-match", "\"etag\""}}));
  EXPECT_FALSE(put({}, {{"content-range", "bytes 0-1/9"}}));
  EXPECT_FALSE(FindOperation("DELETE", Resource::kBucket, {{"lifecycle", ""}}, {}));
  EXPECT_FALSE(FindOperation("DELETE", Resource::kService, {}, {}));
}

TEST(S3Operations, ARequestForWhatHoldsAnywayIsTaken) {
  const auto bucket = [](const Query& query, const std::string& access) {
    return FindOperation("PUT", Resource::kBucket, query, {{"x-amz-acl", access}});
  };
  EXPECT_EQ(bucket({{"acl", ""}}, "private"), Operation::kPutBucketAcl);
  EXPECT_FALSE(bucket({{"acl", ""}}, "public-read"));
  EXPECT_EQ(bucket({}, "bucket-owner-full-control"), Operation::kCreateBucket);
  EXPECT_EQ(FindOperation("GET", Resource::kObject, {{"x-user", "ann"}, {"partNumber", "1"}},
                          {{"x-amz-request-payer", "requester"}}),
            Operation::kGetObject);
  EXPECT_FALSE(FindOperation("GET", Resource::kObject, {{"partNumber", "2"}}, {}));
  EXPECT_FALSE(FindOperation("PUT", Resource::kObject, {{"x-amz-meta-a", "b\r\nc: d"}}, {}));
}

TEST(S3Operations, HeadersInAPresignedAddressCountAsHeaders) {
  Query query{{"X-Amz-Signature", "0"},
              {"x-amz-checksum-crc32", "AAAAAA=="},
              {"X-Amz-Tagging", "a=b"},
              {"x-amz-meta-a", "b\r\nc: d"}};
  Headers headers;
  MoveSignedQuery(query, headers);
  EXPECT_EQ(headers, (Headers{{"x-amz-tagging", "a=b"}}));
  EXPECT_EQ(query.size(), 1U) << "the one with a line break";
}

}  // namespace
}  // namespace hs::s3

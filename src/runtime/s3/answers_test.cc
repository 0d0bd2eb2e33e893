#include "runtime/s3/answers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using testing::HasSubstr;

TEST(StoreAnswers, APageSaysWhetherThereIsMore) {
  const auto page = ReadPage(
      "<ListBucketResult xmlns=\"x\"><IsTruncated>true</IsTruncated>"
      "<Contents><Key>a&amp;b</Key><Size>12</Size></Contents></ListBucketResult>");
  ASSERT_TRUE(page);
  ASSERT_EQ(page->rows.size(), 1);
  EXPECT_EQ(page->rows[0].key, "a&b");
  EXPECT_EQ(page->rows[0].size, 12);
  EXPECT_TRUE(page->more);
  EXPECT_TRUE(ReadPage("<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"));
}

TEST(StoreAnswers, WhatIsNotAWholeListIsNotAnEmptyOne) {
  const char* const without_size =
      "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>c</Key></Contents></"
      "ListBucketResult>";
  for (const char* answer :
       {"", "<html>Welcome</html>", "<ListBucketResult><IsTruncated>false</IsTruncated>",
        "<ListBucketResult></ListBucketResult>",
        "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>", without_size})
    EXPECT_FALSE(ReadPage(answer)) << answer;
}

TEST(StoreAnswers, ARefusalHasTheStoresOwnWords) {
  EXPECT_THAT(StoreRefusal(404, "<Error><Message>no such bucket</Message></Error>", "").message,
              HasSubstr("no such bucket"));
  EXPECT_EQ(StoreRefusal(404, "<html>", "").message, "the store answered with status 404");
  EXPECT_THAT(StoreRefusal(301, "", "eu-west-1").message, HasSubstr("eu-west-1"));
  EXPECT_THAT(StoreRefusal(400, "<Code>ExpiredToken</Code>", "").message, HasSubstr("aws_session_token"));
}

TEST(StoreAnswers, OnlyTheStoreCanSayThatAKeyIsAbsent) {
  EXPECT_EQ(StoreRefusal(404, "<Code>NoSuchKey</Code>", "").reaction, Reaction::kFixInput);
  EXPECT_EQ(StoreRefusal(404, "<Code>NoSuchBucket</Code>", "").reaction, Reaction::kRetryLater);
  EXPECT_EQ(StoreRefusal(404, "<html>", "").reaction, Reaction::kRetryLater);
  EXPECT_EQ(StoreRefusal(503, "", "").reaction, Reaction::kReconnect);
  EXPECT_EQ(StoreRefusal(200, "<Code>InternalError</Code>", "").reaction, Reaction::kReconnect);
}

}  // namespace
}  // namespace hs

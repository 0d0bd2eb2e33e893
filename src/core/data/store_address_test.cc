#include "core/data/store_address.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(StoreAddress, KeysAreReadAsTheToolsOfAwsKeepThem) {
  const auto keys =
      ReadStoreKeys("[default]\naws_access_key_id = AK\n AWS_SECRET_ACCESS_KEY=s=1 \r\nregion = eu-west-1");
  ASSERT_TRUE(keys);
  EXPECT_EQ(keys->id + " " + keys->secret, "AK s=1");
  EXPECT_EQ(keys->endpoint, "https://s3.eu-west-1.amazonaws.com");
  EXPECT_EQ(
      ReadStoreKeys("aws_access_key_id=a\naws_secret_access_key=b\nendpoint_url=http://10.0.0.9:9000/\n")
          ->endpoint,
      "http://10.0.0.9:9000");
  for (const std::string where : {"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3"})
    EXPECT_EQ(
        ReadStoreKeys("AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n" + where + "=http://nas")->endpoint,
        "http://nas");
  for (const std::string region : {"region", "AWS_REGION", "AWS_DEFAULT_REGION"})
    EXPECT_EQ(ReadStoreKeys("AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n" + region + "=x-1")->endpoint,
              "https://s3.x-1.amazonaws.com");
  EXPECT_FALSE(ReadStoreKeys("aws_access_key_id = AK"));
  EXPECT_FALSE(ReadStoreKeys("aws_secret_access_key = s"));
  EXPECT_FALSE(ReadStoreKeys(""));
}

TEST(StoreAddress, ASessionTokenBelongsToTheKeyOfItsProfile) {
  const std::string key = "aws_access_key_id = a\naws_secret_access_key = b\n";
  const std::string token = "aws_session_token = Fw/o+Z==\r\n";
  for (const std::string& text :
       {key + token, token + key, key + "AWS_SESSION_TOKEN=Fw/o+Z==", key + "aws_security_token=Fw/o+Z==",
        "[a]\n" + key + "[b]\n" + key + token, "[a]\n" + key + token + "[b]\naws_session_token = other"})
    EXPECT_EQ(ReadStoreKeys(text)->session_token, "Fw/o+Z==") << text;
  for (const std::string& text : {key, key + "aws_session_token =", "[a]\n" + key + token + "[b]\n" + key})
    EXPECT_EQ(ReadStoreKeys(text)->session_token, "") << text;
  EXPECT_FALSE(ReadStoreKeys(key + "aws_session_token = a\rb: c"));
}

TEST(StoreAddress, HasABucketAndAPrefix) {
  EXPECT_EQ(ReadStoreAddress("s3://box")->prefix, "");
  EXPECT_TRUE(ReadStoreAddress("s3://" + std::string(63, 'z') + "/AZ-09/" + std::string(194, 'p')));
  EXPECT_FALSE(ReadStoreAddress("s3://" + std::string(64, 'z')));
  EXPECT_FALSE(ReadStoreAddress("s3://box/" + std::string(201, 'p')));
  const auto address = ReadStoreAddress("s3://my.bucket/all/of_it/");
  ASSERT_TRUE(address);
  EXPECT_EQ(address->bucket + " " + address->prefix, "my.bucket all/of_it/");
  for (const char* bad : {"", "box", "http://box", "s3://", "s3://ab", "s3:///box", "s3://box//a",
                          "s3://box/../a", "s3://box/a b", "s3://box/a?b", "s3://bo\"x"})
    EXPECT_FALSE(ReadStoreAddress(bad)) << bad;
}

}  // namespace
}  // namespace hs

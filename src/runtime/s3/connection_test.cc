#include "runtime/s3/connection.h"

#include <gtest/gtest.h>

#include <string>

namespace hs {
namespace {

std::string EndpointText(const char* url) {
  const auto endpoint = ParseS3Endpoint(url);
  if (!endpoint) return "refused";
  return std::string(endpoint->tls ? "tls " : "plain ") + endpoint->host + " " + endpoint->port + " " +
         endpoint->authority + endpoint->path;
}

TEST(S3Endpoint, HasAHostAndAPort) {
  EXPECT_EQ(EndpointText("https://s3.example.com"), "tls s3.example.com 443 s3.example.com");
  EXPECT_EQ(EndpointText("https://s3.example.com:443/v1"), "tls s3.example.com 443 s3.example.com/v1");
  EXPECT_EQ(EndpointText("store:9000"), "plain store 9000 store:9000");
  EXPECT_EQ(EndpointText("http://[::1]:9000"), "plain ::1 9000 [::1]:9000");
  EXPECT_EQ(EndpointText("http://[::1]"), "plain ::1 80 [::1]");
  for (const char* url : {"", "ftp://store", "http://store:70000", "http://me@store", "http://store:1x"})
    EXPECT_EQ(EndpointText(url), "refused") << url;
}

}  // namespace
}  // namespace hs

#include "runtime/etcd/json.h"

#include <gtest/gtest.h>

namespace hs::etcd {
namespace {

TEST(EtcdJson, AnAnswerIsReadByPathsAndNoPartOfOneIs) {
  const std::string text =
      R"({"a": [{"n":"18446744073709551615"}, {}, {"v":"Zm9vYg==","t":true}], "m":"x\"y"})";
  const auto json = FlatJson::Parse(text);
  ASSERT_TRUE(json);
  EXPECT_EQ(json->Number("a.0.n"), 18446744073709551615U);
  EXPECT_EQ(json->Bytes("a.2.v"), "foob");
  EXPECT_EQ(json->Text("a.2.t"), "true");
  EXPECT_EQ(json->Text("m"), "x\"y");
  EXPECT_EQ(json->Bytes("m"), std::nullopt);
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_FALSE(FlatJson::Parse(text.substr(0, size))) << size;
  EXPECT_FALSE(FlatJson::Parse("{\"a\":" + std::string(100000, '[')));
}

}  // namespace
}  // namespace hs::etcd

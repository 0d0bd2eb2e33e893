#include <gtest/gtest.h>

#include "core/intent/desired.h"

namespace hs {
namespace {

Digest Layer(std::uint8_t number) {
  Digest digest;
  digest.bytes.fill(number);
  return digest;
}

TEST(PushedImages, ComeOutOfTheirDocumentAsTheyWentIn) {
  const PushedImage image{"localhost/shop:1", Layer(1), "amd64", {Layer(2), Layer(3)}, R"({"config":{}})"};
  SecretDoc document = ImageNote(image.name).Body(image);
  const auto read = [](const SecretDoc& body) {
    const Document note{.body = body};
    return TypedNote<PushedImage>::Read(&note);
  };
  EXPECT_EQ(read(document), image);
  document.sealed.pop_back();
  EXPECT_EQ(read(document), std::nullopt) << "cut off";
  EXPECT_EQ(read({"password", "1:a1:b0:1:d", {}}), std::nullopt);
}

TEST(PushedImages, TheirLayersAreNeededBeforeAnybodyRunsThem) {
  const SecretDoc document =
      ImageNote("localhost/shop:1").Body({"localhost/shop:1", Layer(1), "amd64", {Layer(2)}, "{}"});
  const std::string key = SecretKey(document.name);
  const Asked asked = WhatIsAsked({{key, {.key = key, .body = document}}});
  ASSERT_EQ(asked.specs.size(), 1U);
  EXPECT_EQ(CodeOf(asked.specs.begin()->second), std::vector<Digest>{Layer(2)});
  EXPECT_TRUE(asked.services.empty());
}

}  // namespace
}  // namespace hs

#include "runtime/data/talk/xml.h"

#include <gmock/gmock.h>

namespace hs::s3 {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<std::string> Elements(std::string_view xml, std::string_view name) {
  return ParseXml(xml).value_or(Xml{}).Texts(name);
}

TEST(Xml, ReadsWhatClientsSend) {
  const std::string xml =
      "<Delete xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Object><Key>a &amp; b</Key></Object>"
      "<Object><Key>c&#34;&lt;d</Key></Object><KeyCount>2</KeyCount></Delete>";
  EXPECT_THAT(Elements(xml, "Key"), ElementsAre("a & b", "c\"<d"));
  EXPECT_THAT(Elements(xml, "Nothing"), IsEmpty());
  EXPECT_THAT(Elements("<Key>no end", "Key"), IsEmpty());
  EXPECT_THAT(Elements("<Key", "Key"), IsEmpty());
}

TEST(Xml, AKeyIsWhatTheClientMeant) {
  EXPECT_THAT(
      Elements("\n<?xml version=\"1.0\"?><a><!-- <Key>x</Key> --><Key> &#xe9;<![CDATA[<]]></Key></a>", "Key"),
      ElementsAre(" é<"));
}

TEST(Xml, AKeyWithAControlCharacterDoesNotSpoilTheList) {
  EXPECT_THAT(Elements("<a><Key>x&#1;&#x1F;\x02&#65;</Key><Key>y</Key></a>", "Key"),
              ElementsAre("x\x01\x1f\x02"
                          "A",
                          "y"));
  EXPECT_THAT(Elements("<Key>&#xFDD1;</Key>", "Key"), ElementsAre("\uFDD1"));
  EXPECT_FALSE(ParseXml("<Key>&#xFDD1;&#1;</Key>")) << "the two cannot be told apart";
}

TEST(Xml, RefusesADtdAndNestingOrElementsWithoutBounds) {
  const auto times = [](int count, const std::string& text) {
    std::string all;
    while (count-- > 0) all += text;
    return all;
  };
  EXPECT_FALSE(ParseXml("<!DOCTYPE a [<!ENTITY e 'x'>]><a>&e;</a>"));
  EXPECT_FALSE(ParseXml("<!DOCTYPE a SYSTEM 'a.dtd'><a/>"));
  EXPECT_TRUE(ParseXml(times(16, "<a>") + times(16, "</a>")));
  EXPECT_FALSE(ParseXml(times(16, "<a>") + "<a/>" + times(16, "</a>")));
  EXPECT_FALSE(ParseXml("<a>" + times(200'000, "<b/>") + "</a>"));
}

TEST(Xml, WritesWhatItReads) { EXPECT_THAT(Elements(Tag("Key", "<'&\">"), "Key"), ElementsAre("<'&\">")); }

}  // namespace
}  // namespace hs::s3

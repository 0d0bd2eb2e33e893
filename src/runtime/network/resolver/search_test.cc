#include "runtime/network/resolver/search.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

namespace hs::dns {
namespace {

using testing::ElementsAre;

class DnsSearch : public testing::Test {
 protected:
  Verdict LookUp(const std::string& name, std::uint16_t type = kTypeA, bool client_searches = true) {
    const std::string root("\x12\x34\x01\0\0\x01\0\0\0\0\0\0\0\0\x01\0\x01", 17);
    const std::string message = *Reworded(root, *ReadQuestion(root), name, type);
    asked_.clear();
    const auto ask = [&](const std::string& sent) -> Reply {
      const Question question = *ReadQuestion(sent);
      asked_.push_back(question.name);
      const auto known = zone_.find(question.name);
      if (known == zone_.end()) return {Verdict::kNoSuchName, NoSuchName(sent, question)};
      if (known->second != Verdict::kFound) return {known->second, Answer(sent, question, {})};
      const std::string reply = Answer(sent, question, {0x0a000001});
      return {Judge(sent, reply), reply};
    };
    return Judge(message, Search(message, *ReadQuestion(message), settings_, client_searches, ask));
  }

  Settings settings_{.search = {"a", "b"}};
  std::map<std::string, Verdict> zone_;
  std::vector<std::string> asked_;
};

TEST_F(DnsSearch, AShortNameIsSearchedFirst) {
  EXPECT_EQ(LookUp("wiki"), Verdict::kNoSuchName);
  EXPECT_THAT(asked_, ElementsAre("wiki.a", "wiki.b", "wiki"));
  zone_["wiki.b"] = Verdict::kFound;
  EXPECT_EQ(LookUp("wiki"), Verdict::kFound);
  EXPECT_THAT(asked_, ElementsAre("wiki.a", "wiki.b"));
  settings_.ndots = 2;
  settings_.no_tld_query = true;
  LookUp("x.eu");
  EXPECT_THAT(asked_, ElementsAre("x.eu.a", "x.eu.b", "x.eu"));
  LookUp("x");
  EXPECT_THAT(asked_, ElementsAre("x.a", "x.b"));
}

TEST_F(DnsSearch, ALongNameIsSearchedOnlyWhenItMayBeRelative) {
  zone_["x.eu.b"] = Verdict::kFound;
  EXPECT_EQ(LookUp("x.eu"), Verdict::kNoSuchName);
  EXPECT_EQ(LookUp("x.eu." + std::string(kBoxDomains)), Verdict::kFound);
  EXPECT_THAT(asked_, ElementsAre("x.eu.a", "x.eu.b"));
  EXPECT_EQ(LookUp("x.eu", kTypeA, false), Verdict::kFound);
  EXPECT_THAT(asked_, ElementsAre("x.eu", "x.eu.a", "x.eu.b"));
}

TEST_F(DnsSearch, ThePlaceholderDomainNeverLeavesTheBox) {
  settings_.search.clear();
  EXPECT_EQ(LookUp("x." + std::string(kBoxDomains)), Verdict::kNoSuchName);
  EXPECT_TRUE(asked_.empty());
}

TEST_F(DnsSearch, AFailureIsNeverNoSuchName) {
  zone_["wiki.a"] = Verdict::kServerFailure;
  EXPECT_EQ(LookUp("wiki"), Verdict::kServerFailure);
  EXPECT_THAT(asked_, ElementsAre("wiki.a", "wiki.b", "wiki"));
  zone_["wiki.a"] = Verdict::kUnusable;
  EXPECT_EQ(LookUp("wiki"), Verdict::kServerFailure);
  EXPECT_THAT(asked_, ElementsAre("wiki.a", "wiki"));
}

TEST_F(DnsSearch, BothFamiliesStopAtTheSameHost) {
  zone_["wiki.a"] = Verdict::kNoData;
  zone_["wiki.b"] = Verdict::kFound;
  EXPECT_EQ(LookUp("wiki"), Verdict::kFound);
  zone_["wiki.a"] = Verdict::kFound;
  EXPECT_EQ(LookUp("wiki", kTypeAaaa), Verdict::kNoData);
  EXPECT_THAT(asked_, ElementsAre("wiki.a", "wiki.a"));
}

TEST_F(DnsSearch, ADomainThatGivesNoValidNameIsSkipped) {
  settings_.search = {std::string(64, 'x'), "a..b", "c"};
  LookUp("wiki");
  EXPECT_THAT(asked_, ElementsAre("wiki.c", "wiki"));
}

}  // namespace
}  // namespace hs::dns

#include "core/intent/revision_writer.h"

#include <gtest/gtest.h>

#include "core/intent/versions.h"

namespace hs {
namespace {

class Revisions : public ::testing::Test {
 protected:
  static StackSpec Stack(const std::string& name, const std::string& version) {
    ServiceSpec web{.name = name + "-web", .command = {version}};
    web.mounts = {{.kind = MountKind::kSecret, .source = "word", .target = "/run/secrets/word"}};
    return {name, {web}};
  }
  static SecretDoc Word(char text) {
    SecretDoc secret{"word", std::string(1, text), {}};
    secret.mark.bytes[0] = static_cast<std::uint8_t>(text);
    return secret;
  }
  template <typename Change>
  void Write(Change change) {
    RevisionWriter writer(documents_,
                          {3, running_, [this](const std::string&) { return std::exchange(failure_, ""); }});
    change(writer);
    Apply(writer.writes());
  }
  void Apply(const Writes& writes) {
    for (const auto& [key, body] : writes) documents_[key] = {key, {++clock_, 0, {}}, body, {}};
  }
  void Deploy(const std::string& version, const std::string& stack = "shop") {
    Write([&](RevisionWriter& writer) { writer.Deploy(Stack(stack, version)); });
  }
  void SetWord(char text) {
    Write([&](RevisionWriter& writer) {
      writer.ChangeSecret(Word(text));
      writer.RenewUsers();
    });
  }
  // False: there is no revision to go back to.
  bool RollBack() {
    std::vector<std::uint64_t> passed;
    const std::vector<Revision> revisions = RevisionsOf(documents_).at("shop");
    const Revision* to = RevisionToGoBackTo(documents_, revisions, passed);
    if (to != nullptr) Write([&](RevisionWriter& writer) { writer.DeployAgain(to->spec(), to->number); });
    return to != nullptr;
  }
  DesiredService Wanted(const std::string& stack = "shop") const {
    const auto services = DesiredServices(documents_);
    return *std::ranges::find(services, stack, &DesiredService::stack);
  }
  std::string TextFor(const ServiceSpec& spec) const {
    const SecretDoc* secret = SecretWithMark(documents_, "word", spec.mounts[0].content);
    return secret == nullptr ? "none" : secret->sealed;
  }
  std::size_t Live() const {
    return std::ranges::count_if(documents_, [](const auto& entry) { return !entry.second.IsTombstone(); });
  }
  void SetUp() override {
    SetWord('a');
    Deploy("1");
  }

  Documents documents_;
  std::set<SpecHash> running_;
  std::string failure_;  // of the newest revision
  WallMs clock_ = 0;
};

TEST_F(Revisions, AVersionKeepsItsSecretAndRollbackBringsItBack) {
  const DesiredService before = Wanted();
  SetWord('b');
  EXPECT_EQ(TextFor(Wanted().spec), "b");
  EXPECT_EQ(TextFor(before.spec), "a") << "an old replica starts again with it";
  EXPECT_TRUE(WhatIsAsked(documents_).specs.contains(before.hash))
      << "and a lost one is replaced by its like";
  ASSERT_TRUE(RollBack());
  EXPECT_EQ(Wanted().hash, before.hash);
  EXPECT_EQ(FindSecret(documents_, "word")->sealed, "a");
  ASSERT_TRUE(RollBack());
  EXPECT_EQ(TextFor(Wanted().spec), "b");
}

TEST_F(Revisions, ARollbackChangesNoSecretOfAnotherStack) {
  Deploy("1", "blog");
  SetWord('b');
  const SpecHash blog = Wanted("blog").hash;
  ASSERT_TRUE(RollBack());
  EXPECT_EQ(TextFor(Wanted().spec), "a");
  EXPECT_EQ(Wanted("blog").hash, blog);
  StackSpec restarted = Stack("shop", "1");
  restarted.services[0].generation = 1;
  Write([&](RevisionWriter& writer) { writer.DeployAgain(restarted, Wanted().number); });
  EXPECT_EQ(TextFor(Wanted().spec), "a") << "a restart keeps it";
  SetWord('c');
  EXPECT_EQ(TextFor(Wanted().spec), "c");
  EXPECT_EQ(TextFor(Wanted("blog").spec), "c");
}

TEST_F(Revisions, AnUnchangedDeployIsNoRevisionAndStillWinsAgainstAnEarlierOne) {
  Deploy("2");
  const DesiredService before = Wanted();
  for (int i = 0; i < 10; ++i) Deploy("2");
  EXPECT_EQ(Wanted().number, before.number);
  EXPECT_GT(Wanted().revision, before.revision);
  ASSERT_TRUE(RollBack());
  EXPECT_EQ(Wanted().spec.command[0], "1");
}

TEST_F(Revisions, RollbackPassesOverWhatFailed) {
  Deploy("2");
  Deploy("bad");
  failure_ = "it crashed";
  ASSERT_TRUE(RollBack());
  EXPECT_EQ(Wanted().spec.command[0], "2");
  ASSERT_TRUE(RollBack());
  EXPECT_EQ(Wanted().spec.command[0], "1");
}

TEST_F(Revisions, FailuresAndRestartsPushOutNoRevisionThatWorked) {
  Deploy("2");
  for (std::uint32_t i = 1; i <= 10; ++i) {
    StackSpec restarted = Stack("shop", "2");
    restarted.services[0].generation = i;
    Write([&](RevisionWriter& writer) { writer.DeployAgain(restarted, Wanted().number); });
  }
  Deploy("bad");
  for (int i = 0; i < 10; ++i) {
    failure_ = "it crashed";
    Deploy("bad" + std::to_string(i));
  }
  EXPECT_LE(RevisionsOf(documents_).at("shop").size(), 6u);
  std::set<std::string> kept;
  const auto stacks = RevisionsOf(documents_);
  for (const Revision& revision : stacks.at("shop")) kept.insert(revision.spec().services[0].command[0]);
  EXPECT_TRUE(kept.contains("1") && kept.contains("2"));
}

TEST_F(Revisions, KeptTextsGoWithTheirRevisionsUnlessTheirVersionRuns) {
  const DesiredService first = Wanted();
  running_ = {first.hash};
  for (char text = 'b'; text < 'z'; ++text) SetWord(text);
  EXPECT_EQ(TextFor(first.spec), "a");
  running_.clear();
  SetWord('z');
  EXPECT_EQ(TextFor(first.spec), "none") << "and never another text";
  EXPECT_EQ(Live(), 1u + 3 + 2) << "the secret, three revisions, two kept texts";
  Apply(RemoveStackWrites(documents_, "shop"));
  EXPECT_EQ(Live(), 1u);
}

TEST_F(Revisions, ARemovedSecretLeavesNoText) {
  SetWord('b');
  Write([](RevisionWriter& writer) { writer.RemoveSecret("word"); });
  EXPECT_EQ(Live(), 2u) << "the revisions";
}

TEST_F(Revisions, NotesAboutARevisionThatLostAConflictDoNotCountForTheWinner) {
  const Documents cut_off = documents_;
  SetWord('b');
  failure_ = "it crashed";
  SetWord('c');
  RevisionWriter other_side(cut_off, {3});
  other_side.ChangeSecret(Word('x'));
  other_side.Deploy(Stack("shop", "2"));
  Apply(other_side.writes());
  EXPECT_EQ(Wanted().number, 2u);
  EXPECT_EQ(TextFor(Wanted().spec), "x");
  EXPECT_FALSE(FailureOf(documents_, {"shop", 2}));
}

}  // namespace
}  // namespace hs

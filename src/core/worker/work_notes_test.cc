#include "core/worker/work_notes.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

class WorkNotesTest : public ::testing::Test {
 protected:
  WorkNotesTest() {
    spec_.name = "migrate";
    spec_.mounts = {{.source = "shop_data", .target = "/data"}};
    spec_.restart.when = RestartWhen::kOnFailure;
  }
  void Run(const std::vector<SupervisorInput>& inputs) {
    wanted_[HashOf(spec_)] = spec_;
    SliceReceived order;
    order.slice.node = self_;
    order.slice.assignments = {{kMigrate, "migrate", HashOf(spec_), {}, "test"}};
    order.specs[kMigrate] = spec_;
    supervisor_.Step(now_, order);
    for (const SupervisorInput& input : inputs) supervisor_.Step(now_, input);
  }
  std::optional<ClientWrite> Note(Time now, bool intent_known = true) {
    return notes_.Step(now, self_, documents_, {wanted_, supervisor_, held_, unfit_}, intent_known);
  }
  static constexpr ReplicaId kMigrate{5};
  Tunables tunables_;
  Now now_{Time{} + 100s, 1'000'000};
  const NodeId self_{{7}};
  ServiceSpec spec_;
  Supervisor supervisor_{tunables_, self_, {}, Prng(1), now_};
  Documents documents_;
  std::map<SpecHash, ServiceSpec> wanted_;
  std::set<ReplicaId> held_{kMigrate}, unfit_;
  WorkNotes notes_;
};

TEST_F(WorkNotesTest, ABoxSaysThatItHasTheVolumeOnceAndAgainWhenNothingCameOfIt) {
  Run({});
  const auto write = Note(now_.mono);
  ASSERT_TRUE(write);
  const Writes expected{{"quota/volume.shop_data", VolumeDoc{"shop_data", self_}}};
  EXPECT_EQ(write->documents, expected);
  EXPECT_FALSE(Note(now_.mono));
  EXPECT_EQ(notes_.NextDeadline(), now_.mono + 10s) << "nothing else may wake it";
  EXPECT_TRUE(Note(now_.mono + 11s));
  NodeId other;
  other.bytes[0] = 9;
  documents_["quota/volume.shop_data"] = {.key = "quota/volume.shop_data",
                                          .body = VolumeDoc{"shop_data", other}};
  EXPECT_FALSE(Note(now_.mono + 22s)) << "another box has it";
  EXPECT_EQ(notes_.NextDeadline(), kNever);
}

TEST_F(WorkNotesTest, AVolumeWithCopiesOutsideTheClusterBeginsWithALookThere) {
  spec_.copies = {{.volume = "shop_data", .every = 60s}};
  const auto state = [&] { return std::get<VolumeDoc>(Note(now_.mono)->documents.front().second).state; };
  Run({});
  EXPECT_EQ(state(), VolumeState::kHere) << "all of its copies are in this cluster";
  spec_.copies.front().outside = "/mnt/backup";
  Run({});
  notes_ = {};
  EXPECT_EQ(state(), VolumeState::kComing);
}

TEST_F(WorkNotesTest, ABoxThatStillLacksTheCodeHasNoVolumeYet) {
  Run({});
  held_.clear();
  EXPECT_FALSE(Note(now_.mono));
  Run({ReplicaStarted{kMigrate, 100, {}}});
  EXPECT_TRUE(Note(now_.mono)) << "found running without a note";
}

TEST_F(WorkNotesTest, ABoxWithoutTheDeviceLeavesTheVolumeToOthers) {
  Run({});
  unfit_ = {kMigrate};
  EXPECT_FALSE(Note(now_.mono));
  DesiredService asked{.spec = spec_};
  asked.spec.constraints = {{"node.device", "/dev/radio", true}, {"node.device", "/opt/x", true}};
  EXPECT_EQ(*MissedDevice({asked}, "migrate", {}), "/dev/radio");
  EXPECT_EQ(*MissedDevice({asked}, "migrate", {{"devices", "dri,radio2"}}), "/dev/radio");
  EXPECT_EQ(MissedDevice({asked}, "migrate", {{"devices", "dri,radio"}}), nullptr);
  EXPECT_EQ(MissedDevice({asked}, "migrate", {{"devices", "dri,..."}}), nullptr)
      << "it may have found no room";
  asked.group.box = self_;
  EXPECT_EQ(MissedDevice({asked}, "migrate", {}), nullptr) << "the volume is here already";
}

TEST_F(WorkNotesTest, AWriteThatFailedIsTriedAgainSoonAndSaysWhy) {
  Run({});
  const auto write = Note(now_.mono);
  ASSERT_TRUE(write);
  EXPECT_FALSE(notes_.Answered(now_.mono, {RequestId{1}, Stamp{}})) << "of a person";
  EXPECT_TRUE(notes_.Answered(now_.mono, {write->request, Fail(Reaction::kRetryLater, "the disk is full")}));
  EXPECT_EQ(notes_.error(), "the disk is full");
  EXPECT_FALSE(Note(now_.mono + 1s));
  const auto again = Note(now_.mono + 2s);
  ASSERT_TRUE(again);
  EXPECT_TRUE(notes_.Answered(now_.mono + 2s, {again->request, Stamp{}}));
  EXPECT_EQ(notes_.error(), "");
}

TEST_F(WorkNotesTest, WhatEndedWellIsNotStartedAgainWithTheAgent) {
  const auto state = [&](bool done) {
    const auto found = MarkDone({{.id = kMigrate, .spec = spec_, .done = done}}, documents_);
    return Supervisor(tunables_, self_, found, Prng(1), now_).statuses()[0].state;
  };
  EXPECT_EQ(state(false), ReplicaState::kBackoff) << "it may only have been asked to stop";
  EXPECT_EQ(state(true), ReplicaState::kDone) << "an agent saw it, and others of the service may go on";
  spec_.restart.when = RestartWhen::kAlways;
  EXPECT_EQ(state(true), ReplicaState::kBackoff);
  spec_.restart.when = RestartWhen::kOnFailure;
  documents_["quota/done.migrate"] = {.key = "quota/done.migrate", .body = DoneDoc{"migrate", HashOf(spec_)}};
  EXPECT_EQ(state(false), ReplicaState::kDone);
}

TEST_F(WorkNotesTest, BeforeTheDocumentsAreKnownItWaitsAndLooksAgain) {
  Run({});
  EXPECT_FALSE(Note(now_.mono, false));
  EXPECT_EQ(notes_.NextDeadline(), now_.mono + 100ms);
  EXPECT_TRUE(Note(now_.mono + 100ms));
}

TEST_F(WorkNotesTest, WhatIsNoLongerAskedForIsNotWrittenDownAgain) {
  Run({});
  wanted_.clear();
  EXPECT_FALSE(Note(now_.mono));
}

}  // namespace
}  // namespace hs

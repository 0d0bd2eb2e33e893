#include "core/worker/mirror_world_test.h"

namespace hs {
namespace {

using MirrorGate = MirroredBoxTest;

TEST_F(MirrorGate, OnlyTheWriterWithTheFolderIsOpen) {
  Mirror();
  const struct {
    MirrorState state;
    int writer;
    bool has_folder;
    MirrorAccess access;
    const char* why;
  } rows[] = {
      {MirrorState::kWriting, 1, true, MirrorAccess::kOpen, "it writes"},
      {MirrorState::kWriting, 1, false, MirrorAccess::kStop, "its plain folder is about to be taken in"},
      {MirrorState::kHeld, 1, true, MirrorAccess::kHeld, "it may go on in a moment"},
      {MirrorState::kYielding, 1, true, MirrorAccess::kStop, "a handover lets the service end well"},
      {MirrorState::kYielding, 2, true, MirrorAccess::kKill, "it has lost the record"},
      {MirrorState::kFollowing, 2, false, MirrorAccess::kKill, "another box writes"},
      {MirrorState::kWaiting, 1, false, MirrorAccess::kStop, "nothing is mounted"},
      {MirrorState::kPreparing, 1, false, MirrorAccess::kStop, "the plain folder is copied at rest"},
      {MirrorState::kPreparing, 1, true, MirrorAccess::kNoStart, "its program has restarted"},
      {MirrorState::kUnable, 1, false, MirrorAccess::kStop, "the plain folder is gone"},
      {MirrorState::kEnded, 1, false, MirrorAccess::kStop, "the order has to go first"},
  };
  for (const auto& row : rows) {
    statuses_[0].state = row.state;
    statuses_[0].record.writer = Id(row.writer);
    statuses_[0].volumes = row.has_folder ? std::vector<std::string>{"data"} : std::vector<std::string>{};
    EXPECT_EQ(VerdictOnService(Facts(), Db()).access, row.access) << row.why;
  }
}

TEST_F(MirrorGate, ServicesKeepTheirPlainFolderUntilTheCutover) {
  Mirror();
  statuses_[0].state = MirrorState::kPreparing;
  statuses_[0].volumes.clear();
  const auto access = [&](ReasonCode code) {
    statuses_[0].why_code = code;
    return VerdictOnVolume(Facts(), "data").access;
  };
  EXPECT_EQ(access(ReasonCode::kImportPending), MirrorAccess::kNoStart);
  EXPECT_EQ(access(ReasonCode::kCopiesIn), MirrorAccess::kOpen);
  EXPECT_EQ(access(ReasonCode::kNone), MirrorAccess::kStop);
}

TEST_F(MirrorGate, ARestartedAgentStopsNothingAndStartsNothing) {
  Mirror();
  statuses_.clear();
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kNoStart);
}

TEST_F(MirrorGate, APlainFolderOnABoxWithoutACopyIsStale) {
  Put(MirrorKey("00000000000000aa"),
      MirrorNote({.id = "00000000000000aa", .volumes = {"data"}, .origin = Id(1), .boxes = Boxes(2, 3)}));
  Place("data", 2);
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kStop);
}

TEST_F(MirrorGate, ANewVolumeWaitsForItsMirrorUnlessTheBoxCannotMakeOne) {
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").why, "the volume data is about to be mirrored");
  Meta(1).labels.clear();
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen);
}

TEST_F(MirrorGate, AVolumeThatIsMountedWithoutAnOrderIsNoPlainOne) {
  Deploy({Db("db", {"data"}, 0)});
  Mirror();
  Put(MirrorKey(order().id), std::monostate{});
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kNoStart);
  statuses_[0].state = MirrorState::kEnded;
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen);
}

}  // namespace
}  // namespace hs

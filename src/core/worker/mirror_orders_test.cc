#include "core/intent/mirror_ends.h"
#include "core/model/shutdown_label.h"
#include "core/worker/mirror_world_test.h"

namespace hs {
namespace {

using MirrorOrdering = MirroredBoxTest;
using VolumeNames = std::vector<std::string>;

TEST_F(MirrorOrdering, ServicesThatShareVolumesGetOneMirrorWithItsSecondCopyInAnotherZone) {
  for (int n = 1; n <= 4; ++n) Meta(n).labels["zone"] = n == 3 ? "b" : "a";
  Deploy({Db(), Db("dumper", {"data", "dumps"}, 0), Db("other", {"cache"}, 0)});
  Place("dumps", 1);
  Place("cache", 1);
  EXPECT_EQ(Look(), 1);
  EXPECT_EQ(order().volumes, (VolumeNames{"data", "dumps"}));
  EXPECT_EQ(order().boxes, Boxes(1, 3));
  EXPECT_EQ(services_[0].group.standby, Id(3));
  EXPECT_EQ(Look(), 0);
}

TEST_F(MirrorOrdering, AnOrderWhoseWriteWasLostIsWrittenAgainUnderTheSameId) {
  EXPECT_EQ(Look(false), 1);
  EXPECT_EQ(Look(false), 0);
  now_ = writer_.NextDeadline();
  EXPECT_EQ(Look(), 1);
  EXPECT_EQ(orders_.size(), 1);
}

TEST_F(MirrorOrdering, NothingIsOrderedWithoutTheDataOrWithDocumentsThatMayBeOld) {
  informed_ = false;
  EXPECT_EQ(Look(), 0);
  informed_ = true;
  Place("data", 2);
  EXPECT_EQ(Look(), 0);
  Put(VolumeKey("data"), VolumeDoc{.name = "data", .box = Id(1), .state = VolumeState::kReading});
  EXPECT_EQ(Look(), 0) << "a restore comes first";
}

TEST_F(MirrorOrdering, ABoxThatCouldNotRunTheServiceGetsNoCopyAndIsNamed) {
  ServiceSpec db = Db();
  db.constraints = {{"node.hostname", "n3", false}};
  db.reserve.memory_bytes = 1 << 29;
  Deploy({db});
  Meta(2).labels.clear();
  Meta(4).capacity.memory_bytes = 1 << 28;
  Look();
  EXPECT_EQ(order().boxes, std::vector{Id(1)});
  statuses_ = {{order().id, MirrorState::kWriting, {1, Id(1), {Id(1)}}, {"data"}}};
  Look();
  EXPECT_TRUE(order().made);
  using ::testing::HasSubstr;
  EXPECT_THAT(MessagesOf(writer_.troubles()),
              ::testing::ElementsAre(::testing::AllOf(
                  HasSubstr("n2 cannot mirror (it needs the package drbd-utils"),
                  HasSubstr("n3 does not meet the constraints of db"), HasSubstr("has room"))));
  EXPECT_EQ(writer_.troubles().at(0).reason.code, ReasonCode::kVolumeUnprotected);
  Meta(2).labels[kMirrorLabel] = "yes";
  Look();
  EXPECT_EQ(order().boxes, Boxes(1, 2));
  EXPECT_TRUE(writer_.troubles().empty());
}

TEST_F(MirrorOrdering, ARegionWithoutASecondBoxGetsOneWithRoomFromAnotherRegion) {
  ServiceSpec db = Db();
  ServiceSpec cache = Db("cache", {}, 0);
  db.reserve.memory_bytes = cache.reserve.memory_bytes = 3 << 28;
  Deploy({db, cache});
  region_[Id(1)] = members_.at(Id(1));
  Look();
  statuses_ = {{order().id, MirrorState::kWriting, {1, Id(1), {Id(1)}}, {"data"}}};
  Look();
  EXPECT_EQ(order().boxes, std::vector{Id(1)}) << "the status of a side there would not arrive";

  RegionReport far{.services = {{.service = "cache", .nodes = {{Id(2), 1}, {Id(3), 1}, {Id(4), 1}}}}};
  summaries_ = {&far};
  Look();
  EXPECT_EQ(order().boxes, std::vector{Id(1)}) << "all boxes there are full";
  far.services[0].nodes[1].staying = 0;
  Look();
  EXPECT_EQ(order().boxes, Boxes(1, 3));
}

TEST_F(MirrorOrdering, ACopyWhoseBoxStaysAwayIsReplacedAndARebootHasLonger) {
  Mirror();
  members_[Id(2)].state = MemberState::kUnreachable;
  Look();
  now_ += kMirrorAwayMax - 1s;
  EXPECT_EQ(Look(), 0);
  const Labels labels = std::exchange(Meta(2).labels, WithShutdown(Meta(2).labels));
  now_ += 1s;
  EXPECT_EQ(Look(), 0);
  Meta(2).labels = labels;
  EXPECT_EQ(Look(), 1);
  EXPECT_NE(OtherBoxOf(order(), Id(1)), Id(2));
}

TEST_F(MirrorOrdering, ABoxThatCannotKeepItsCopyIsNotAskedAgainSoon) {
  Mirror();
  closed_ = {Id(4)};
  for (const int box : {2, 3}) {
    reports_[Id(box)].mirrors = {{.id = order().id, .state = MirrorState::kUnable, .why = "no room"}};
    Look();
    now_ += kMirrorUnableMax;
    Look();
    EXPECT_EQ(order().boxes, Boxes(1, 3));
  }
}

TEST_F(MirrorOrdering, OnlyAWriterWhoseDiskWorksReplacesACopy) {
  Mirror();
  closed_ = {Id(2)};
  for (const MirrorState state : {MirrorState::kHeld, MirrorState::kWaiting, MirrorState::kFollowing}) {
    statuses_[0].state = state;
    EXPECT_EQ(Look(), 0);
  }
  statuses_[0].state = MirrorState::kWriting;
  Meta(1).roles.disk = DiskFault::kFailing;
  EXPECT_EQ(Look(), 0);
  Meta(1).roles.disk = DiskFault::kNone;
  EXPECT_EQ(Look(), 1);
}

TEST_F(MirrorOrdering, ADrainedWriterHandsOverToACopyInStepAndAsksAgainInANewEpoch) {
  Mirror();
  closed_ = {Id(1)};
  statuses_[0].record.in_step = {Id(1)};
  EXPECT_EQ(Look(), 0);
  EXPECT_TRUE(With(ServicesToHandOver).empty());
  EXPECT_TRUE(With(IsMirrorCopyNeeded));
  statuses_[0].record.in_step = Boxes(1, 2);
  for (const std::uint64_t epoch : {6U, 7U}) {
    statuses_[0].record.epoch = epoch;
    Look();
    EXPECT_EQ(std::pair(order().writer, order().writer_epoch), std::pair(Id(2), epoch));
  }
  EXPECT_EQ(With(ServicesToHandOver), std::set<std::string>{"db"});
  statuses_[0].state = MirrorState::kYielding;
  members_[Id(2)].state = MemberState::kUnreachable;
  Look();
  EXPECT_FALSE(order().writer) << "its heir is lost";
}

TEST_F(MirrorOrdering, AHandoverLastsUntilTheRecordNamesTheOtherBox) {
  Mirror();
  closed_ = {Id(1)};
  MirrorStatus& status = statuses_[0];
  status.state = MirrorState::kWaiting;
  status.copy = MirrorCopy::kOpen;
  EXPECT_EQ(With(ServicesToHandOver), std::set<std::string>{"db"}) << "unmounted, and the swap is under way";
  status.copy = MirrorCopy::kReopened;
  EXPECT_TRUE(With(ServicesToHandOver).empty()) << "it has restarted, and has nothing to hand over";
  status.copy = MirrorCopy::kOpen;
  status.record.writer = Id(2);
  EXPECT_TRUE(With(ServicesToHandOver).empty());
}

TEST_F(MirrorOrdering, AFollowerMayLeaveOnceItIsReplacedOrNoBoxCanReplaceIt) {
  Mirror();
  statuses_[0].state = MirrorState::kFollowing;
  closed_ = {Id(1), Id(3), Id(4)};
  EXPECT_TRUE(With(IsMirrorCopyNeeded)) << "no box writes, so this may be the last copy";
  reports_[Id(2)].mirrors = {{order().id, MirrorState::kWriting}};
  EXPECT_FALSE(With(IsMirrorCopyNeeded));
  closed_ = {Id(1)};
  EXPECT_TRUE(With(IsMirrorCopyNeeded));
}

TEST_F(MirrorOrdering, AMoveToAThirdBoxCopiesFirstAndEndsWhenThatBoxIsLost) {
  Mirror();
  Put(MirrorMoveNote(order().id).Key(), MirrorMoveNote(order().id).Body({Id(4)}));
  Look();
  EXPECT_EQ(order().boxes, Boxes(1, 4));
  EXPECT_FALSE(order().writer);
  statuses_[0].record = {7, Id(1), Boxes(1, 4)};
  Look();
  EXPECT_EQ(order().writer, Id(4));
  members_[Id(4)].state = MemberState::kDead;
  Look();
  EXPECT_FALSE(order().writer);
  EXPECT_TRUE(documents_.at(MirrorMoveNote(order().id).Key()).IsTombstone());
}

TEST_F(MirrorOrdering, TheWriterCorrectsDocumentsUnlessANewerWriterIsInSight) {
  Mirror();
  Place("data", 2);
  reports_[Id(2)].mirrors = {
      {order().id, MirrorState::kWriting, {.epoch = 2, .writer = Id(2), .lineage = 1}}};
  EXPECT_EQ(Look(), 0);
  reports_[Id(2)].mirrors[0].state = MirrorState::kEnded;
  reports_[Id(2)].mirrors[0].record.ended = true;
  EXPECT_EQ(Look(), 0) << "the note of its end may be on the way";
  reports_[Id(2)].mirrors[0].record.lineage = 0;
  Put(MirrorKey(order().id),
      MirrorNote({.id = order().id, .volumes = {"data"}, .origin = Id(1), .boxes = Boxes(3, 4)}));
  Look();
  EXPECT_EQ(Facts().PlaceOf("data"), Id(1));
  EXPECT_EQ(order().boxes, Boxes(1, 2)) << "an old order drops no copy that is in step";
  EXPECT_TRUE(order().made);
}

TEST_F(MirrorOrdering, AVolumeThatHadNotJoinedBeforeAFailoverStaysWhereItsDataIs) {
  Deploy({Db("db", {"data", "late"})});
  Place("late", 2);
  Mirror({"data", "late"});
  statuses_[0].volumes = {"data"};
  Look();
  EXPECT_EQ(Facts().PlaceOf("late"), Id(2));
  EXPECT_EQ(order().writer, Id(2));
}

TEST_F(MirrorOrdering, VolumesJoinAndOutliveTheirStackUntilPeopleRemoveThem) {
  Mirror();
  Deploy({Db("db", {"data", "more"})});
  Place("more", 1);
  Look();
  EXPECT_EQ(order().volumes, (VolumeNames{"data", "more"}));
  for (const auto& [key, body] : RemoveStackWrites(documents_, "shop")) Put(key, body);
  EXPECT_EQ(Look(), 0);
  Put(VolumeKey("data"), std::monostate{});
  Look();
  EXPECT_EQ(order().volumes, VolumeNames{"more"});
  EXPECT_FALSE(Facts().PlaceOf("data"));
  Put(VolumeKey("more"), std::monostate{});
  Look();
  EXPECT_EQ(RemovedMirrors(documents_), VolumeNames{statuses_[0].id});
}

TEST_F(MirrorOrdering, AVolumeLeavesByTheEndOfItsMirrorAndTheOthersGetANewOne) {
  Place("more", 1);
  Mirror({"data", "more"});
  Deploy({Db(), Db("other", {"more"}, 0)});
  Look();
  EXPECT_TRUE(order().ends);
  Deploy({Db(), Db("other", {"more"}, 1)});
  EXPECT_EQ(Look(), 0) << "an end that may have begun is not taken back";
  Deploy({Db(), Db("other", {"more"}, 0)});
  statuses_[0] = {order().id, MirrorState::kEnded, {6, Id(2), {Id(2)}}};
  EXPECT_EQ(Look(), 0) << "the plain volumes are on the other box";
  statuses_[0].record.writer = Id(1);
  Look();
  EXPECT_TRUE(orders_.empty());
  Look();
  EXPECT_EQ(order().volumes, VolumeNames{"data"});
  EXPECT_NE(order().id, statuses_[0].id);
}

TEST_F(MirrorOrdering, AFormerWriterThatHearsOfTheEndBeforeTheNewPlaceMakesNoEmptyVolume) {
  const std::string id = "00000000000000aa";
  Put(MirrorKey(id), MirrorEndNote({.id = id}).Body({.box = Id(2), .volumes = {"data"}}));
  EXPECT_EQ(RemovedMirrors(documents_), VolumeNames{id});
  EXPECT_EQ(Look(), 0);
  Deploy({Db("db", {"data"}, 0)});
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kKill);
  Place("data", 1);
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen) << "it was moved back";
}

// Box 2 took over by force and ended the mirror. This box was cut off, and has written the order since.
TEST_F(MirrorOrdering, AWriterThatLivedThroughAForcedTakeoverClaimsNothingAfterTheEnd) {
  const std::string id = "0190000000000aaa";
  Place("data", 2);
  for (const auto& [key, body] : MirrorEndWrites(id, Id(2), {"data"}, 1 << 16)) Put(key, body);
  Mirror({"data"}, id);
  EXPECT_EQ(RemovedMirrors(documents_), VolumeNames{id});
  Look();
  EXPECT_EQ(Facts().PlaceOf("data"), Id(2));
  EXPECT_FALSE(TypedNote<MirrorOrder>::Read(&documents_.at(MirrorKey(id))));
  for (const auto& [key, body] : MirrorEndWrites(id, Id(1), {"data"}, 0)) Put(key, body);
  EXPECT_FALSE(IsPlaceOutdated(documents_, "data", Id(2))) << "an end on the wrong side does not count";
  Put(VolumeKey("data"), MirrorClaim(id, "data", Id(1)));
  statuses_.clear();
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kKill) << "nor does a late claim";
  Place("data", 1);
  EXPECT_FALSE(IsPlaceOutdated(documents_, "data", Id(1))) << "a person moved it back";
}

TEST_F(MirrorOrdering, AnEndThatLacksRoomLetsTheServiceRunAndARollbackWithdrawsIt) {
  Mirror();
  Deploy({Db("db", {"data"}, 0)});
  Look();
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kNoStart);
  statuses_[0].why_code = ReasonCode::kStaysMirrored;
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen);
  EXPECT_EQ(Look(), 0);
  Deploy({Db()});
  Look();
  EXPECT_FALSE(order().ends);
}

TEST_F(MirrorOrdering, TheServiceStopsForANewMirrorOnlyWhenItsRoomIsReserved) {
  Look();
  statuses_ = {{.id = order().id, .state = MirrorState::kPreparing}};
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kNoStart);
  statuses_[0].state = MirrorState::kUnable;
  statuses_[0].why_code = ReasonCode::kStaysPlain;
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen);
  statuses_ = {{order().id, MirrorState::kPreparing, {1, Id(1), {Id(1)}}}};
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kStop);
}

TEST_F(MirrorOrdering, ARollbackEndsAMirrorThatCouldNotBeMade) {
  Look();
  statuses_ = {{.id = order().id, .state = MirrorState::kUnable}};
  Deploy({Db("db", {"data"}, 0)});
  Look();
  EXPECT_TRUE(order().ends);
  statuses_[0].state = MirrorState::kEnded;
  Look();
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen);
}

TEST_F(MirrorOrdering, OfTwoMirrorsWhoseServicesComeToShareAVolumeOneEnds) {
  Place("more", 1);
  Mirror();
  Mirror({"more"}, "00000000000000bb");
  Deploy({Db("db", {"data", "more"})});
  Look();
  EXPECT_EQ(std::pair(orders_[0].ends, orders_[1].ends), std::pair(false, true));
}

TEST_F(MirrorOrdering, TheYoungerOfTwoMirrorsOfOneVolumeEndsAndClaimsNothing) {
  const std::string older = "0000000000000011";
  Mirror();
  Put(MirrorKey(older),
      MirrorNote({.id = older, .volumes = {"data"}, .origin = Id(3), .boxes = Boxes(3, 4)}));
  EXPECT_EQ(Look(), 0) << "an order that no box writes may be one that has ended long ago";
  EXPECT_EQ(VerdictOnVolume(Facts(), "data").access, MirrorAccess::kOpen);
  reports_[Id(3)].mirrors = {{older, MirrorState::kWriting}};
  Place("data", 3);
  Look();
  EXPECT_TRUE(orders_.at(1).ends);
  statuses_[0].state = MirrorState::kEnded;
  Look();
  EXPECT_EQ(orders_.size(), 1);
  EXPECT_EQ(Facts().PlaceOf("data"), Id(3));
}

}  // namespace
}  // namespace hs

// The literal names, texts and marks here are those that released versions write and read. None may change.
#include "core/model/notes.h"

#include <gtest/gtest.h>

#include "core/model/format.h"
#include "core/model/pool.h"
#include "core/model/recovery.h"
#include "core/model/start_label.h"

namespace hs {
namespace {

class NoteBytes : public ::testing::Test {
 protected:
  static Digest Filled(std::uint8_t byte) {
    Digest digest;
    digest.bytes.fill(byte);
    return digest;
  }

  // The value is written as these bytes, and what is read from the bytes is written as them again.
  template <typename Value>
  static void Expect(const TypedNote<Value>& note, const Value& value, const std::string& name,
                     const std::string& text, const Digest& mark = Filled(1)) {
    SCOPED_TRACE(name);
    const SecretDoc body = note.Body(value);
    EXPECT_EQ(body.name, name);
    EXPECT_EQ(body.sealed, text);
    EXPECT_EQ(body.mark.Hex(), mark.Hex());
    const std::string key = "quota/secret." + name;
    const SecretDoc released{name, text, mark};
    const auto read = note.In({{key, {.key = key, .body = released}}});
    ASSERT_TRUE(read);
    EXPECT_EQ(note.Body(*read), released);
    EXPECT_FALSE(note.In({{key, {.key = key}}})) << "a tombstone";
  }

  template <typename Value>
  static std::optional<Value> Read(const TypedNote<Value>& note, const std::string& text) {
    const Document document{.key = note.Key(), .body = SecretDoc{note.name, text, Filled(1)}};
    return TypedNote<Value>::Read(&document);
  }

  const std::string a_ = std::string(32, 'a'), b_ = std::string(32, 'b'), id_ = "0123456789abcdef";
  const NodeId box_a_ = NodeId::FromHex(a_).value(), box_b_ = NodeId::FromHex(b_).value();
  const Endpoint address_{IpAddress::V4(10, 0, 0, 1), 7700};
};

TEST_F(NoteBytes, AboutPools) {
  const PoolSpec spec{.name = "burst", .max = 5, .min = 1, .labels = {{"kind", "a=b c"}}, .keeps_data = true};
  Expect(PoolNote("burst"), spec, ".pool-burst", "5 1 0 600 600 0\nlabel kind=a=b c\ndata\n");
  EXPECT_EQ(FormatOf(PoolNote("burst").Body(spec)), 4U);
  const PoolMachine machine{
      "burst-2", MachineState::kDraining, box_b_, 7, 8, 0, true, false, "", "for web", "idle", ""};
  Expect(LedgerNote("burst"),
         {.pool = "burst", .actor = box_a_, .machines = {machine}, .limit = "a limit", .orders_ms = {7}},
         ".ledger-burst",
         a_ + " 0 0 0 0 0 0 0 0 0\nlimit a limit\norder 7\nmachine burst-2 3 " + b_ +
             " 7 8 0 1 0 \tfor web\tidle\t\t\n");
  Expect(JobQueuesNote(box_a_), {box_a_, {{"j1", -1, 9, 4, 60, {box_b_}}}}, ".queues-" + a_,
         "job j1 -1 9 4 60 " + b_ + "\n");
}

TEST_F(NoteBytes, AboutStacks) {
  const std::string shop = ".stack-f3fbbc384d518cd9.";
  Expect(OverruleNote({"shop", 3}), {{"web"}, {"db"}}, shop + "3.overrule", "forced web\nback db\n");
  Expect(HoldNote({"shop"}), {"shop", "", 7, "ann (admin)"}, ".hold-79356f52e8f58d32",
         "7\nshop\n\nann (admin)");
  Expect(FailureNote({"shop", 3}), {"web: exit 1\nagain"}, shop + "3.failed", "web: exit 1\nagain");
  Expect(AuthorNote({"shop", 3}), {"ann at desk", "restart web"}, shop + "3.author",
         "ann at desk\nrestart web");
  Expect(OriginNote("shop"), {"/srv/my shop", "c0ffee", "", "deploy"}, shop + "origin",
         "/srv/my shop\nc0ffee\n\ndeploy");
  Expect(OwnAddressesNote("shop"), {}, shop + "addresses", "own");
  Expect(StopNote("shop", "web"), {4}, shop + "stop-web", "4");
  Expect(StopNote("shop", "web"), {}, shop + "stop-web", "auto");
  Expect(UseNote("shop", "web"), {20819, {1, 2}, {3, 4}, 5, SpecHash{6}}, shop + "use-web",
         "20819 1 2 3 4 5 6");
  EXPECT_TRUE(IsUseNoteKey(UseNote("shop", std::string(63, 'w')).Key()));
  EXPECT_FALSE(IsUseNoteKey(PullNote("shop", "use-web").Key()));
  Expect(PullNote("shop", "web"), {"db", box_a_, "zone 1", 5, 4096, 92}, shop + "pull-web",
         "db " + a_ + " 5 4096 92\nzone 1");
  Expect(WatchNote("shop", "web"),
         {SpecHash{7}, SpecHash{5}, 1000, 900, 1, 2, 3, 2400, false, true, "it fails"}, shop + "watch-web",
         "7 5 1000 900 1 2 3 2400 0 1\nit fails");
  Expect(WatchNote("shop", "web"),
         {SpecHash{7}, SpecHash{5}, 1000,  900,  1, 2,     3,    2400, false, false,
          "",          4,           false, true, 6, false, true, 80,   1,     {SpecHash{9}, SpecHash{11}}},
         shop + "watch-web", "7 5 1000 900 1 2 3 2400 0 0 4 0 1 6 0 1 80 1 c9 c11\n");
  EXPECT_EQ(StopNote("shop", "a-service-whose-name-does-not-fit-the-key").Key(),
            "quota/secret." + shop + "stop-a-service-.339598be057a5237");
  EXPECT_EQ(NotesOf("shop"), "quota/secret." + shop);
  EXPECT_EQ(NotesOf(RevisionId{"shop", 3}), "quota/secret." + shop + "3.");
  EXPECT_EQ(BusSecretOf("shop"), shop + "bus");
  EXPECT_EQ(KeptSecretName({"shop", 3}, "pw"), shop + "3.secret.pw");
  EXPECT_EQ(BroughtSecretName({"shop", 3}, "pw"), shop + "3.own.secret.pw");
  EXPECT_EQ(NameOfText(shop + "3.own.secret.pw"), "pw");
}

TEST_F(NoteBytes, AboutBoxes) {
  Expect(LabelNote(box_a_), {"box1", {{"rack", "a=b"}, {"zone", "z 1"}}}, ".labels-" + a_,
         "box1\nrack=a=b\nzone=z 1");
  Expect(StartNoteOf(box_a_), {7, BootId{99}, address_}, ".start-" + a_, "7 99 10.0.0.1:7700");
  Expect(HoldingsNoteOf(box_a_), {box_a_, address_, "1 2\n3"}, ".objects-" + a_, "10.0.0.1:7700\n1 2\n3");
  Expect(MemberListNote(Engine::kBus, 12),
         {Engine::kBus, 12, MemberListPhase::kEnding, {{2, box_a_}, {7, box_b_, false}}, 9, true},
         ".engine-bus.12", "1 12 2 9 1 2 " + a_ + " 1 7 " + b_ + " 0");
  Expect(MemberListNote(Engine::kEtcd, 1), {.generation = 1}, ".engine-etcd.1", "0 1 0 0 0");
  const PathRecord only{"db", "/srv/my data", box_a_, true}, each{"db", "/srv", box_a_, false};
  Expect(PathNote(only), only, ".path-2960038358464102616", "only " + a_ + " db /srv/my data");
  Expect(PathNote(each), each, ".path-6038653542117987809", "each " + a_ + " db /srv");
  EXPECT_EQ(WithStartRank({}, {.serial = 7, .moved = true}), (Labels{{"homeostat.start", "7m"}}));
  EXPECT_EQ(WithStartRank({}, {.serial = 7, .claimed = true}), (Labels{{"homeostat.start", "7c"}}));
}

TEST_F(NoteBytes, AboutMirrors) {
  const std::string name = ".mirror-0123456789abcdef";
  Expect(MirrorOrderNote(id_), {id_, {"data", "logs"}, box_a_, {box_a_, box_b_}, box_b_, 7, true, true, true},
         name,
         "origin " + a_ + "\nvolume data\nvolume logs\nbox " + a_ + "\nbox " + b_ + "\nwriter " + b_ +
             "\nepoch 7\nforced\nends\nmade\n");
  Expect(MirrorOrderNote(id_), {.id = id_, .origin = box_a_, .boxes = {box_a_}}, name,
         "origin " + a_ + "\nbox " + a_ + "\n");
  Expect(MirrorMoveNote(id_), {box_b_}, name + ".to", b_);
  EndedMirror end{id_, std::nullopt, box_a_, {"data"}};
  Expect(MirrorEndNote(end), end, name, "ended " + a_ + "\nvolume data\n");
  EXPECT_EQ(FormatOf(MirrorEndNote(end).Body(end)), kFormatSecond);
  end.lineage = 2;
  Expect(MirrorEndNote(end), end, name + ".end-2", "ended " + a_ + "\nvolume data\n");
  EXPECT_EQ(TypedNote<EndedMirror>::About(MirrorEndNote(end).Key()).value().lineage, 2U);
  EXPECT_FALSE(TypedNote<MirrorOrder>::About(MirrorEndNote(end).Key()));
  EXPECT_FALSE(TypedNote<MirrorOrder>::About(MirrorMoveNote(id_).Key()));
}

TEST_F(NoteBytes, AboutTheCluster) {
  Expect(ImageNote("localhost/shop:1"), {"localhost/shop:1", Filled('x'), "amd64", {Filled('y')}, "{}"},
         ".image-cf3d9f0d586b245f", "16:localhost/shop:15:amd6432:" + std::string(32, 'y') + "2:{}",
         Filled('x'));
  const IpAddress v4 = IpAddress::V4(192, 0, 2, 10), v6 = IpAddress::Parse("2001:db8::10").value();
  Expect(AddressNote(v4), {v4, 24}, ".address-00000000000000000000ffffc000020a", "192.0.2.10/24");
  Expect(AddressNote(v6), {v6, 64, true}, ".address-20010db8000000000000000000000010", "2001:db8::10/64 by");
  EXPECT_EQ(AddressCommandName(v6), ".address-20010db8000000000000000000000010.by");
  Expect(BackingUnreadNote(), {}, ".backing-unread", "yes", Digest{{1}});
  Expect(BackingEndsNote(), {}, ".backing-ends", "yes", Digest{{1}});
  const Digest mark =
      Digest::FromHex("6bc1a2ad54d1895e9d97eb83a6b0e05bfbd034c9febff167fd376350260315e4").value();
  Expect(SentAlertsNote(), {"[]"}, ".told", "[]", mark);
  Expect(FailingAddressesNote(), {"[]"}, ".untold", "[]", mark);
  const AlertTarget target{"slack", "hooks.slack.com", "https://hooks.slack.com/x"};
  Expect(AlertTargetNote(target), target, ".notify-slack.hooks.slack.com", target.url, Digest{});
  EXPECT_EQ(TypedNote<AlertTarget>::About(AlertTargetNote(target).Key()).value().name, target.name);
  EXPECT_EQ(kBackingSecret, ".backing");
  EXPECT_STREQ(kBusSecret, ".bus-servers");
}

TEST_F(NoteBytes, AboutVolumes) {
  EXPECT_EQ(
      (std::vector{HoldOf("v"), BackupNoteOf("v"), GoodBackupNoteOf("v"), BackupTestNoteOf("v"),
                   FolderNoteOf("v"), BackupRequestOf("v"), BackupAnswerOf("v")}),
      (std::vector<std::string>{".v", "..v", "...v", "....v", "..-folder.v", "..-request.v", "..-answer.v"}));
}

TEST_F(NoteBytes, AboutTheBackupOfTheCluster) {
  Expect(ClusterBackupOrderNote(), {"restic:/mnt/backup", "store", box_a_}, ".cluster-backup-order",
         a_ + " store restic:/mnt/backup");
  Expect(ClusterBackupStateNote(), {7, 8, "restic:/b", "5a7e", 9, 10, 11, "two\nlines"},
         ".cluster-backup-state", "7 8 9 10 11\n9:restic:/b4:5a7e9:two\nlines0:");
  Expect(RecoveryNote(), {"restic:/b", "aa", "5a7e", 8, 9, true, {"shop"}, {"the path /srv"}, {80}},
         ".recovery", "restic:/b aa 5a7e 8 9 1\nstack shop\nwithout the path /srv\ndoor 80\n");
  Expect(FormerVolumeNote("data"), {"data", "aa", FormerVolume::Source::kBackup, 8, 9},
         FormerVolumeNote("data").name, "data aa 1 8 9");
  EXPECT_TRUE(Read(DrillNote(), "?")) << "a damaged note does not end a drill";
}

TEST_F(NoteBytes, WhatALaterVersionAddsIsSkipped) {
  EXPECT_EQ(Read(StartNoteOf(box_a_), "7 99 10.0.0.1:7700 more"), (StartNote{7, BootId{99}, address_}));
  EXPECT_EQ(Read(PullNote("shop", "web"), "db " + a_ + " 5 4096 92 more\nz"),
            (Pull{"db", box_a_, "z", 5, 4096, 92}));
  EXPECT_EQ(Read(MirrorOrderNote(id_), "box " + a_ + "\nlater 1\norigin " + a_ + "\n"),
            (MirrorOrder{.id = id_, .origin = box_a_, .boxes = {box_a_}}));
}

TEST_F(NoteBytes, ADamagedNoteCountsWhereItsAbsenceWouldPermitSomething) {
  for (const std::string damaged : {"", "?", "\n\n"}) {
    EXPECT_EQ(Read(HoldingsNoteOf(box_a_), damaged).value().box, box_a_) << "the box may have objects";
    EXPECT_FALSE(Read(StopNote("shop", "web"), damaged).value().level) << "the service stays stopped";
    EXPECT_TRUE(Read(FailureNote({"shop", 3}), damaged)) << "no rollback goes to this revision";
    EXPECT_TRUE(Read(OwnAddressesNote("shop"), damaged));
    EXPECT_TRUE(Read(BackingEndsNote(), damaged));
    EXPECT_FALSE(Read(MirrorOrderNote(id_), damaged)) << "no box acts on a part of an order";
    EXPECT_FALSE(Read(MirrorEndNote({.id = id_}), damaged)) << "an end removes copies";
    EXPECT_EQ(FormatOf(SecretDoc{MirrorOrderNote(id_).name, damaged, {}}), kFormatThird);
    EXPECT_FALSE(Read(ImageNote("shop"), damaged));
    EXPECT_FALSE(Read(StartNoteOf(box_a_), damaged));
  }
  EXPECT_FALSE(Read(MirrorOrderNote(id_), "origin " + a_ + "\nbox " + a_ + "\nma")) << "cut off";
  EXPECT_FALSE(Read(AddressNote(IpAddress::V4(192, 0, 2, 10)), "192.0.2.11/24")) << "another address";
  EXPECT_FALSE(Read(AddressNote(IpAddress::V4(192, 0, 2, 10)), "192.0.2.10/24 later"));
}

}  // namespace
}  // namespace hs

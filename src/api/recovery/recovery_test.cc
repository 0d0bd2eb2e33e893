// A cluster on paper is saved, and recovered into another one through the API.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/call_test.h"
#include "api/recovery/recovery_plan.h"
#include "api/recovery/recovery_report.h"
#include "api/recovery/saved_json.h"
#include "core/box/saved_cluster.h"
#include "core/intent/revision_writer.h"
#include "core/model/format.h"
#include "core/model/pool.h"
#include "core/volumes/volume_life.h"

namespace hs::recovery_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
constexpr const char* kRepository = "restic:b2:backups";
constexpr const char* kKeys = "RESTIC_PASSWORD=horse\nB2_ACCOUNT_KEY=old\nAWS_REGION=other\n";

struct PaperCluster {
  Documents documents;
  std::set<SpecHash> running;
  WallMs clock_ms = 1'600'000'000'000;

  // Seals as the agent does, except that the value stays readable.
  void Apply(Writes writes) {
    for (auto& [key, body] : writes) {
      if (auto* secret = std::get_if<SecretDoc>(&body); secret != nullptr && !secret->mark)
        secret->mark = Digest{{static_cast<std::uint8_t>(secret->sealed.size() | 128)}};
      documents[key] = {key, {++clock_ms, 0, {}}, body, {}};
    }
  }
  void Deploy(const StackSpec& stack, const std::vector<SecretDoc>& secrets = {}) {
    RevisionWriter writer(documents, {.revisions_kept = 5});
    for (const SecretDoc& secret : secrets) writer.ChangeSecret(secret);
    writer.Deploy(stack);
    Apply(writer.writes());
  }
  void RollOut() {
    running.clear();
    for (const DesiredService& service : DesiredServices(documents)) running.insert(service.hash);
  }
  ClusterSelection Select() const {
    ClusterSelection selection =
        SelectForBackup({documents, DesiredServices(documents), running, {8080}, "aa"});
    for (SecretDoc& secret : selection.saved.secrets) {
      if (IsSealedName(secret.name)) secret.mark = {};
    }
    return selection;
  }
  NodeView View() const {
    NodeView view = TestView();
    view.documents = {};
    view.events.clear();
    view.reports.clear();
    for (const auto& [key, document] : documents) view.documents.push_back(document);
    view.services = DesiredServices(documents);
    std::vector<ReplicaStatus> replicas;
    for (const DesiredService& service : view.services) {
      if (running.contains(service.hash) && service.replicas > 0)
        replicas.push_back(
            TestReplica(service, replicas.size() + 1, ReplicaState::kRunning, Health::kHealthy));
    }
    SetReport(view, 1, replicas);
    return view;
  }
  // Returns the status of the first refusal, or 200.
  int Recover(const SavedCluster& saved, const std::string& query = "drill=0", bool finishes = true) {
    std::vector<SavedCluster> parts = PartsToRecover(saved);
    if (finishes) parts.push_back(parts.front());
    for (const SavedCluster& part : parts) {
      const bool is_last = finishes && &part == &parts.back();
      const ApiResult result = Ask(
          View(), "POST", "/v1/recovery?" + query + (is_last ? "&finish=1" : ""),
          R"({"snapshot":"5a7e","saved_ms":5,"stacks":["shop"],"part":)" + SavedClusterToJson(part) + "}");
      if (StatusOf(result) > 200) return StatusOf(result);
      if (const auto* command = std::get_if<WriteCommand>(&result)) Apply(command->documents);
    }
    return 200;
  }
  RecoveryReport Report() const { return ReportOnRecovery(View(), RecoveryNote().In(documents).value()); }
  DesiredService Service(const std::string& name) const {
    const auto services = DesiredServices(documents);
    return *std::ranges::find(services, name, [](const DesiredService& each) { return each.spec.name; });
  }
};

StackSpec Shop(const std::string& version) {
  ServiceSpec db = TestService("db", 1), mail = TestService("mail", 1), web = TestService("web", 1);
  for (ServiceSpec* spec : {&db, &mail, &web}) {
    spec->container.emplace().image = spec->name;
    spec->container->layers = {{"amd64", {Digest{{9}}}}};
    spec->networks = {{"shop_default"}};
  }
  db.mounts = {{.source = "shop_data", .target = "/data"}};
  db.copies = {{.volume = "shop_data", .every = 1h, .outside = kRepository, .keys = "store"}};
  mail.cron = CronSpec{.schedule = "@daily"};
  web.environment = {{"VERSION", version}};
  web.mounts = {{.kind = MountKind::kSecret, .source = "word", .target = "/run/secrets/word"}};
  return {"shop", {db, mail, web}};
}

class Recovering : public testing::Test {
 protected:
  void SetUp() override {
    old_.Deploy(Shop("1"), {{"store", kKeys, {}}, {"word", "first", {}}});
    old_.RollOut();
    old_.Apply({ClusterBackupOrderNote().Write({kRepository, "store", TestNode(1)}),
                AlertTargetNote({"webhook", "ops"}).Write({"webhook", "ops", "https://hooks.example/x"}),
                PoolNote("burst").Write({.name = "burst", .max = 5}),
                LedgerNote("burst").Write({.pool = "burst"}),
                {TokenKey("3fa9c1de07"), TokenDoc{"3fa9c1de07"}},
                {VolumeKey("shop_data"), VolumeDoc{"shop_data", TestNode(1)}}});
    NoteBackup("one");
  }
  void NoteBackup(const std::string& name) {
    const VolumeDoc note{GoodBackupNoteOf("shop_data"), TestNode(1), name, 7};
    old_.Apply({{VolumeKey(note.name), note}});
  }
  SavedCluster Saved() const { return SavedClusterFromJson(SavedClusterToJson(old_.Select().saved)).value(); }

  PaperCluster old_, new_;
};

TEST_F(Recovering, BringsBackWhatWasAskedForAndNothingAboutTheLostBoxes) {
  old_.Apply({{ScaleKey("web"), ScaleOverride{"web", 3}}, {QuotaKey("services"), QuotaDoc{"services", 9}}});
  ASSERT_EQ(new_.Recover(Saved()), 200);
  for (const std::string& key :
       {StackKey("shop", 1), SecretKey("word"), ScaleKey("web"), QuotaKey("services"),
        AlertTargetNote({"webhook", "ops"}).Key(), PoolNote("burst").Key()})
    EXPECT_TRUE(new_.documents.contains(key) && new_.documents.at(key).body == old_.documents.at(key).body)
        << key;
  for (const std::string& key : {TokenKey("3fa9c1de07"), LedgerNote("burst").Key(), VolumeKey("shop_data")})
    EXPECT_FALSE(new_.documents.contains(key)) << key;
  EXPECT_EQ(FormerVolumeNote("shop_data").In(new_.documents),
            (FormerVolume{"shop_data", "aa", FormerVolume::Source::kBackup}));
  EXPECT_TRUE(ClusterBackupOrderNote().In(new_.documents));
  EXPECT_EQ(new_.Select().saved.volumes, Saved().volumes) << "the volume is not restored yet";
}

TEST_F(Recovering, OnlyAChangeOfWhatIsSavedCausesABackup) {
  const std::uint64_t before = old_.Select().fingerprint;
  NoteBackup("two");
  old_.Apply(
      {UseNote("shop", "web").Write({}), {VolumeKey("shop_data"), VolumeDoc{"shop_data", TestNode(2)}}});
  EXPECT_EQ(old_.Select().fingerprint, before);
  old_.Apply({AlertTargetNote({"webhook", "ops"}).Remove()});
  EXPECT_NE(old_.Select().fingerprint, before);
}

TEST_F(Recovering, AVersionThatHasNotRunDoesNotReplaceTheOneThatRuns) {
  old_.Deploy(Shop("2"), {{"word", "the second", Digest{{2}}}});
  const std::uint64_t during = old_.Select().fingerprint;
  ASSERT_EQ(new_.Recover(Saved()), 200);
  const ServiceSpec web = new_.Service("web").spec;
  EXPECT_EQ(web.environment.front().second, "1");
  EXPECT_EQ(SecretWithMark(new_.documents, "word", web.mounts.front().content)->sealed, "first");
  old_.RollOut();
  EXPECT_NE(old_.Select().fingerprint, during);
  EXPECT_EQ(Saved().stacks.front().spec, Shop("2"));
}

TEST_F(Recovering, AMigrationThatFailedDoesNotReplaceTheOneThatCompleted) {
  StackSpec shop = Shop("1");
  shop.services.insert(shop.services.begin() + 2, TestService("migrate", 1));
  old_.Deploy(shop);
  old_.Apply({{DoneKey("migrate"), DoneDoc{"migrate", old_.Service("migrate").hash}}});
  StackSpec broken = shop;
  broken.services[2].command = {"false"};
  old_.Deploy(broken);
  EXPECT_EQ(Saved().stacks.front().spec, shop);
}

TEST_F(Recovering, ServicesWithDifferentValuesOfASecretAreReported) {
  StackSpec shop = Shop("1");
  shop.services[0].mounts.push_back(shop.services[2].mounts.front());
  old_.Deploy(shop);
  old_.RollOut();
  EXPECT_THAT(Saved().left_out, IsEmpty());
  old_.Deploy(shop, {{"word", "the second", Digest{{2}}}});
  old_.running.insert(old_.Service("db").hash);
  EXPECT_THAT(Saved().left_out, ElementsAre(HasSubstr("the new value of the secret word")));
}

TEST_F(Recovering, ABackupCountsOnlyAtThePresentDestination) {
  EXPECT_THAT(NotCoveredBy(Saved()), IsEmpty());
  StackSpec shop = Shop("1");
  shop.services[0].copies[0].outside = "/mnt/missing";
  old_.Deploy(shop);
  EXPECT_THAT(NotCoveredBy(Saved()), ElementsAre(HasSubstr("shop_data: no backup")));
  NoteBackup("two");
  EXPECT_THAT(NotCoveredBy(Saved()), IsEmpty());
  old_.Apply(RemoveStackWrites(old_.documents, "shop"));
  EXPECT_THAT(NotCoveredBy(Saved()), ElementsAre(HasSubstr("no deployed service uses it")));
}

TEST_F(Recovering, TheVolumeOfAStoppedServiceIsNotBack) {
  old_.Apply({{ScaleKey("db"), ScaleOverride{"db", 0}}, StopNote("shop", "db").Write({})});
  ASSERT_EQ(new_.Recover(Saved(), "drill=1"), 200);
  new_.RollOut();
  EXPECT_THAT(new_.Report().missing, ElementsAre(HasSubstr("shop_data: it is restored only when db starts")));
}

TEST_F(Recovering, RemovingAVolumeThatWasNotRestoredEndsTheWaitForItsBackup) {
  ASSERT_EQ(new_.Recover(Saved()), 200);
  new_.Apply({{VolumeKey("shop_data"),
               VolumeDoc{.name = "shop_data", .box = TestNode(1), .state = VolumeState::kComing}}});
  new_.Apply(RemoveStackWrites(new_.documents, "shop"));
  new_.Apply(std::get<WriteCommand>(Ask(new_.View(), "DELETE", "/v1/volumes/shop_data")).documents);
  EXPECT_TRUE(new_.documents.contains(VolumeKey(LifeNoteOf("shop_data"))));
}

TEST_F(Recovering, ARepeatedRecoveryUndoesNoCommand) {
  ASSERT_EQ(new_.Recover(Saved(), "drill=0", false), 200);
  EXPECT_FALSE(ClusterBackupOrderNote().In(new_.documents)) << "a part must not replace the whole backup";
  new_.Apply(RemoveStackWrites(new_.documents, "shop"));
  new_.Apply({{SecretKey("word"), SecretDoc{"word", "changed", {}}}});
  ASSERT_EQ(new_.Recover(Saved()), 200);
  EXPECT_THAT(DesiredServices(new_.documents), IsEmpty());
  EXPECT_EQ(FindSecret(new_.documents, "word")->sealed, "changed");
}

TEST_F(Recovering, AClusterInUseIsRefused) {
  EXPECT_EQ(old_.Recover(Saved()), 409);
  ASSERT_EQ(new_.Recover(Saved(), "drill=1"), 200);
  EXPECT_EQ(new_.Recover(Saved(), "drill=0"), 409);
  SavedCluster other = Saved();
  other.cluster = "bb";
  EXPECT_EQ(new_.Recover(other, "drill=1"), 409);
}

TEST_F(Recovering, ADrillDoesNotActOnTheOutsideEvenAfterADeploy) {
  ASSERT_EQ(new_.Recover(Saved(), "drill=1"), 200);
  for (const std::string& key :
       {AlertTargetNote({"webhook", "ops"}).Key(), PoolNote("burst").Key(), ClusterBackupOrderNote().Key()})
    EXPECT_FALSE(new_.documents.contains(key)) << key;
  new_.Deploy(Shop("2"));
  EXPECT_TRUE(StopNote("shop", "mail").In(new_.documents));
  EXPECT_EQ(std::get<ScaleOverride>(new_.documents.at(ScaleKey("mail")).body).replicas, 0U);
  EXPECT_TRUE(new_.Service("web").spec.networks.front().internal);
  EXPECT_EQ(StatusOf(Ask(new_.View(), "PUT", "/v1/cluster-backup", R"({"to":"restic:b2:x","keys":"store"})")),
            409);
  EXPECT_EQ(FormatOf(new_.documents.at(DrillNote().Key()).body), 6U);
  EXPECT_NE(WhyNotIsolated(TestService("plain", 1)), "");
}

TEST_F(Recovering, AVolumeIsBackOnlyWithTheRecordOfItsBackup) {
  ASSERT_EQ(new_.Recover(Saved()), 200);
  new_.RollOut();
  new_.Apply({{VolumeKey("shop_data"), VolumeDoc{"shop_data", TestNode(1)}}});
  EXPECT_THAT(new_.Report().missing, ElementsAre(HasSubstr("shop_data: it was not restored")));
  for (const VolumeDoc& note : NotesOfNewLife("shop_data", TestNode(1), {LifeStart::kRestored, 7000}))
    new_.Apply({{VolumeKey(note.name), note}});
  EXPECT_THAT(new_.Report().missing, IsEmpty());
  EXPECT_THAT(new_.Report().back,
              ElementsAre(HasSubstr("shop is healthy"), HasSubstr("shop_data is restored")));
}

TEST_F(Recovering, AMovedRepositoryAndNewCredentialsReplaceTheSavedOnes) {
  SavedCluster saved = Saved();
  EXPECT_THAT(AdaptToRepository(saved, kRepository, "RESTIC_PASSWORD=\"horse\"\n"), IsEmpty());
  const std::string keys = "RESTIC_PASSWORD=horse\nB2_ACCOUNT_KEY=new\n";
  EXPECT_EQ(AdaptToRepository(saved, "restic:b2:copy", keys).size(), 2U);
  ASSERT_EQ(new_.Recover(saved), 200);
  EXPECT_EQ(new_.Service("db").spec.copies.front().outside, "restic:b2:copy");
  EXPECT_EQ(FindSecret(new_.documents, "store")->sealed, "AWS_REGION=other\n" + keys);
}

// Every later release must read these bytes.
TEST(SavedClusterFile, TheFirstFormatIsReadAndALaterOneIsRefused) {
  const std::string rest =
      R"(,"cluster":"aa","repository":"restic:/mnt/backup","keys":"store","stacks":[],)"
      R"("secrets":[{"name":"store","base64":"aGk="}],"scales":[{"service":"web","replicas":2}],)"
      R"("quotas":[],"volumes":[{"name":"v","cluster":"aa","source":"backup","life_since_ms":1,)"
      R"("life_source_ms":2}],"left_out":["x"],"door_ports":[80]})";
  const auto saved = SavedClusterFromJson(R"({"format":1)" + rest);
  ASSERT_TRUE(saved) << saved.error().message;
  EXPECT_EQ(saved->secrets.front().sealed, "hi");
  EXPECT_EQ(SavedClusterToJson(*saved), R"({"format":1)" + rest);
  EXPECT_THAT(SavedClusterFromJson(R"({"format":2)" + rest).error().message, HasSubstr("later version"));
  for (const char* damaged : {"", "[]", R"({"format":1})"}) EXPECT_FALSE(SavedClusterFromJson(damaged));
}

}  // namespace
}  // namespace hs::recovery_test

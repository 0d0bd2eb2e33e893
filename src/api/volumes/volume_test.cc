// Which copies of volumes are possible, and where they are made.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/call_test.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

NodeView WithVolumes() {
  NodeView view = TestView();
  const auto add = [&](const std::string& name, std::uint8_t box) {
    view.documents.push_back({.key = VolumeKey(name), .body = VolumeDoc{name, TestNode(box)}});
  };
  add("data", 1);
  add("far", 3);
  for (DesiredService& service : view.services) {
    if (service.spec.name != "api") continue;
    service.spec.mounts = {{.source = "data", .target = "/data"}};
    service.spec.constraints = {{"node.labels.rack", "r3", false}, {"node.id", TestNode(1).Hex(), true}};
    service.group = {"/data", TestNode(1), "data"};
  }
  return view;
}

TransferVolumeCommand Allowed(const ApiResult& result) {
  const auto* command = std::get_if<TransferVolumeCommand>(&result);
  EXPECT_NE(command, nullptr) << Body(result);
  return command == nullptr ? TransferVolumeCommand{} : *command;
}
std::string Refused(const ApiResult& result) {
  const auto* response = std::get_if<ApiResponse>(&result);
  return response == nullptr ? "" : response->body;
}

TEST(Volumes, EachBoxIsAskedForTheSizesOfItsOwn) {
  NodeView view = WithVolumes();
  const ApiResult result = Ask(view, "GET", "/v1/volumes");
  const auto* list = std::get_if<ListVolumesCommand>(&result);
  ASSERT_NE(list, nullptr);
  EXPECT_EQ(list->boxes, std::vector<NodeId>{TestNode(3)});
  const std::string shown = VolumesShown(*list, {{"data", 4096}}).body;
  EXPECT_THAT(shown,
              HasSubstr(R"("volume":"data","node":"n1","state":"alive","services":["api"],"bytes":4096)"));
  EXPECT_EQ(SizesIn(shown), (VolumeSizes{{"data", 4096}})) << "what is not known is not told";

  view.members[2].state = MemberState::kDead;
  const ApiResult later = Ask(view, "GET", "/v1/volumes");
  EXPECT_TRUE(std::get<ListVolumesCommand>(later).boxes.empty());
  EXPECT_THAT(std::get<ListVolumesCommand>(later).rows, HasSubstr(R"("state":"dead")"));
}

TEST(Volumes, OneThatBoxesMountFromElsewhereIsListedWithItsPlaceAndNotCopied) {
  NodeView view = WithVolumes();
  view.documents.push_back({.key = SecretKey("media.login"), .body = SecretDoc{"media.login", "x", {}}});
  for (DesiredService& service : view.services) {
    if (service.spec.name == "web")
      service.spec.mounts = {{.kind = MountKind::kNetwork,
                              .source = "media",
                              .target = "/media",
                              .type = "nfs",
                              .device = "nas:/export",
                              .secret = "media.login"}};
  }
  const ApiResult result = Ask(view, "GET", "/v1/volumes");
  EXPECT_THAT(std::get<ListVolumesCommand>(result).rows,
              HasSubstr(R"({"volume":"media","node":"","state":"outside","services":["web"],"type":"nfs",)"
                        R"("device":"nas:/export"})"));
  const std::string why = "media is on external storage (nas:/export), which is mounted while web runs";
  EXPECT_THAT(Refused(Ask(view, "DELETE", "/v1/volumes/media")), HasSubstr(why));
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/media/copy", R"({"work":"replace"})")), HasSubstr(why));
  EXPECT_THAT(Refused(Ask(view, "DELETE", "/v1/secrets/media.login")), HasSubstr("is used by web"));
}

TEST(Volumes, ACopyIsMadeOnTheBoxThatHasTheVolume) {
  const NodeView view = WithVolumes();
  const auto read = Allowed(Ask(view, "POST", "/v1/volumes/far/copy", R"({"work":"read","pack":"gzip"})"));
  EXPECT_EQ(read.box, TestNode(3));
  EXPECT_EQ(read.pack, "gzip");
  EXPECT_EQ(Allowed(Ask(view, "POST", "/v1/volumes/far/copy", TransferVolumeText(read))).box, TestNode(3));
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/none/copy", R"({"work":"read"})")),
              HasSubstr("no volume 'none'"));
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/far/copy", R"({"work":"replace","box":"n1"})")),
              HasSubstr("homeostat volume move far n1"));
}

TEST(Volumes, ADumpIsNeverSentToABoxThatWouldUnpackIt) {
  NodeView view = WithVolumes();
  const auto restore = [&] { return Ask(view, "POST", "/v1/volumes/data/copy", R"({"work":"restore"})"); };
  EXPECT_THAT(Refused(restore()), HasSubstr("no deployed service has a volume 'data' with x-copies"));
  view.services.front().spec.copies.emplace_back().volume = "data";
  const auto run_version = [&](const char* version) {
    MemberMeta meta = *view.members[0].meta;
    meta.version = version;
    view.members[0].meta = meta;
  };
  run_version("0.3.0");
  EXPECT_THAT(Refused(restore()), HasSubstr("upgrade that box"));
  run_version("0.4.0");
  EXPECT_THAT(TransferVolumeText(Allowed(restore())), HasSubstr(R"("work":"restore")"));
  const auto import =
      Allowed(Ask(view, "POST", "/v1/volumes/data/copy", R"({"work":"replace","pack":"dump"})"));
  EXPECT_THAT(TransferVolumeText(import), HasSubstr(R"("work":"replace")"));
}

TEST(Volumes, TwoOfOneNameAreToldApart) {
  NodeView view = WithVolumes();
  EXPECT_THAT(Refused(Ask(view, "GET", "/v1/status")), Not(HasSubstr("a separate copy")));
  const std::string kept = "data.kept-20260102-030405";
  view.documents.push_back({.key = VolumeKey(kept), .body = VolumeDoc{kept, TestNode(2)}});
  EXPECT_THAT(
      Refused(Ask(view, "GET", "/v1/status")),
      HasSubstr("has a separate copy of the volume data, kept as " + kept + "; services use the copy on n1"));
  EXPECT_THAT(std::get<ListVolumesCommand>(Ask(view, "GET", "/v1/volumes")).rows,
              HasSubstr(R"("volume":")" + kept + R"(","node":"n2")"));
}

TEST(Volumes, ServicesGoOnOnlyWhileAVolumeIsRead) {
  const NodeView view = WithVolumes();
  const auto runs = [&](const std::string& order) {
    return Allowed(Ask(view, "POST", "/v1/volumes/far/copy", order)).running;
  };
  EXPECT_TRUE(runs(R"({"work":"read","running":true})"));
  EXPECT_FALSE(runs(R"({"work":"put","running":true})"));
}

TEST(Volumes, ANewOneGoesWhereThereIsMostRoomAndWorkMayRun) {
  NodeView view = WithVolumes();
  for (std::uint8_t box : {1, 2, 3}) view.loads[TestNode(box)].disk_free_bytes = box * 1000;
  const std::string order = R"({"work":"replace"})";
  EXPECT_EQ(Allowed(Ask(view, "POST", "/v1/volumes/new/copy", order)).box, TestNode(3));
  view.members[2].meta.Edit().roles.disk = DiskFault::kFull;
  EXPECT_EQ(Allowed(Ask(view, "POST", "/v1/volumes/new/copy", order)).box, TestNode(2));
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/new/copy", R"({"work":"replace","box":"n3"})")),
              HasSubstr("disk"));
}

TEST(Volumes, AMoveGoesOnlyWhereTheServicesMayRun) {
  NodeView view = WithVolumes();
  const auto move = Allowed(Ask(view, "POST", "/v1/volumes/data/copy", R"({"work":"move","to":"n2"})"));
  EXPECT_EQ(move.box, TestNode(1));
  EXPECT_EQ(move.to, TestNode(2));
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/data/copy", R"({"work":"move","to":"n3"})")),
              HasSubstr("placement constraints"));
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/data/copy", R"({"work":"move","to":"n1"})")),
              HasSubstr("already"));
  view.members[0].state = MemberState::kDead;
  EXPECT_THAT(Refused(Ask(view, "POST", "/v1/volumes/data/copy", R"({"work":"move","to":"n2"})")),
              HasSubstr("which is dead: only that box has its data"));
}

TEST(Volumes, ARestoreOfOnePathReachesTheBoxAsSuchOrIsRefused) {
  NodeView view = WithVolumes();
  const auto ask = [&](const std::string& order) { return Ask(view, "POST", "/v1/volumes/far/copy", order); };
  const std::string order = R"({"work":"restore-path","path":"/a/b/"})";
  const std::string forwarded = TransferVolumeText(Allowed(ask(order)));
  EXPECT_THAT(forwarded, HasSubstr(R"("work":"restore-path")"));
  EXPECT_EQ(Allowed(ask(forwarded)).path, "a/b");
  EXPECT_EQ(Allowed(ask(TransferVolumeText(Allowed(ask(R"({"work":"replace","keep":true})"))))).pack, "keep");
  EXPECT_THAT(Refused(ask(R"({"work":"restore-path","path":"../a"})")), HasSubstr("not a path inside"));
  EXPECT_THAT(Refused(ask(R"({"work":"put","pack":"restore-path"})")), HasSubstr("not a path inside"));
  view.members[2].meta.Edit().version = "0.5.0";
  EXPECT_THAT(Refused(ask(order)), HasSubstr("lacks --path"));
}

}  // namespace
}  // namespace hs

#include "wire/mirror/frames.h"

#include <gtest/gtest.h>

namespace hs::mirror {
namespace {

World FullWorld() {
  NodeId first;
  NodeId second;
  first.bytes[0] = 1;
  second.bytes[15] = 2;
  MirrorStatus status{.id = "0123456789abcdef",
                      .state = MirrorState::kHeld,
                      .record = {.epoch = 1ull << 40, .writer = first, .in_step = {first, second}},
                      .volumes = {"shop_data"},
                      .compared_ms = -5,
                      .why = "etcd does not answer"};
  World world{.self = first};
  world.boxes = {{.id = second, .name = "box2", .state = MemberState::kDead, .mirrors = {status}}};
  world.orders = {{.id = status.id, .volumes = status.volumes, .origin = first, .forced = true}};
  world.in_use = {"shop_data"};
  return world;
}

TEST(MirrorFrames, AWorldArrivesAsItWasSentAndNoPartOfItIsTakenForOne) {
  const std::string body = EncodeWorld(FullWorld());
  EXPECT_EQ(DecodeWorld(body).value(), FullWorld());
  for (std::size_t size = 0; size < body.size(); ++size)
    EXPECT_FALSE(DecodeWorld(body.substr(0, size))) << size;
  EXPECT_FALSE(DecodeWorld(body + "x"));
}

TEST(MirrorFrames, AnOrderWhoseNamesLeadOutOfTheFolderIsLeftOut) {
  World world = FullWorld();
  world.orders.push_back({.id = "../../etc/passwd"});
  world.orders.push_back({.id = "0000000000000001", .volumes = {"../x"}});
  EXPECT_EQ(DecodeWorld(EncodeWorld(world)).value(), FullWorld());
}

TEST(MirrorFrames, FramesAreTakenWholeHoweverTheyArrive) {
  std::string received;
  std::string seen;
  for (const char byte : EncodeFrame(FrameKind::kHello, "mark") + EncodeFrame(FrameKind::kEnd, "")) {
    received += byte;
    if (const auto frame = TakeFrame(received).value())
      seen += static_cast<char>(frame->kind) + frame->body + ";";
  }
  EXPECT_EQ(seen, "hmark;e;");
  received = "w\xff\xff\xff\xff";
  EXPECT_FALSE(TakeFrame(received));
}

TEST(MirrorFrames, TheFramesThatPassBetweenReleasesKeepTheirBytes) {
  EXPECT_EQ(EncodeFrame(FrameKind::kHello, "m") + EncodeFrame(FrameKind::kEnd, ""),
            std::string("h\1\0\0\0me\0\0\0\0", 11));
}

}  // namespace
}  // namespace hs::mirror

#include "core/control/queue_room.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(QueueRoom, AQueueThatNeverEmptiesIsKeptShortAndOneThatDoesIsNot) {
  QueueRoom room;
  Time now{1s};
  const auto run = [&](int ticks, const QueueTick& tick) {
    for (int i = 0; i < ticks; ++i, now += 100ms) room.Step(now, tick);
  };
  run(20, {.completed = 10, .inside = 3, .queued = 0});
  EXPECT_EQ(room.room(), kRoomAtFirst);
  run(1, {.completed = 10, .inside = 3, .queued = 90});
  EXPECT_EQ(room.room(), kRoomAtFirst) << "a burst";
  run(3, {.completed = 10, .inside = 3, .queued = 90});
  EXPECT_EQ(room.room(), 5U) << "100 a second, 50 ms";
  run(1, {.completed = 10, .inside = 3, .queued = 0});
  EXPECT_EQ(room.room(), 5U) << "seen empty once";
  run(4, {.completed = 10, .inside = 3, .queued = 0});
  EXPECT_EQ(room.room(), kRoomAtFirst);
}

TEST(QueueRoom, NobodyIsTooManyWhileTheLimitMayStillRise) {
  QueueRoom room;
  Time now{1s};
  for (int i = 0; i < 20; ++i, now += 100ms)
    room.Step(now, {.completed = 10, .inside = 3, .queued = 90, .open = true});
  EXPECT_EQ(room.room(), kRoomAtFirst);
}

TEST(QueueRoom, ALimitThatGetsNoAnswersIsNotWaitedForLonger) {
  QueueRoom room;
  Time now{1s};
  const QueueTick silent{.inside = 8, .queued = 19, .open = true};
  for (int i = 0; i < 95; ++i, now += 100ms) room.Step(now, silent);
  EXPECT_EQ(room.room(), kRoomAtFirst);
  for (int i = 0; i < 10; ++i, now += 100ms) room.Step(now, silent);
  EXPECT_EQ(room.room(), kRoomMin);
}

TEST(QueueRoom, SlowServicesMayBeWaitedForLongerAndDeadOnesHardly) {
  QueueRoom room;
  Time now{1s};
  for (int i = 0; i < 50; ++i, now += 100ms) room.Step(now, {.completed = 2, .inside = 8, .queued = 29});
  EXPECT_EQ(room.room(), 3U) << "20 a second, kQueueDeadline";
  for (int i = 0; i < 50; ++i, now += 100ms) room.Step(now, {.completed = 0, .inside = 8, .queued = 19});
  EXPECT_EQ(room.room(), kRoomAtFirst) << "its answers may not be due yet";
  for (int i = 0; i < 60; ++i, now += 100ms) room.Step(now, {.completed = 0, .inside = 8, .queued = 19});
  EXPECT_EQ(room.room(), kRoomMin);
}

// Returns the room after a look every 100 ms.
std::uint32_t RoomAfter(Duration length, const QueueTick& tick, QueueRoom& room, Time& now) {
  for (const Time end = now + length; now < end;) room.Step(now += 100ms, tick);
  return room.room();
}

TEST(QueueRoom, ASilentServiceBehindAPortGetsAShortQueueIfItComputes) {
  for (const bool works_for_port : {false, true}) {
    QueueRoom room;
    Time now = Time{} + 1s;
    RoomAfter(1s, {}, room, now);
    now += 1min;
    const QueueTick full{
        .inside = 4, .queued = 9, .open = true, .works_for_port = works_for_port, .usual = 0.5};
    EXPECT_EQ(RoomAfter(1500ms, full, room, now), kRoomAtFirst);
    EXPECT_EQ(RoomAfter(2s, full, room, now), works_for_port ? kRoomMin : kRoomAtFirst);
  }
}

TEST(QueueRoom, TheShortQueueOfASlowSiteOutlastsAnEmptyMoment) {
  QueueRoom room;
  Time now = Time{} + 1s;
  QueueTick tick{.completed = 0.2, .inside = 3, .queued = 30, .usual = 0.5};
  EXPECT_EQ(RoomAfter(3s, tick, room, now), kRoomMin);
  tick.queued = 0;
  EXPECT_EQ(RoomAfter(500ms, tick, room, now), kRoomMin);
  EXPECT_EQ(RoomAfter(1s, tick, room, now), kRoomAtFirst);
}

}  // namespace
}  // namespace hs

#include "core/control/calm_places.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

// Returns the places after two seconds in which 4 requests are inside and more wait.
double PlacesFor(const AnswerTimes& latest, const AnswerTimes& calm, LimitTick tick) {
  CalmPlaces places;
  tick.inside = 4;
  tick.queued = 20;
  tick.answers = latest;
  tick.answers.Scale(0.1 * tick.inside / latest.took);
  for (int i = 0; i < 20; ++i) places.Step(0.1, tick, latest, calm);
  return places.places();
}

TEST(CalmPlaces, OnlyALossOfThroughputEarnsThemAndNeverAnOverload) {
  const AnswerTimes slow{16, 16 * 0.1, 16 * 1.0}, busy{20, 2, 2}, quiet{2, 0.2, 0.2};
  EXPECT_NEAR(PlacesFor(slow, busy, {.usual = 0.1}), 4 * (1 + 2.25), 1.5);
  EXPECT_EQ(PlacesFor(slow, quiet, {.usual = 0.1}), 0) << "the app serves more than in calm";
  EXPECT_EQ(PlacesFor(slow, busy, {.usual = 0.1, .has_refused = true}), 0);
  EXPECT_EQ(PlacesFor(slow, busy, {.usual = 0.5}), 0) << "its pages are late";
  EXPECT_EQ(PlacesFor({16, 16 * 0.1, 16 * 4.7}, busy, {}), 0) << "its pages count as lasting";
}

}  // namespace
}  // namespace hs

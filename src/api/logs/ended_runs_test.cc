#include "api/logs/ended_runs.h"

#include <gtest/gtest.h>

#include "api/view_fixture_test.h"

namespace hs {
namespace {

std::string Runs(const NodeView& view, const std::string& word) {
  std::string names;
  for (const LogSource& run : EndedRuns(view, {word})) names += run.name + " ";
  return names;
}

TEST(EndedRuns, OfAServiceAreAllThatEventsRemember) {
  auto view = TestView();
  for (const char* name : {"web-0000000a", "web-0000000b", "web-x-0000000c", "web-000000b2"})
    view.events.push_back(TestEvent("replica.starting", name, "started"));
  EXPECT_EQ(Runs(view, "web-0000000a"), "web-0000000a ");
  EXPECT_EQ(EndedRuns(view, {"web-0000000a"})[0].replica, ReplicaId{0xaULL << 32});
  EXPECT_EQ(Runs(view, "web"), "web-0000000a web-0000000b ") << "web-000000b2 still runs";
  EXPECT_EQ(Runs(view, "we"), "");
}

}  // namespace
}  // namespace hs

#include "core/node/engine_facts.h"

#include <gtest/gtest.h>

#include "core/intent/keys.h"
#include "core/model/notes.h"

namespace hs {
namespace {

// Otherwise a node that has just started would give up an etcd whose majority serves behind a cut.
TEST(GatherEngineFacts, TheBoxOfAMemberIsAwayUntilATombstoneSaysThatItWasRemoved) {
  NodeId unknown, removed;
  unknown.bytes.fill(1);
  removed.bytes.fill(2);
  const MemberList open{.engine = Engine::kEtcd,
                        .generation = 7,
                        .phase = MemberListPhase::kOpen,
                        .members = {{1, unknown}, {2, removed}},
                        .number_last = 2};
  const auto note = MemberListNote(open.engine, open.generation);
  const Document listed{.key = note.Key(), .body = note.Body(open)};
  const Document tombstone{.key = NodeKey(removed)};
  const EngineSources sources{
      .find = [&](const std::string& key) { return key == tombstone.key ? &tombstone : nullptr; },
      .counts = [](NodeId) { return false; },
      .documents = {&listed, &tombstone}};
  EngineFacts facts;
  GatherEngineFacts(Engine::kEtcd, sources, facts);
  ASSERT_EQ(facts.boxes.size(), 1U);
  EXPECT_EQ(facts.boxes[0].id, unknown);
  EXPECT_FALSE(facts.boxes[0].present);
}

}  // namespace
}  // namespace hs

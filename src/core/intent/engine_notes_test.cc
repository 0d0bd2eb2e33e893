#include "core/intent/engine_notes.h"

#include <gtest/gtest.h>

#include "core/intent/keys.h"

namespace hs {
namespace {

TEST(EngineNotes, ARosterIsReadBackAndADamagedOneIsNone) {
  NodeId box;
  box.bytes.fill(0xab);
  const Roster roster{
      Engine::kBus, std::uint64_t{1} << 53, RosterPhase::kEnding, {{2, box}, {7, box, false}}, 9, true};
  const Document whole{.key = RosterKey(roster.engine, roster.generation), .body = RosterNote(roster)};
  EXPECT_TRUE(KeyFits(whole.key, whole.body));
  EXPECT_TRUE(whole.key.starts_with(RosterKeys(Engine::kBus)));
  EXPECT_EQ(ReadRoster(whole), roster);

  const std::string text = RosterNote(roster).sealed;
  for (const std::string& damaged : {std::string(), text.substr(0, text.size() - 2),
                                     text + " 10 " + box.Hex() + " 1", "0" + text.substr(1), text + "x"}) {
    Document document = whole;
    std::get<SecretDoc>(document.body).sealed = damaged;
    EXPECT_EQ(ReadRoster(document), std::nullopt) << damaged;
  }
}

}  // namespace
}  // namespace hs

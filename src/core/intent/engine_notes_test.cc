#include <gtest/gtest.h>

#include "core/intent/keys.h"
#include "core/model/notes.h"

namespace hs {
namespace {

TEST(EngineNotes, ARosterIsReadBackAndADamagedOneIsNone) {
  NodeId box;
  box.bytes.fill(0xab);
  const Roster roster{
      Engine::kBus, std::uint64_t{1} << 53, RosterPhase::kEnding, {{2, box}, {7, box, false}}, 9, true};
  const auto note = RosterNote(roster.engine, roster.generation);
  const Document whole{.key = note.Key(), .body = note.Body(roster)};
  EXPECT_TRUE(KeyFits(whole.key, whole.body));
  EXPECT_TRUE(whole.key.starts_with(TypedNote<Roster>::Keys()));
  EXPECT_EQ(TypedNote<Roster>::Read(&whole), roster);

  const std::string text = note.Body(roster).sealed;
  for (const std::string& damaged : {std::string(), text.substr(0, text.size() - 2),
                                     text + " 10 " + box.Hex() + " 1", "0" + text.substr(1), text + "x"}) {
    Document document = whole;
    std::get<SecretDoc>(document.body).sealed = damaged;
    EXPECT_EQ(TypedNote<Roster>::Read(&document), std::nullopt) << damaged;
  }
}

}  // namespace
}  // namespace hs

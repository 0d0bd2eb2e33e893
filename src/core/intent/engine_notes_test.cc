#include <gtest/gtest.h>

#include "core/intent/keys.h"
#include "core/model/notes.h"

namespace hs {
namespace {

TEST(EngineNotes, AMemberListIsReadBackAndADamagedOneIsNone) {
  NodeId box;
  box.bytes.fill(0xab);
  const MemberList member_list{
      Engine::kBus, std::uint64_t{1} << 53, MemberListPhase::kEnding, {{2, box}, {7, box, false}}, 9, true};
  const auto note = MemberListNote(member_list.engine, member_list.generation);
  const Document whole{.key = note.Key(), .body = note.Body(member_list)};
  EXPECT_TRUE(KeyFits(whole.key, whole.body));
  EXPECT_TRUE(whole.key.starts_with(TypedNote<MemberList>::Keys()));
  EXPECT_EQ(TypedNote<MemberList>::Read(&whole), member_list);

  const std::string text = note.Body(member_list).sealed;
  for (const std::string& damaged : {std::string(), text.substr(0, text.size() - 2),
                                     text + " 10 " + box.Hex() + " 1", "0" + text.substr(1), text + "x"}) {
    Document document = whole;
    std::get<SecretDoc>(document.body).sealed = damaged;
    EXPECT_EQ(TypedNote<MemberList>::Read(&document), std::nullopt) << damaged;
  }
}

}  // namespace
}  // namespace hs

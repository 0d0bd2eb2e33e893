#include "core/door/forwarders.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

class ForwardersTest : public ::testing::Test {
 protected:
  ForwardersTest() {
    for (std::uint8_t n = 1; n <= 6; ++n) {
      Member& member = members_[NodeId{{n}}];
      member.id = NodeId{{n}};
      member.meta.Edit().address = {IpAddress::V4(10, 0, 0, n), 7700};
      member.meta.Edit().inbound_http = static_cast<std::uint16_t>(n);
    }
  }

  // By their ports, which are their numbers.
  std::vector<int> ChosenBy(std::uint8_t self) const {
    std::vector<int> numbers;
    for (const DoorServer& server : ChooseForwarders(members_, NodeId{{self}}))
      numbers.push_back(server.address.port);
    return numbers;
  }

  MemberTable members_;
};

TEST_F(ForwardersTest, TheNextThreeMembersAreChosen) {
  EXPECT_THAT(ChosenBy(1), ::testing::ElementsAre(2, 3, 4));
  EXPECT_THAT(ChosenBy(5), ::testing::ElementsAre(1, 2, 6));
}

TEST_F(ForwardersTest, ABoxThatIsAwayIsPassedOverAndOneWithoutItsAgentStays) {
  members_[NodeId{{2}}].state = MemberState::kUnreachable;
  members_[NodeId{{3}}].state = MemberState::kAgentDown;
  members_[NodeId{{4}}].state = MemberState::kLeft;
  EXPECT_THAT(ChosenBy(1), ::testing::ElementsAre(3, 5, 6));
}

TEST_F(ForwardersTest, OthersMatterOnlyWhileTheListIsShort) {
  std::vector<DoorServer> chosen = ChooseForwarders(members_, NodeId{{1}});
  EXPECT_TRUE(ConcernsForwarders(chosen, NodeId{{2}}));
  EXPECT_FALSE(ConcernsForwarders(chosen, NodeId{{6}}));
  chosen.pop_back();
  EXPECT_TRUE(ConcernsForwarders(chosen, NodeId{{6}}));
}

}  // namespace
}  // namespace hs

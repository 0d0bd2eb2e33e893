// The driver and the client with a real etcd of one member, which needs no tunnel.
#include "runtime/engines/etcd_driver.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "runtime/etcd/client.h"
#include "runtime/etcd/gateway.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"

namespace hs {
namespace {

constexpr Duration kEtcdPatience = 60s;

class RealEtcd : public testing::Test {
 protected:
  void SetUp() override {
    if (FindProgram("etcd").empty()) GTEST_SKIP() << "etcd is not installed";
    char name[] = "/tmp/hs-etcd-XXXXXX";
    ASSERT_NE(::mkdtemp(name), nullptr);
    data_ = name;
    driver_.emplace(data_);
    facts_ = {.need = "a test", .decides = true};
    facts_.self.bytes.fill(7);
  }
  void TearDown() override {
    if (!driver_) return;
    driver_->Leave();
    std::filesystem::remove_all(data_);
  }

  bool FollowUntil(const std::function<bool(const EngineDriver::Seen&)>& done,
                   const std::optional<EngineChange>& change = {}) {
    for (const auto end = std::chrono::steady_clock::now() + kEtcdPatience;
         std::chrono::steady_clock::now() < end;) {
      if (done(driver_->Follow(facts_, change))) return true;
      std::this_thread::sleep_for(20ms);
    }
    return false;
  }
  bool Serves() {
    return FollowUntil([](const auto& seen) { return seen.status.state == EngineState::kServing; });
  }
  bool SetGate(EngineChange::Kind kind, EngineListing::Gate gate) {
    return FollowUntil([&](const auto& seen) { return seen.listed && seen.listed->gate == gate; },
                       EngineChange{kind, facts_.member_lists.back().generation, {}});
  }
  bool Grow(std::uint64_t generation) {
    facts_.member_lists = {{.generation = generation, .members = {{1, facts_.self}}, .number_last = 1}};
    if (generation > 1)
      facts_.member_lists.insert(facts_.member_lists.begin(),
                                 {.generation = 1, .phase = MemberListPhase::kOver});
    if (!Serves()) return false;
    facts_.member_lists.back().phase = MemberListPhase::kOpen;
    return SetGate(EngineChange::Kind::kOpen, EngineListing::Gate::kOpen);
  }

  std::string data_;
  std::optional<EtcdDriver> driver_;
  EngineFacts facts_;
};

TEST_F(RealEtcd, SwapsAreWonOrLostAndNeverCrossGenerations) {
  EtcdClient client(data_);
  EXPECT_EQ(client.Get("k", kEtcdPatience).outcome, EtcdOutcome::kNoEtcd);
  ASSERT_TRUE(Grow(1));
  const EtcdAnswer absent = client.Get("k", kEtcdPatience);
  EXPECT_EQ(absent.outcome, EtcdOutcome::kAbsent);
  EXPECT_EQ(absent.generation, 1U);
  const std::string bytes("\0\xff\"\n", 4);
  const EtcdAnswer won = client.Swap("k", absent, bytes, kEtcdPatience);
  EXPECT_EQ(won.outcome, EtcdOutcome::kWon);
  EXPECT_EQ(client.Swap("k", absent, bytes, kEtcdPatience).revision, won.revision) << "a repeated swap";
  const EtcdAnswer lost = client.Swap("k", absent, "other", kEtcdPatience);
  EXPECT_EQ(lost.outcome, EtcdOutcome::kLost);
  EXPECT_EQ(lost.value, bytes);
  EXPECT_EQ(client.SwapValue("k", 1, "wrong", "x", kEtcdPatience).outcome, EtcdOutcome::kLost);
  const EtcdAnswer second = client.SwapValue("k", 1, bytes, "x", kEtcdPatience);
  EXPECT_EQ(second.outcome, EtcdOutcome::kWon);
  EXPECT_EQ(client.Delete("k", won, kEtcdPatience).outcome, EtcdOutcome::kLost);
  EXPECT_EQ(client.Delete("k", second, kEtcdPatience).outcome, EtcdOutcome::kWon);
  EXPECT_EQ(client.Get("k", kEtcdPatience, 2).outcome, EtcdOutcome::kNoEtcd);

  ASSERT_TRUE(SetGate(EngineChange::Kind::kClose, EngineListing::Gate::kClosed));
  EXPECT_EQ(client.Swap("k", absent, "late", kEtcdPatience).outcome, EtcdOutcome::kUnknown);
  ASSERT_TRUE(Grow(2));
  EXPECT_EQ(client.Swap("k", absent, "late", kEtcdPatience).outcome, EtcdOutcome::kNoEtcd);
  // A file that was left from the first generation leads to the socket of the second.
  std::ofstream(data_ + "/etcd/members") << etcd::MembersText({1, {EtcdClientSocket({1, facts_.self})}});
  EXPECT_EQ(EtcdClient(data_).Swap("k", absent, "late", kEtcdPatience).outcome, EtcdOutcome::kUnknown);
  ASSERT_TRUE(Serves());
  const EtcdAnswer anew = client.Get("k", kEtcdPatience);
  EXPECT_EQ(anew.outcome, EtcdOutcome::kAbsent);
  EXPECT_EQ(anew.generation, 2U);
}

TEST_F(RealEtcd, ASilentMemberIsPassedOverAndAMemberWithoutItsLogIsNotStarted) {
  ASSERT_TRUE(Grow(1));
  const Fd silent(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  (data_ + "/etcd/silent").copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(silent.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(silent.get(), 64), 0);
  std::ofstream(data_ + "/etcd/members") << etcd::MembersText({1, {"missing", "silent"}});
  EXPECT_EQ(EtcdClient(data_).Get("k", 200ms).outcome, EtcdOutcome::kUnknown);
  std::ofstream(data_ + "/etcd/members")
      << etcd::MembersText({1, {"missing", "silent", EtcdClientSocket({1, facts_.self})}});
  EXPECT_EQ(EtcdClient(data_).Get("k", kEtcdPatience).outcome, EtcdOutcome::kAbsent);

  Helper member({.pid_lock = data_ + "/etcd/lock"});
  ASSERT_TRUE(member.Stop());
  const std::string engine_member = data_ + "/etcd/data/seat";
  std::filesystem::rename(engine_member, engine_member + ".aside");
  std::filesystem::create_directory(engine_member);
  facts_.decides = false;
  EXPECT_EQ(driver_->Follow(facts_, {}).status.state, EngineState::kUnable) << "unreadable is not lost";
  std::filesystem::remove(engine_member);
  std::filesystem::rename(engine_member + ".aside", engine_member);
  std::filesystem::remove_all(data_ + "/etcd/data/member");
  EXPECT_TRUE(FollowUntil([](const auto& seen) { return seen.status.state == EngineState::kLost; }));
  EXPECT_EQ(member.Pid(), 0);
}

}  // namespace
}  // namespace hs

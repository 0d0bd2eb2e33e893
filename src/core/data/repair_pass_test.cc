#include "core/data/repair_pass.h"

#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <utility>

namespace hs {
namespace {

// One of two boxes. Both begin with the same object, of which one copy is wanted.
class RepairingBox final : public ObjectEffects, public RepairEffects {
 public:
  RepairingBox(std::uint8_t self, std::uint8_t drained) {
    for (std::uint8_t number = 1; number <= 2; ++number) {
      world_.boxes.push_back({.placed = number != drained});
      world_.boxes.back().id.bytes[0] = number;
      if (number == self) world_.self = world_.boxes.back().id;
    }
  }
  void Meet(RepairingBox& other) {
    other_ = &other;
    other.other_ = this;
  }
  bool Repair() { return RepairPass(*this, *this, world_, false).Run().Get(); }
  int copies() const { return copy_ ? 1 : 0; }

  std::function<void()> before_answer;  // once, while the other box's answer is on its way
  Duration kept_for{};

 private:
  std::shared_ptr<const DataWorld> View() const override { return std::make_shared<DataWorld>(world_); }
  std::uint64_t NowUs() const override { return 2; }
  Async<> LookAt(std::map<NodeId, LookRequest>& requests) override {
    LookRows& rows = requests.begin()->second.rows;
    rows.resize(1);
    if (other_->copy_) rows[0] = LookRow{*other_->copy_, other_->surplus_.contains(other_->copy_->name)};
    if (before_answer) std::exchange(before_answer, nullptr)();
    co_return;
  }
  Async<> ListAt(const ListWord&, std::map<NodeId, Result<LookRows>>&) override { co_return; }
  Async<> StoreAt(std::map<NodeId, StoreRequest>&) override { co_return; }
  Async<StoreAnswers> GiveTo(NodeId, const std::vector<ObjectRecord>& records) override {
    other_->copy_ = records.front();
    co_return StoreAnswers();
  }
  bool IsMarked(const std::string&) override { return true; }
  void NoteMarked(const std::string&) override {}

  std::vector<LookRow> Copies(const std::string& after, std::size_t) override {
    if (!copy_ || !after.empty()) return {};
    return {LookRow{*copy_}};
  }
  void BeginCount(const DataWorld&) override {}
  void Count(const DataWorld&, const ObjectRecord&, std::uint32_t) override {}
  bool EndCount(const DataWorld&) override { return true; }
  Async<StoreAnswers> GiveSlowly(NodeId box, const std::vector<ObjectRecord>& records,
                                 std::uint64_t) override {
    return GiveTo(box, records);
  }
  void GiveRecords(NodeId, const LookRows&) override {}
  void KeepCached(const ObjectRecord&) override {}
  void SetSurplus(std::set<std::string> names) override { surplus_ = std::move(names); }
  Async<> Pause(Duration span) override {
    if (copy_) kept_for += span;
    co_return;
  }
  void DropSurplus(const std::vector<ObjectRecord>&) override { copy_.reset(); }
  void DropOrphans(const std::vector<ObjectRecord>&) override {}

  RepairingBox* other_ = nullptr;
  DataWorld world_;
  std::optional<ObjectRecord> copy_ = ObjectRecord{.name = "f/only", .version = {1, 0}, .copies = 1};
  std::set<std::string> surplus_;
};

TEST(RepairPass, ADrainedBoxDropsWhatTheHolderHas) {
  std::array<RepairingBox, 2> boxes{{{1, 1}, {2, 1}}};
  boxes[0].Meet(boxes[1]);
  EXPECT_TRUE(boxes[1].Repair());
  EXPECT_TRUE(boxes[0].Repair());
  EXPECT_EQ(boxes[0].copies(), 0);
  EXPECT_EQ(boxes[0].kept_for, kMoveOverlap);
  EXPECT_EQ(boxes[1].kept_for, 0s);
  EXPECT_EQ(boxes[1].copies(), 1);
}

TEST(RepairPass, TwoBoxesThatEachTakeTheOtherForTheHolderKeepOneCopy) {
  std::array<RepairingBox, 2> boxes{{{1, 1}, {2, 2}}};
  boxes[0].Meet(boxes[1]);
  boxes[0].before_answer = [&] { boxes[1].Repair(); };
  boxes[0].Repair();
  EXPECT_EQ(boxes[0].copies() + boxes[1].copies(), 1);
}

}  // namespace
}  // namespace hs

// A job in virtual time: boxes die and return, orders and reports get lost, coordinators are lost with all they know.
// Whatever happens, each task is committed once, and none runs again after it was recorded.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "base/prng.h"
#include "base/seeds_test.h"
#include "core/jobs/coordinator.h"

namespace hs {
namespace {

constexpr Duration kTick = 20ms;

struct SimBox {
  NodeId id;
  std::uint32_t workers = 1;
  bool up = true;
  Time back;
  struct Held {
    std::uint32_t task = 0;
    Time until = kNever;  // runs until then; never: waits
  };
  std::vector<Held> held;
  std::vector<EndedTask> ended;  // not reported yet
};

class JobWorld {
 public:
  explicit JobWorld(std::uint64_t seed)
      : random_(seed),
        tasks_(1 + static_cast<std::uint32_t>(random_.Below(400))),
        poison_(random_.Below(tasks_ * 2)) {
    rules_.workers_max = random_.Chance(0.2) ? 1 + static_cast<std::uint32_t>(random_.Below(4)) : 0;
    const std::size_t boxes = 1 + random_.Below(6);
    for (std::size_t i = 0; i < boxes; ++i) {
      SimBox box;
      box.id.bytes[0] = static_cast<std::uint8_t>(i + 1);
      box.workers = 1 + static_cast<std::uint32_t>(random_.Below(4));
      boxes_.push_back(box);
    }
    mean_ = random_.Between(2ms, 400ms);
    loss_ = random_.Chance(0.5) ? 0.2 : 0;
    deaths_ = random_.Chance(0.6) ? 0.004 : 0;
    NewCoordinator();
  }

  // True when the job ended; faults end after a minute.
  bool Run() {
    for (now_ = Time(1h); now_ < Time(1h) + 30min; now_ += kTick) {
      const bool calm = now_ > Time(1h) + 1min;
      Faults(calm);
      coordinator_->Step(now_, ReachableBoxes{Present()});
      for (SimBox& box : boxes_) {
        if (box.up) Work(box), Report(box, calm);
      }
      if (coordinator_->Progress(now_).over) return true;
    }
    return false;
  }

  std::string Describe() const {
    const JobProgress progress = coordinator_->Progress(now_);
    std::string text =
        std::to_string(progress.done + progress.failed) + " of " + std::to_string(tasks_) + " tasks ended";
    for (const SimBox& box : boxes_) {
      text += "; box " + box.id.Short() + (box.up ? " has" : " is down and has");
      for (const auto& held : box.held)
        text += (held.until == kNever ? " " : " running ") + std::to_string(held.task);
    }
    return text;
  }

  void Check() const {
    const JobProgress progress = coordinator_->Progress(now_);
    EXPECT_EQ(progress.stopped, "");
    EXPECT_EQ(progress.done + progress.failed, tasks_);
    EXPECT_EQ(coordinator_->failures().contains(static_cast<std::uint32_t>(poison_)), poison_ < tasks_);
    for (const auto& [task, words] : coordinator_->failures())
      EXPECT_TRUE(task == poison_ || words.starts_with("the box was lost")) << task << ": " << words;
    EXPECT_EQ(committed_.size(), progress.done);
    EXPECT_EQ(ran_again_, 0) << "tasks ran again after they were recorded as done";
  }

 private:
  void NewCoordinator() {
    coordinator_ = std::make_unique<JobCoordinator>(rules_, tasks_);
    // Half of the jobs have inputs with two copies.
    for (std::uint32_t task = 0; tasks_ % 2 == 0 && task < tasks_; ++task)
      coordinator_->SetInput(task, {boxes_[task % boxes_.size()].id, boxes_[task * 7 % boxes_.size()].id},
                             task);
    coordinator_->SetDone(committed_);
    recorded_ = committed_;
  }
  std::vector<NodeId> Present() const {
    std::vector<NodeId> present;
    for (const SimBox& box : boxes_) {
      if (box.up) present.push_back(box.id);
    }
    return present;
  }
  void Faults(bool calm) {
    for (SimBox& box : boxes_) {
      if (!box.up && now_ >= box.back) box.up = true;
      if (!box.up || calm || !random_.Chance(deaths_)) continue;
      box.up = false;
      box.back = now_ + random_.Between(100ms, 20s);
      box.held.clear();
      box.ended.clear();
      if (random_.Chance(0.3)) {
        NewCoordinator();
      } else {
        coordinator_->SetDone(recorded_ = committed_);  // with what the box recorded and did not report
      }
    }
  }
  void Work(SimBox& box) {
    for (auto& held : box.held) {
      if (held.until > now_) continue;
      const bool fails = held.task == poison_;
      if (!fails) committed_.Add(held.task);  // before it is reported
      box.ended.push_back(
          {held.task, fails ? TaskResult::kFailed : TaskResult::kDone, 1000, fails ? "poison" : ""});
    }
    std::erase_if(box.held, [&](const SimBox::Held& held) { return held.until <= now_; });
    std::size_t running = 0;
    for (auto& held : box.held) {
      if (running++ >= allowed_[box.id]) break;
      if (held.until != kNever) continue;
      if (recorded_.Has(held.task)) ++ran_again_;
      held.until = now_ + random_.Between(1us, 2 * mean_);
    }
  }
  void Report(SimBox& box, bool calm) {
    if (!calm && random_.Chance(loss_)) return;
    BoxReport report{.box = box.id, .workers = box.workers, .ended = box.ended};
    for (const auto& held : box.held)
      (held.until == kNever ? report.waiting : report.running).push_back(held.task);
    const BoxOrder order = coordinator_->Step(now_, report);
    if (!calm && random_.Chance(loss_)) return;  // the answer is lost, and all is reported again
    box.ended.clear();
    allowed_[box.id] = order.workers;
    const auto has = [](const std::vector<std::uint32_t>& list, std::uint32_t task) {
      return std::ranges::find(list, task) != list.end();
    };
    std::erase_if(box.held, [&](const SimBox::Held& held) {
      return has(order.end, held.task) || (held.until == kNever && has(order.drop, held.task));
    });
    for (const std::uint32_t task : order.run) box.held.push_back({task});
  }

  Prng random_;
  JobRules rules_;
  std::uint32_t tasks_;
  std::uint64_t poison_;  // this one fails always; often there is none
  std::vector<SimBox> boxes_;
  std::map<NodeId, std::uint32_t> allowed_;
  Duration mean_{};
  double loss_ = 0;
  double deaths_ = 0;
  Time now_;
  std::unique_ptr<JobCoordinator> coordinator_;
  TaskSet committed_;
  TaskSet recorded_;  // what the present coordinator found
  int ran_again_ = 0;
};

TEST(JobsSimulation, EachTaskIsCommittedOnceWhateverIsLost) {
  for (std::uint64_t seed = 1; seed <= SeedsOr(200) && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    JobWorld world(seed);
    ASSERT_TRUE(world.Run()) << "the job did not end: " << world.Describe();
    world.Check();
  }
}

}  // namespace
}  // namespace hs

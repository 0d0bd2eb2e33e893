#include "core/door/handshake_window.h"

#include <gtest/gtest.h>

#include <functional>

namespace hs {
namespace {

// A model of HAProxy's loop: it takes up to four connections from the kernel, and then does half of one handshake.
class ModelDoor {
 public:
  struct Load {
    double ordinary = 0, flooding = 0;  // connections a second
    double silent = 0;                  // those that never send a byte
    double cpu = 1;                     // of the door's usual share
    std::int64_t busy_requests = 0;     // runnable tasks of open connections
  };
  struct Outcome {
    int served = 0, ordinary_served = 0, refused = 0;
  };

  // Without root, the agent can neither load rules into the kernel nor reset connections.
  explicit ModelDoor(double capacity, bool has_root = true) : capacity_(capacity), has_root_(has_root) {}

  void Burst(int count) { kernel_.insert(kernel_.end(), static_cast<std::size_t>(count), {now_}); }
  void Reload() {
    counts_ = {};
    inside_.clear();
    limits_.reset();
  }

  Outcome Run(Duration span, const Load& load) {
    outcome_ = {};
    for (const Time end = now_ + span; now_ < end; now_ += 1ms) {
      const double passed = limits_ && has_root_ ? static_cast<double>(limits_->per_second) : 1e9;
      for (double& tokens : tokens_) tokens = std::min(tokens + passed / 1000, 1 + passed / 8);
      Arrive(load.ordinary, due_[0], {now_});
      Arrive(load.flooding, due_[1], {now_, true});
      Arrive(load.silent, due_[2], {now_, false, true});
      for (budget_ = std::min(budget_, 0.0) + load.cpu * capacity_ / 1000; budget_ > 0 && Turn();) continue;
      if (now_ < look_at_ || load.cpu == 0) continue;
      counts_.runnable = std::ssize(inside_) + load.busy_requests;
      counts_.queued = std::ssize(kernel_);
      limits_ = window_.Step(now_, counts_);
      if (limits_ && limits_->resets_backlog && has_root_)
        outcome_.refused +=
            static_cast<int>(std::erase_if(inside_, [](const Client& one) { return !one.is_half_done; }));
      look_at_ = now_ + window_.Pause().value_or(500ms);
    }
    return outcome_;
  }

 private:
  struct Client {
    Time came{};
    bool floods = false, is_silent = false, is_half_done = false;
  };

  void Arrive(double rate, double& due, const Client& client) {
    for (due += rate / 1000; due >= 1; --due) {
      if (tokens_[client.floods] < 1) {
        ++outcome_.refused;
        continue;
      }
      --tokens_[client.floods];
      if (kernel_.size() < 1024) kernel_.push_back(client);
    }
  }

  void Accept(const Client& client) {
    ++counts_.arrived;
    if (limits_ && counts_.unfinished >= (client.floods ? limits_->flooding : limits_->ordinary)) {
      ++outcome_.refused;
      budget_ -= 0.03;
      return;
    }
    ++counts_.admitted;
    ++counts_.unfinished;
    if (!client.is_silent) inside_.push_back(client);
  }

  bool Turn() {
    if (kernel_.empty() && inside_.empty()) return false;
    for (int i = 0; i < 4 && !kernel_.empty(); ++i, kernel_.pop_front()) Accept(kernel_.front());
    if (inside_.empty()) return true;
    Client client = inside_.front();
    inside_.pop_front();
    budget_ -= client.is_half_done ? 0.3 : 0.7;
    if (now_ - client.came > 3s && !client.is_half_done) return true;  // It has left.
    if (!std::exchange(client.is_half_done, true)) {
      inside_.push_back(client);
      return true;
    }
    --counts_.unfinished;
    const bool in_time = now_ - client.came <= 3s;
    outcome_.served += in_time;
    outcome_.ordinary_served += in_time && !client.floods;
    return true;
  }

  const double capacity_;
  const bool has_root_;
  HandshakeWindow window_;
  HandshakeSample counts_;
  std::optional<WindowLimits> limits_;
  std::deque<Client> kernel_, inside_;
  Time now_{}, look_at_{};
  double due_[3] = {}, tokens_[2] = {}, budget_ = 0;
  Outcome outcome_;
};

constexpr double kModelCapacities[] = {50, 200, 1000, 4000};

TEST(HandshakeWindow, AStormIsServedNearCapacityAndLeavesNoTrace) {
  for (const double capacity : kModelCapacities) {
    for (const double times : {1.5, 3.0, 5.0, 20.0, 60.0}) {
      SCOPED_TRACE(testing::Message() << capacity << " a second, times " << times);
      ModelDoor door(capacity);
      door.Run(3s, {.ordinary = capacity / 5});
      door.Run(5s, {.ordinary = capacity * times});
      EXPECT_GT(door.Run(20s, {.ordinary = capacity * times}).served, 0.85 * capacity * 20);
      door.Run(3s, {.ordinary = capacity / 5});
      EXPECT_EQ(door.Run(2s, {.ordinary = capacity / 5}).refused, 0);
      door.Burst(1000);
      EXPECT_EQ(door.Run(30s, {.ordinary = capacity / 5}).refused, 0);
    }
  }
}

TEST(HandshakeWindow, ASmallerStormIsServedWithoutTheKernel) {
  for (const double capacity : kModelCapacities) {
    ModelDoor door(capacity, false);
    door.Run(5s, {.ordinary = capacity * 3});
    EXPECT_GT(door.Run(20s, {.ordinary = capacity * 3}).served, 0.7 * capacity * 20) << capacity;
  }
}

TEST(HandshakeWindow, ADoorThatGetsMoreCpuInAStormUsesIt) {
  ModelDoor door(1000);
  door.Run(10s, {.ordinary = 5000, .cpu = 0.1});
  door.Run(5s, {.ordinary = 5000});
  EXPECT_GT(door.Run(5s, {.ordinary = 5000}).served, 0.85 * 1000 * 5);
}

TEST(HandshakeWindow, AnAddressThatFloodsIsRefusedFirst) {
  for (const double capacity : kModelCapacities) {
    SCOPED_TRACE(capacity);
    ModelDoor door(capacity);
    const ModelDoor::Load load{.ordinary = capacity / 2, .flooding = capacity * 4};
    door.Run(10s, load);
    const ModelDoor::Outcome outcome = door.Run(10s, load);
    EXPECT_GT(outcome.ordinary_served, 0.95 * load.ordinary * 10);
    EXPECT_GT(outcome.served, 0.7 * capacity * 10) << "the flood gets what is left";
  }
}

TEST(HandshakeWindow, NothingIsRefusedBelowCapacity) {
  for (const double capacity : kModelCapacities) {
    const ModelDoor::Load usual{.ordinary = capacity * 0.7};
    const auto with = [&](const std::function<void(ModelDoor::Load&)>& change) {
      ModelDoor::Load load = usual;
      change(load);
      return load;
    };
    const struct {
      const char* why;
      Duration span;
      ModelDoor::Load load;
    } rows[] = {
        {"nearly full", 20s, with([&](auto& load) { load.ordinary = capacity * 0.98; })},
        {"silent clients", 20s, with([&](auto& load) { load.silent = capacity * 2; })},
        {"busy open connections", 20s, with([](auto& load) { load.busy_requests = 2000; })},
        {"a compiler takes half of the CPU", 2s, with([](auto& load) { load.cpu = 0.5; })},
        {"the door is frozen", 5s, with([](auto& load) { load.cpu = 0; })},
    };
    for (const auto& row : rows) {
      SCOPED_TRACE(testing::Message() << row.why << " at " << capacity);
      ModelDoor door(capacity);
      door.Run(3s, usual);
      EXPECT_EQ(door.Run(row.span, row.load).refused, 0);
      EXPECT_EQ(door.Run(20s, usual).refused, 0);
    }
  }
}

TEST(HandshakeWindow, TheWindowOutlastsAReload) {
  ModelDoor door(200);
  door.Run(10s, {.ordinary = 1000});
  door.Reload();
  EXPECT_GT(door.Run(3s, {.ordinary = 1000}).served, 0.7 * 200 * 3);
}

}  // namespace
}  // namespace hs

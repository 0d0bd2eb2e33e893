#include "runtime/agent/box_driver.h"

#include <boost/asio/post.hpp>

#include "runtime/agent/log.h"

namespace hs {

void BoxDriver::Feed(BoxInput input) {
  inputs_.push_back(std::move(input));
  if (feeding_) return;  // an output of the step under way caused it
  feeding_ = true;
  if (const Duration asleep = TimeAsleep(); asleep > asleep_ + 1s) {
    Log("this box was suspended for {} s", (asleep - std::exchange(asleep_, asleep) + 500ms) / 1s);
    inputs_.push_front(BoxSlept{});
  }
  while (!inputs_.empty()) {
    const BoxInput next = std::move(inputs_.front());
    inputs_.pop_front();
    for (BoxOutput& output : box_->Step(ReadClocks(), next)) carry_out_(output);
  }
  feeding_ = false;
  ArmTimer();
}

void BoxDriver::ArmTimer() {
  const Time due = box_->NextDeadline();
  if (due == timer_at_) return;
  timer_at_ = due;
  timer_armed_ = ReadClocks().mono;
  if (due == kNever) {
    timer_.cancel();
    return;
  }
  timer_.expires_at(ToSteady(due));
  timer_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    lag_.Ran(timer_armed_, timer_at_, ReadClocks().mono);
    timer_at_ = kNever;
    Feed(Tick{});
  });
}

void BoxDriver::Do(Reply& output) {
  const auto found = requests_.find(output.request);
  if (found == requests_.end()) return;
  auto done = std::move(found->second);
  requests_.erase(found);
  // Not from within the step: what is done next may well be another write.
  boost::asio::post(loop_, [done = std::move(done), result = std::move(output.result)]() mutable {
    done(std::move(result));
  });
}

void BoxDriver::Write(Writes documents, std::string author, std::function<void(Result<Stamp>)> done) {
  const RequestId request{++next_request_};
  requests_[request] = std::move(done);
  Feed(ClientWrite{request, std::move(documents), std::move(author)});
}

}  // namespace hs

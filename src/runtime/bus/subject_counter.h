// Counts the messages on one subject, as a subscriber on a thread of its own.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <thread>

#include "runtime/bus/nats_client.h"

namespace hs {

class SubjectCounter {
 public:
  SubjectCounter(std::string address, BusLogin login, std::string subject);

  bool Counts(const BusLogin& login, const std::string& subject) const {
    return login == login_ && subject == subject_;
  }
  // Messages a second since the last call. Nothing: it was not subscribed for all of that time.
  std::optional<double> TakeRate();

 private:
  void Run(const std::stop_token& stop);

  const std::string address_;
  const BusLogin login_;
  const std::string subject_;
  std::atomic<std::uint64_t> messages_ = 0;
  std::atomic<std::uint64_t> subscription_ = 0;  // another number for each; 0: there is none
  std::uint64_t messages_before_ = 0;
  std::uint64_t subscription_before_ = 0;
  tunnel::Deadline before_{};
  std::jthread thread_;  // last, since it uses the rest
};

}  // namespace hs

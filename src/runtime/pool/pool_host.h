// Carries out the calls of pools (core/model/pool_calls.h), each on a thread of its own, and answers on the agent's loop.
// It must be destroyed after the loop has stopped, which kills the calls that are under way.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <list>
#include <thread>

#include "core/box/contract.h"
#include "runtime/pool/pool_program.h"

namespace hs {

class PoolHost {
 public:
  PoolHost(boost::asio::io_context& loop, PoolCaller caller, std::function<void(BoxInput)> answer)
      : loop_(loop), caller_(std::move(caller)), answer_(std::move(answer)) {}

  void Do(const CallPool& call);
  void Do(const JoinMachine& join);

 private:
  // Each join holds a package in memory.
  static constexpr int kJoinsMax = 8;

  void Start(std::function<BoxInput(std::stop_token)> work);

  boost::asio::io_context& loop_;
  const PoolCaller caller_;
  std::function<void(BoxInput)> answer_;
  int joins_ = 0;  // under way
  std::list<std::jthread> calls_;
};

}  // namespace hs

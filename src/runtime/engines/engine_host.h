// Carries out the rounds of this box's governed engines and fences (core/box/contract.h). What blocks runs on a thread.
//
// Destroying it waits for those threads, and leaves the members running.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>

#include "core/box/contract.h"
#include "runtime/engines/engine_driver.h"
#include "runtime/etcd/client.h"

namespace hs {

class EngineHost {
 public:
  // `data_directory` is absolute. `answer` is called on the loop.
  EngineHost(boost::asio::io_context& loop, std::string data_directory, std::unique_ptr<EngineDriver> bus,
             std::function<void(BoxInput)> answer);

  void Do(FollowEngine& follow);
  void Do(WriteFence& write);
  void Do(CallFence& call);
  void Do(ForgetFence& forget);
  // The box leaves the cluster. Blocks until the members have ended.
  void Close();

 private:
  struct Governed {
    std::unique_ptr<EngineDriver> driver;
    std::future<void> call = {};  // after `driver`, which it uses
  };
  struct FenceClient {
    explicit FenceClient(const std::string& data_directory) : etcd(data_directory, 750ms) {}
    EtcdClient etcd;
    std::future<void> call;  // after `etcd`, which it uses
  };

  std::future<void> Beside(std::function<BoxInput()> work);

  boost::asio::io_context& loop_;
  const std::string data_directory_;
  const std::function<void(BoxInput)> answer_;
  std::array<Governed, 2> engines_;  // by Engine
  std::map<std::string, FenceClient> fences_;
  bool closed_ = false;
};

}  // namespace hs

// The governed engines and the fences of this box, on the agent's loop: steps each life cycle, writes its rosters, and lets its
// driver work on a thread.
//
// It has no timer. The caller steps it by NextDeadline(). Destroying it leaves the members running.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/contract.h"
#include "runtime/engines/engine_driver.h"
#include "runtime/engines/fence_host.h"
#include "runtime/engines/side_call.h"

namespace hs {

class EngineHost {
 public:
  // Of the node.
  struct Hands {
    std::function<EngineFacts(Engine)> facts;
    std::function<Now()> now;  // with the members' median clock
    std::function<void(std::vector<std::pair<std::string, DocumentBody>>, std::function<void()> done)> write;
    std::function<void(Input)> feed;
    std::function<std::vector<std::string>()> fenced;
    std::function<void(std::vector<FenceHold>)> say_fences;
  };

  EngineHost(Hands hands, FenceHost fences) : hands_(std::move(hands)), fences_(std::move(fences)) {}

  // In the order of the engines, so etcd first.
  void Add(EngineRules rules, std::unique_ptr<EngineDriver> driver);
  void Step();
  // kNever: nothing is to do until the documents change, or a fenced replica comes.
  Time NextDeadline() const { return next_step_; }
  // The box leaves the cluster. Blocks until the members have ended.
  void Close();

 private:
  struct Governed {
    Governed(EngineRules of, std::unique_ptr<EngineDriver> by)
        : rules(of), cycle(of), driver(std::move(by)) {}
    EngineRules rules;
    LifeCycle cycle;
    std::unique_ptr<EngineDriver> driver;
    SideCall<EngineDriver::Seen> call;  // after `driver`, which it uses
    EngineFacts facts;                  // as of the last round
    std::optional<EngineListing> listed;
    std::optional<EngineStatus> status;
    std::uint64_t followed = RostersMark({});
    Time next_round{};
    bool writing = false;
    bool changed = false;  // the last round wrote or changed something
  };

  void BeginRound(Now now, Governed& engine);
  void EndRound(Time now, Governed& engine, EngineDriver::Seen seen);
  static bool IsActive(const Governed& engine);

  Hands hands_;
  FenceHost fences_;
  std::list<Governed> engines_;
  std::vector<EngineStatus> told_;
  Time next_step_{};
  bool closed_ = false;
};

}  // namespace hs

// The provider of a pool. Its machines are the last hosts of a world, of which there are more than the pool may have.
//
// While it is unreliable, calls fail, hang, take effect late or twice, or answer 0 and do nothing. Lists are old, lack machines or
// are garbage. It runs out of machines, delivers broken ones, and takes others back. It keeps two promises: a name has one machine
// at most, and a call takes effect within twice its limit or never.
//
// It checks that:
//  1. there are never more machines than the maximum;
//  2. no call names a machine that is not the pool's;
//  3. no machine is deleted with the only copy of something.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/model/pool.h"
#include "sim/world.h"

namespace hs::sim {

class Provider : public Watcher {
 public:
  // The hosts from `first` on have not been started. `only_copy`: what only this host has; empty: nothing.
  Provider(World& world, HostIndex first, PoolSpec spec, Prng prng,
           std::function<std::string(HostIndex)> only_copy, std::map<std::string, std::uint64_t>& counts);

  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;

  // The share of calls that go wrong, and the machines that it can deliver.
  void Behave(double unreliable, std::size_t stock);
  // One machine ends, with or without `leave` before.
  void TakeOneBack();

  std::size_t machines() const { return machines_.size(); }
  std::size_t creates() const { return creates_; }
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct Machine {
    HostIndex host = 0;
    Time addressed_at, booted_at;  // kNever: it is broken
  };
  void Serve(const Host& caller, const CallPool& call);
  void Join(const Host& caller, const JoinMachine& join);
  void Reply(const Host& caller, Duration after, BoxInput answer);
  std::string List();
  void Create(const std::string& name);
  void Delete(const std::string& name);
  void Destroy(const std::string& name);
  void Report(const std::string& what);

  World& world_;
  const PoolSpec spec_;
  Prng prng_;
  std::function<std::string(HostIndex)> only_copy_;
  std::map<std::string, std::uint64_t>& counts_;
  std::map<std::string, Machine> machines_;
  std::vector<HostIndex> free_;
  double unreliable_ = 0;
  std::size_t stock_ = kPoolMachinesMax;
  std::size_t creates_ = 0;
  std::string last_list_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim

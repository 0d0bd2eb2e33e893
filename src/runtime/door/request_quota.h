// Limits how many failed or slow requests a door keeps of each service, and counts those that are left out. Pure.
//
// A request is left out if it is over the quota, or if HAProxy counted it and its line never came.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "runtime/door/request_log.h"
#include "runtime/door/stats.h"

namespace hs {

class RequestQuota {
 public:
  static constexpr int kBurst = 1000;
  static constexpr int kPerSecond = 10;

  // Returns whether the request is kept.
  bool Admit(const FailedRequest& failed);
  // For a request that an access log has, which no quota of this class limits.
  void CountKept(const FailedRequest& request);
  // To be called once a second. Returns how many requests of each service were left out since the last call.
  std::map<std::string, std::uint64_t> TakeLeftOut(const std::vector<WorkerStats>& workers);

 private:
  struct Account {
    int spent = 0;  // of kBurst
    double left_out = 0;
    std::int64_t lines = 0;    // of counted requests, since the last call
    std::int64_t awaited = 0;  // counts without a line; negative where lines came before their counts
  };
  struct Counter {
    std::uint64_t value = 0;
    int missed = 0;  // calls since its worker last answered
  };

  std::map<std::string, Account> accounts_;
  std::map<std::pair<pid_t, std::string>, Counter> counters_;
  bool has_baseline_ = false;
};

}  // namespace hs
